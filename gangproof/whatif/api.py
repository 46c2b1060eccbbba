"""Answers a question about a changed snapshot."""

from __future__ import annotations

import os
import sys
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.analysis.diagnosis import Diagnosis, Outlook, prospects
from gangproof.analysis.opening import starts_in
from gangproof.analysis.verification import Verdict
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.api.about import AboutCluster
from gangproof.api.arguments import StrPath, with_checked_limits
from gangproof.api.inputs import check_system, paths_of, recognising_ray
from gangproof.editing.source import Documents
from gangproof.errors import UsageError
from gangproof.files import check_file, write_text
from gangproof.fixes.forecast import Forecast
from gangproof.fixes.rollout import Rollout, Version
from gangproof.render.change import Change
from gangproof.systems import default_policy
from gangproof.whatif.changes import Changed, changed
from gangproof.whatif.durations import Durations
from gangproof.whatif.losses import losses, lost_in, with_fragile_pods_pinned
from gangproof.whatif.timing import Prerequisites, StartTime, Timing
from reference.cluster import Caveat, Cluster, Move, Placement, Reason, ReasonCode
from reference.dynamics import Model
from reference.errors import InputError, sample
from reference.manifests import System
from reference.parsing.pipes import pipes_read_once

if TYPE_CHECKING:
    from gangproof.review import Changes


@dataclass(frozen=True, slots=True)
class Victim:
    """A gang, or a pod outside the gangs, that loses ``pods`` of its ``running`` pods."""

    name: str
    pods: int
    running: int


@dataclass(frozen=True, slots=True)
class Moves:
    """The fewest running pods to move so that a gang fits, whatever the scheduler then does."""

    fits: bool
    moves: tuple[Move, ...]
    is_proved: bool
    """Whether no plan disturbs fewer pods, or none exists if it does not fit."""
    restarts: tuple[str, ...] = ()
    """The workloads that lose other pods too if these are moved, and start again."""
    lost: tuple[str, ...] = ()
    """The workloads that fail, or whose moved pods nothing creates again."""


@dataclass(frozen=True, slots=True)
class GangAnswer:
    """A submitted or named gang. ``diagnosis`` is None if it runs, or starts with nothing else happening."""

    gang: str
    diagnosis: Diagnosis | None
    nodes: tuple[str, ...] = ()
    evicts: tuple[Victim, ...] = ()
    waits_for: Prerequisites | None = None
    start_time: StartTime | None = None
    moves: Moves | None = None
    owner: str | None = None
    why_no_time: str = ""
    pods: tuple[int, int] = (0, 0)
    """How many of its waiting pods are placed now, and how many there are."""

    @property
    def starts(self) -> bool:
        """Whether it runs or starts now."""
        return self.diagnosis is None


@dataclass(frozen=True, slots=True)
class WhatIf(AboutCluster):
    """``supposed`` are the changes that were made. ``comparison`` is set if nodes or settings change, or for a page."""

    supposed: tuple[str, ...]
    policy: str
    gangs: tuple[GangAnswer, ...]
    delays: tuple[str, ...]
    """Other gangs that start now only without the submitted ones."""
    requeued: tuple[str, ...]
    lost: tuple[str, ...]
    """The work on drained nodes whose pods are created again, and the drained or evicted work whose pods are not."""
    comparison: Changes | None
    caveats: tuple[Caveat, ...]
    warnings: tuple[str, ...]
    unanswered: tuple[str, ...] = ()
    """New objects that may have pods without an answer: those of another scheduler, or of a kind that is not read."""
    may_wait: bool = False
    no_evictions: bool = False
    snapshot: Cluster = field(kw_only=True, repr=False)
    """The input after the changes."""
    changes_cluster: bool = field(default=True, kw_only=True)
    """Whether anything is supposed besides submitting manifests."""
    may_be_lost: tuple[str, ...] = field(default=(), kw_only=True)
    """The work that an eviction ends for good in some orders of events."""

    def is_acceptable(self) -> bool | None:
        """Return whether all the gangs start and no change of the cluster makes anything worse. None is unknown."""
        pending = [each.diagnosis for each in self.gangs if each.diagnosis]
        outlooks = {Outlook.UNKNOWN if _may_start_now(each) and not self.may_wait else each.outlook for each in pending}
        is_worse = self.comparison and self.comparison.regressions and self.changes_cluster
        if outlooks - {Outlook.UNKNOWN, *[Outlook.WAIT] * self.may_wait} or is_worse:
            return False
        if self.no_evictions and any(each.evicts for each in self.gangs):
            return False
        checks = self.comparison.after.checks if self.comparison and self.changes_cluster else ()
        is_open = any(each.result.verdict is Verdict.UNKNOWN for each in checks)
        return None if Outlook.UNKNOWN in outlooks or is_open or self.unanswered else True


def _may_start_now(gang: Diagnosis) -> bool:
    return gang.outlook is Outlook.WAIT and gang.reason.code is ReasonCode.UNSUPPORTED


@with_checked_limits
@pipes_read_once()
def what_if(
    *paths: StrPath,
    submit: Sequence[StrPath] = (),
    patches: Sequence[StrPath] = (),
    add_nodes: Mapping[str, int] | None = None,
    drain: Sequence[str] = (),
    gangs: Sequence[str] = (),
    durations: StrPath | None = None,
    moves: bool = False,
    may_wait: bool = False,
    no_evictions: bool = False,
    output: StrPath | None = None,
    time_limit: float = 30.0,
    system: str | None = None,
) -> WhatIf:
    """Say what happens to a snapshot if manifests are submitted, objects are patched, or nodes are added or drained.

    ``add_nodes`` gives the number of copies of each node, and ``drain`` the nodes to remove, by name or ``key=value``.
    A node to add can also be a file with a Node manifest.
    A patch is ``FILE`` or ``KIND/NAME=FILE``. The ``gangs`` also get the work that they wait for, and a start time if
    ``durations`` or the snapshot tell it. With ``moves``, a gang that does not start gets the fewest pods to move.
    The result's ``is_acceptable()`` allows a gang that only has to wait with ``may_wait``, and no gang that evicts
    another with ``no_evictions``.
    """
    check_system(system)
    inputs, manifests, files, drained, asked = paths_of(paths), *map(_texts, (submit, patches, drain, gangs))
    if not (manifests or files or add_nodes or drained or asked):
        raise UsageError("nothing is asked: give `submit`, `patches`, `add_nodes`, `drain` or `gangs`")
    if (moves or durations) and not (manifests or asked):
        raise UsageError("`moves` and `durations` are about a gang: give `gangs` or `submit`")
    if output is not None:
        check_file(Path(output), [Path(path) for path in (*inputs, *manifests, *files)])
    with recognising_ray(inputs, system):
        source, whose = Documents.parse(inputs), System(system) if system else None
        if files or add_nodes or drained or output or not (manifests and source.collection.nodes):
            source = source.assembled(whose)  # otherwise the cluster may be needed only with the manifests
    if not source.has_settings or not source.collection.nodes:
        raise InputError(
            "the input must be a snapshot or manifests with nodes; `gangproof snapshot` makes one", "", inputs[0]
        )
    found = changed(source, manifests, files, add_nodes or {}, drained, whose)
    cluster, known = found.cluster, Durations(found.after, None if durations is None else os.fspath(durations))
    named = [each for name in asked for each in cluster.gangs_of_owner(name) or [_one_gang(cluster, name)]]
    names = list(dict.fromkeys([*found.submitted, *named]))
    rollout = partial(_at_once, found) if (files or add_nodes) and not drained else None
    forecast = Forecast(replace(found.after, cluster=cluster), time_limit, rollout=rollout)
    analysis, policy = forecast.analysis, default_policy(cluster)
    answers, caveats, delays = list[GangAnswer](), cluster.caveats, tuple[str, ...]()
    lost, changes_cluster = found.lost, bool(files or add_nodes or drained)
    if names:
        now = prospects(cluster, policy, gangs=names, time_limit=time_limit, analysis=analysis)
        pending, caveats = {each.gang: each for each in now.pending}, now.caveats
        pending = {name: _overtaking(forecast, each) for name, each in pending.items()} if changes_cluster else pending
        pending |= {name: race for name in now.placement.admitted if rollout and (race := _raced(forecast, name))}
        answers = [_answer(cluster, name, pending.get(name), now.placement) for name in names]
        delays = _delays(found, analysis, time_limit)
        lost += tuple(each for each in _lost_victims(analysis, answers) if each not in lost)
    lost, may_be_lost = _lost_in_any_order(forecast, lost) if changes_cluster else (lost, ())
    for position, each in enumerate(answers):
        if each.diagnosis and (each.gang in named or durations):
            answers[position] = each = _timed(each, each.diagnosis, analysis, known, time_limit)
        if each.diagnosis and moves:
            plan = _moves(analysis.model, each.gang, time_limit)
            is_doubted = plan.fits and not plan.moves and analysis.support.against_start(each.gang)
            answers[position] = replace(each, moves=None if is_doubted else plan)
    comparison = _compared(found, time_limit) if output or changes_cluster else None
    if comparison is not None and output is not None:
        from gangproof.review import render

        write_text(Path(output), render(comparison.after, comparison))
    own = tuple(each for each in caveats if not each.gang or each.gang in names)
    warnings = tuple(map(str, found.after.collection.notices.result()))
    if unused := known.unmatched():
        warnings += (f"{durations}: no workload matches {sample(unused)}",)
    return WhatIf(
        found.texts,
        policy,
        tuple(answers),
        delays,
        found.requeued,
        lost,
        comparison,
        own,
        warnings,
        found.unanswered,
        may_wait,
        no_evictions,
        snapshot=cluster,
        changes_cluster=changes_cluster,
        may_be_lost=may_be_lost,
    )


def _at_once(found: Changed, after: Model) -> Rollout:
    """The supposed changes are one step, which meets the same races as the last step of a fix."""
    before = Forecast(found.before, 0)
    return Rollout([Version(lambda: before.analysis.model), Version(lambda: after)], before.backing_off)


def _raced(after: Forecast, gang: str) -> Diagnosis | None:
    """Return the doubt about a gang that is proved to start, and does so at once in the likeliest order."""
    if (rivals := after.rivals(gang)) == set():
        return None
    text = f"{sample(sorted(rivals))} can get the room first" if rivals else "not every order could be tried"
    advice = "It starts at the latest when the other work has finished."
    return Diagnosis(gang, Reason(text, ReasonCode.UNSUPPORTED), Outlook.WAIT, advice)


def _overtaking(after: Forecast, found: Diagnosis) -> Diagnosis:
    """A gang that waits in the likeliest order may start at once in another."""
    if found.outlook not in (Outlook.WAIT, Outlook.UNKNOWN) or found.reason.code is ReasonCode.UNSUPPORTED:
        return found
    (likeliest, *others), model = after.openings()[0], after.analysis.model
    if starts_in(model, likeliest, found.gang) or not any(starts_in(model, each, found.gang) for each in others):
        return found
    text = f"it can get the room before other gangs, and otherwise {found.reason}"
    return replace(found, reason=Reason(text, ReasonCode.UNSUPPORTED))


def _lost_in_any_order(after: Forecast, known: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return ``known`` with the work that evictions end in every order, and the work that they end only in some."""
    if not (after.may_evict and after.cluster.applications):
        return known, ()
    states, is_complete = after.openings()
    found = [lost_in(after.analysis.model, each).difference(known) for each in states]
    sure = set.intersection(*found) if is_complete else set()
    return (*known, *sorted(sure)), tuple(sorted(set.union(*found) - sure))


def _texts(given: Sequence[StrPath] | StrPath) -> list[str]:
    return [os.fspath(each) for each in ([given] if isinstance(given, str | os.PathLike) else given)]


def _one_gang(cluster: Cluster, name: str) -> str:
    if len(found := [each for each in cluster.gangs_named(name) if each in cluster.gangs()]) == 1:
        return found[0]
    known, shown = found or [app.name for app in cluster.applications] or cluster.gangs(), cluster.display_names()
    choices = sample([shown.get(each, each) for each in known])
    raise InputError(f"{'several gangs are' if found else 'no gang is'} named {name!r}; choose one of {choices}", "")


def _answer(cluster: Cluster, name: str, diagnosis: Diagnosis | None, placement: Placement) -> GangAnswer:
    pods = {pod.name: pod.application or pod.name for pod in (*cluster.running, *cluster.foreign)}
    lost = Counter(pods[each.victim] for each in placement.evictions if each.preemptor == name and each.victim in pods)
    running = Counter(pods.values())
    nodes = dict.fromkeys(each.node for each in placement.assignments if each.application == name)
    victims = tuple(Victim(each, lost[each], running[each]) for each in sorted(lost))
    placed = sum(each.count for each in placement.assignments if each.application == name)
    size = sum(group.max_pods for app in cluster.applications if app.name == name for group in app.task_groups)
    charges = (each for quota in cluster.resource_quotas for each in quota.charges if each.gang == name)
    size = max(size, sum({each.task_group: each.uncreated + each.pending for each in charges}.values()))
    return GangAnswer(
        name,
        diagnosis,
        () if diagnosis else tuple(nodes),
        victims,
        owner=cluster.owners().get(name),
        pods=(placed, size),
    )


def _delays(found: Changed, after: Analysis, seconds: float) -> tuple[str, ...]:
    """A new gang that takes no room and no quota delays nobody now, which saves a run of the scheduler."""
    state = after.present(Budget(seconds, sys.maxsize))
    new = (state.gangs[name] for name in found.submitted if name in state.gangs)
    if not any(each.pods or each.status.holds_quota for each in new):
        return ()
    if state.evictions and not state.is_idle:  # in a preemption loop, which a caveat reports, any gang may be next
        return ()
    cluster = found.before.cluster
    before = Analysis(cluster, after.policy).present(Budget(seconds, sys.maxsize))
    waiting = (app.name for app in cluster.applications if app.name in state.gangs)
    return tuple(sorted(name for name in waiting if before.has_started(name) and not state.has_started(name)))


def _timed(
    answer: GangAnswer, found: Diagnosis, analysis: Analysis, durations: Durations, seconds: float
) -> GangAnswer:
    """Only a gang that starts in every order gets a time. One that may start gets the work that would let it."""
    if (found.outlook is not Outlook.WAIT and not found.depends_on_order) or _may_start_now(found):
        return answer
    likely = [each.workload for each in found.holders]
    answer = replace(
        answer, waits_for=Timing(analysis, Budget(seconds / 2, sys.maxsize)).prerequisites(answer.gang, likely)
    )
    if found.outlook is not Outlook.WAIT:
        return answer
    when = Timing(analysis, Budget(seconds, sys.maxsize)).start_time(answer.gang, durations)
    return replace(answer, why_no_time=when) if isinstance(when, str) else replace(answer, start_time=when)


def _lost_victims(analysis: Analysis, answers: Sequence[GangAnswer]) -> list[str]:
    """Return the victims that fail, or whose evicted pods nothing creates again."""
    names, model = {each.gang for each in answers}, analysis.model
    evictions = analysis.present().evictions if any(each.evicts for each in answers) else ()
    victims = {each.victim for each in evictions if each.preemptor in names}
    return list(losses(model, victims, is_drain=False).lost)


def _moves(model: Model, gang: str, seconds: float) -> Moves:
    """A move that restarts or fails a workload costs all its pods, so a plan without one may be the better one."""
    from gangproof.api.place import place

    def plan(cluster: Cluster) -> tuple[Moves, int]:
        found = place(cluster, seconds, objectives=("admission", "moves"), gangs=[gang])
        moves, is_proved = found.placement.moves, all(each.proven for each in found.phases)
        cost = losses(model, {each.pod for each in moves}, is_drain=True)
        return Moves(gang in found.placement.admitted, moves, is_proved, cost.restarts, cost.lost), cost.pods

    if all(app.name != gang for app in model.cluster.applications):
        return Moves(False, (), True)  # on hold, wherever the other pods are
    first, cost = plan(model.cluster)
    if cost == len(first.moves):
        return first
    second, other = plan(with_fragile_pods_pinned(model.cluster))
    best, cost = (second, other) if second.fits and other <= cost else (first, cost)
    return replace(best, is_proved=first.is_proved and cost == len(first.moves))


def _compared(found: Changed, seconds: float) -> Changes:
    from gangproof.review import Budget as ReviewBudget
    from gangproof.review import changes
    from gangproof.review.build import build
    from gangproof.review.subject import subject_of

    before = subject_of(found.before)
    after = replace(
        subject_of(found.after), question=found.cluster, title=f"if you {' and '.join(found.texts) or 'wait'}"
    )
    budget = ReviewBudget(check_seconds=seconds, place_seconds=seconds)
    compared = changes(build(before, budget=budget), build(after, budget=budget))
    lost = (Change("gang", name, "running", "lost", "nothing creates its pods again", True) for name in found.lost)
    effects = (
        replace(each, name=name, before="running", regression=each.after == "pending")
        if (name := each.name.removesuffix(" (recreated)")) != each.name and name in found.requeued
        else each
        for each in compared.effects
    )
    return replace(compared, effects=(*lost, *sorted(effects, key=lambda each: not each.regression)))
