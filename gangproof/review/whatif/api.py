"""Answers a question about a changed snapshot."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof.analysis.editing.source import Documents, Source
from gangproof.analysis.eviction_loops import eviction_loops
from gangproof.analysis.losses import lost_in, uncertain_losses
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification.budget import DefaultLimit, chosen_total, time_share, total_limit
from gangproof.inputs.in_memory import is_given
from gangproof.inputs.job_table import paths_with_table
from gangproof.inputs.kinds import Nodes
from gangproof.inputs.loading import Input, check_system, load_manifests, paths_of, recognising_ray
from gangproof.inputs.objects import name_of_objects
from gangproof.review.change import Change
from gangproof.review.fixes.forecast import Forecast
from gangproof.review.fixes.rollout import Rollout, Version
from gangproof.review.whatif.budgets import drain_budgets
from gangproof.review.whatif.changes import Changed, changed
from gangproof.review.whatif.cordons import with_cordon_caveats
from gangproof.review.whatif.durations import Durations
from gangproof.review.whatif.gangs import answers_now, delayed_gangs, lost_victims, with_moves, with_timing
from gangproof.review.whatif.missed_losses import with_missed_losses
from gangproof.review.whatif.moved_pods import with_order_caveats
from gangproof.review.whatif.record import GangAnswer
from gangproof.review.whatif.result import WhatIf
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import shows_progress
from reference.cluster import Cluster
from reference.cluster.reasons import CaveatCode
from reference.dynamics import Model
from reference.dynamics.recreated import original_name, recreated_name
from reference.errors import InputCode, InputError, input_warning, sample
from reference.manifests import System
from reference.parsing.pipes import pipes_read_once

if TYPE_CHECKING:
    from gangproof.review.difference import Changes

TIME_LIMIT = DefaultLimit(30)
_MAY_BE_PENDING = "may be pending"
_NO_MANIFESTS = (
    "what-if changes a cluster by editing its Kubernetes objects, and this input has none. "
    "Give it manifests or a snapshot, or edit a copy of the input and run `gangproof review BEFORE AFTER`"
)


@with_checked_limits
@pipes_read_once()
@shows_progress()
def what_if(
    *paths: Input,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    submit: Input = (),
    patches: Input = (),
    add_nodes: Mapping[str, int] | None = None,
    drain: Sequence[str] = (),
    gangs: Sequence[str] = (),
    durations: StrPath | Mapping[str, object] | None = None,
    moves: bool = False,
    may_wait: bool = False,
    no_evictions: bool = False,
    output: StrPath | None = None,
    time_limit: float = TIME_LIMIT,
    total_time_limit: float | None = None,
    system: str | None = None,
) -> WhatIf:
    """Predict what happens if you submit a job, patch an object, or add or drain nodes.

    gangproof makes the changes in a copy of your manifests, and never touches a live cluster. If your input is a table
    of jobs or a ``Cluster`` object, there are no manifests to change. You can still ask when a waiting gang will start,
    as with ``gangs=["train"]``.

    Args:
        *paths: A snapshot, or files and directories of manifests.
        nodes: The nodes, if the input is a table of jobs or has no Node objects. Give a table of nodes, or a
            description such as ``"16:gpu=8"``.
        columns: For a table of jobs, which of your columns holds each field, as with ``--column``.
        submit: The manifests of new workloads.
        patches: Edited objects, merge patches or JSON patches, each as ``"FILE"`` or ``"KIND/NAME=FILE"``.
        add_nodes: How many copies of each node to add. A node is a name, a label ``"key=value"``, or a file with a
            Node manifest.
        drain: The nodes to remove, each as a name or a label ``"key=value"``.
        gangs: The waiting gangs to ask about. The answer says which work each waits for, and when it starts.
        durations: How long the running work takes, as a YAML file or a mapping such as ``{"etl-*": "2h"}``.
        moves: For a gang that does not start, look for the fewest running pods to move.
        may_wait: Accept a gang that only has to wait for other work.
        no_evictions: Do not accept a gang that starts by evicting others.
        output: The file for an HTML report that compares the cluster before and after.
        time_limit: The seconds for each search.
        total_time_limit: The seconds for the whole call. The default is 90, or no limit if you set `time_limit`.
        system: The scheduler to ask about, such as ``"volcano"``. By default, gangproof infers it from the input.

    Returns:
        A result that is true if all gangs in the arguments ``submit`` and ``gangs`` start now, nothing gets worse for
        other work, and no gangs evict each other in a loop. If gangproof cannot tell, the result is false.

        - ``is_acceptable()``: True, False, or None if gangproof cannot tell
        - ``gangs``: For each gang, whether it ``starts``, on which ``nodes``, and what it ``evicts``
        - ``comparison``: The effects on other work

    Example:
        >>> cluster = gangproof.example("volcano-weights") / "after"
        >>> result = gangproof.what_if(cluster, gangs=["pretrain"])
        >>> [(answer.gang, answer.starts) for answer in result.gangs]
        [('ml/pretrain', False)]
    """
    check_system(system)
    inputs, drained, asked = paths_with_table(paths, nodes, columns, system), _texts(drain), _texts(gangs)
    manifests, files = (paths_of(given) if is_given(given) else [] for given in (submit, patches))
    if isinstance(durations, Mapping):
        durations = name_of_objects([durations], "durations")
    is_changed = bool(files or add_nodes or drained)
    _check_question(is_changed=is_changed, has_gangs=bool(manifests or asked), needs_gangs=bool(moves or durations))
    check_outputs((output, OutputKind.PAGE))
    with total_limit(chosen_total(total_time_limit, time_limit), time_limit):
        source = _snapshot(inputs, system, only_submits=bool(manifests) and not (is_changed or output))
        if (is_changed or manifests) and not source.has_settings:
            raise InputError(_NO_MANIFESTS, "", inputs[0])
        found = changed(source, manifests, files, add_nodes or {}, drained, System(system) if system else None)
        known = Durations(found.after, None if durations is None else os.fspath(durations))
        named = _gangs_named(found.cluster, asked)
        names = list(dict.fromkeys([*found.submitted, *named]))
        with time_share(1 / 3):
            found = with_cordon_caveats(with_missed_losses(found, time_limit), time_limit)
            found = with_order_caveats(found, names, time_limit)
        rollout = partial(_in_one_step, found) if is_changed else None
        forecast = Forecast(replace(found.after, cluster=found.cluster), time_limit, rollout=rollout)
        with time_share(1 / 2 if output or is_changed else 1):
            result = _consequences(found, forecast, names, time_limit, is_changed=is_changed)
            answers = [
                _timed(each, found, forecast, known, time_limit) if each.gang in named or durations else each
                for each in result.gangs
            ]
            if moves:
                answers = [with_moves(each, forecast.analysis, time_limit) for each in answers]
        comparison = _compared(found, forecast, time_limit) if output or is_changed else None
    loop_doubts = () if comparison else forecast.analysis.loop_doubts  # a comparison has them among its caveats
    loops = comparison.after.loops if comparison else eviction_loops(forecast.analysis)
    if comparison is not None and output is not None:
        from gangproof.review.page import render

        write_text(Path(output), render(comparison.after, comparison), OutputKind.PAGE)
    warnings = found.after.collection.diagnostics.result()
    if unused := known.unmatched():
        warnings += (
            input_warning(f"no workload matches {sample(unused)}", str(durations), code=InputCode.UNUSED_OPTION),
        )
    return replace(
        result,
        gangs=tuple(answers),
        comparison=comparison,
        loops=loops,
        may_miss_loops=comparison.after.may_miss_loops if comparison else bool(loop_doubts),
        caveats=(*loop_doubts, *result.caveats),
        warnings=warnings,
        may_wait=may_wait,
        no_evictions=no_evictions,
        has_manifests=source.has_settings,
    )


def _check_question(*, is_changed: bool, has_gangs: bool, needs_gangs: bool) -> None:
    if not (is_changed or has_gangs):
        raise UsageError(
            "what-if needs a change or a gang to ask about. Give `submit`, `patches`, `add_nodes`, `drain` or `gangs`"
        )
    if needs_gangs and not has_gangs:
        raise UsageError(
            "`moves` and `durations` need a gang. Name one with `gangs`, or give its manifest with `submit`"
        )


def _snapshot(inputs: Sequence[str], system: str | None, *, only_submits: bool) -> Documents:
    """If manifests are only submitted, the cluster is built once, together with them."""
    with recognising_ray(inputs, system):
        source = Documents.parse(inputs)
        if not source.has_settings:
            loaded = load_manifests(inputs, system=system)
            source.collection.diagnostics.extend(loaded.warnings)
            return Source(source.collection, source.paths, loaded.cluster)
        if not (only_submits and source.collection.nodes):
            source = source.assembled(System(system) if system else None)
    if not source.collection.nodes:
        raise InputError("the input has no Node: add the output of `kubectl get nodes -o yaml`", "", inputs[0])
    return source


def _consequences(
    found: Changed, forecast: Forecast, names: Sequence[str], seconds: float, *, is_changed: bool
) -> WhatIf:
    """Return what happens at once: which of the gangs start, and which other work is delayed or lost."""
    answers, caveats, delays, lost = list[GangAnswer](), found.cluster.caveats, tuple[str, ...](), found.lost
    if names:
        answers, caveats = answers_now(
            forecast, names, seconds, is_changed=is_changed, pods_return=bool(found.requeued)
        )
        delays = delayed_gangs(found, forecast.analysis)
        lost += tuple(each for each in lost_victims(forecast.analysis, answers) if each not in lost)
    lost, may_be_lost = _lost_in_any_order(forecast, lost) if is_changed else (lost, ())
    lost_anyway = _lost_anyway(found, lost, may_be_lost, seconds) if is_changed else ()
    hit = {*found.requeued, *(victim.name for each in answers for victim in each.evicts)}.difference(lost)
    met = dict.fromkeys((*found.cluster.caveats, *(forecast.analysis.model.caveats if hit and names else ())))
    doubts = [each for each in met if each.code is CaveatCode.EVICTION_OUTCOME and each.gang in hit]
    racing = uncertain_losses(forecast.analysis.model, lost) if lost else ()
    unsure = {*found.may_be_lost, *racing}.difference(found.lost)
    may_be_lost = tuple(sorted({*may_be_lost, *unsure, *(each.gang for each in doubts)}))
    budgets = drain_budgets(found.after, found.drained)
    own = (each for each in caveats if not each.gang or each.gang in names)
    return WhatIf(
        supposed=found.texts,
        policy=default_policy(found.cluster),
        gangs=tuple(answers),
        delays=delays,
        requeued=tuple(name for name in found.requeued if all(each.gang != name for each in doubts)),
        lost=tuple(name for name in lost if name not in unsure),
        comparison=None,
        caveats=tuple(dict.fromkeys((*own, *doubts))),
        warnings=(),
        unanswered=found.unanswered,
        snapshot=found.cluster,
        changes_cluster=is_changed,
        may_be_lost=may_be_lost,
        lost_anyway=lost_anyway,
        refusing_budgets=budgets.refusing,
        delaying_budgets=budgets.delaying,
    )


def _timed(answer: GangAnswer, found: Changed, forecast: Forecast, known: Durations, seconds: float) -> GangAnswer:
    answer = with_timing(answer, forecast.analysis, known, seconds)
    if found.racing and answer.start_time:
        why = f"it depends on whether the drain fails {sample(list(found.may_be_lost))}"
        return replace(answer, start_time=None, why_no_time=why)
    return answer


def _in_one_step(found: Changed, after: Model) -> Rollout:
    """The supposed changes are one step, which meets the same races as the last step of a fix."""
    before = Forecast(found.before, 0)
    returning = {*found.requeued, *map(recreated_name, found.requeued)}
    last = Version(lambda: after, returning=returning, arriving=found.submitted)
    return Rollout([Version(lambda: before.analysis.model), last], before.backing_off)


def _lost_in_any_order(after: Forecast, known: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return ``known`` with the work that evictions end in every order, and the work that they end only in some."""
    if not (after.may_evict and after.cluster.applications):
        return known, ()
    states, is_complete = after.openings()
    found = [lost_in(after.analysis.model, each).difference(known) for each in states]
    sure = set.intersection(*found) if is_complete else set()
    return (*known, *sorted(sure)), tuple(sorted(set.union(*found) - sure))


def _lost_anyway(found: Changed, lost: Sequence[str], may_be_lost: Sequence[str], seconds: float) -> tuple[str, ...]:
    """Return those of the losses that the scheduler also causes without the changes."""
    drained = {*found.lost, *found.may_be_lost, *found.requeued}
    if drained.issuperset((*lost, *may_be_lost)):
        return ()
    with time_share(1 / 2):
        sure, possible = _lost_in_any_order(Forecast(found.before, seconds), ())
    return tuple(sorted(({*lost} & {*sure} | {*may_be_lost} & {*sure, *possible}) - drained))


def _texts(given: Sequence[StrPath] | StrPath) -> list[str]:
    return [os.fspath(each) for each in ([given] if isinstance(given, str | os.PathLike) else given)]


def _gangs_named(cluster: Cluster, names: Sequence[str]) -> list[str]:
    return [each for name in names for each in cluster.gangs_of_owner(name) or [_one_gang(cluster, name)]]


def _one_gang(cluster: Cluster, name: str) -> str:
    if len(found := [each for each in cluster.gangs_named(name) if each in cluster.gangs()]) == 1:
        return found[0]
    known, shown = found or [app.name for app in cluster.applications] or cluster.gangs(), cluster.display_names()
    choices = sample([shown.of(gang) for gang in known])
    raise InputError(f"{'several gangs are' if found else 'no gang is'} named {name!r}; choose one of {choices}", "")


def _compared(found: Changed, forecast: Forecast, seconds: float) -> Changes:
    from gangproof.review.build import ReviewLimits, build
    from gangproof.review.difference import compare_reviews
    from gangproof.review.subject import subject_of

    before = subject_of(found.before)
    after = replace(
        subject_of(found.after), question=found.cluster, title=f"if you {' and '.join(found.texts) or 'wait'}"
    )
    budget = ReviewLimits(check_seconds=seconds, place_seconds=seconds)
    if found.cluster.applications:
        with time_share(1 / 3):  # the reviews may leave no time for the races
            forecast.openings()
    compared = compare_reviews(
        partial(build, before, budget=budget), partial(build, after, budget=budget, analysis=forecast.analysis)
    )
    lost = (Change("gang", name, "running", "lost", "nothing creates its pods again", True) for name in found.lost)
    why = "it depends on whether an operator sees a drained pod before it is gone"
    at_risk = (Change("gang", name, "running", "may be lost", why, True) for name in found.may_be_lost)
    effects = (
        replace(each, name=name, before="running", regression=each.after in ("pending", _MAY_BE_PENDING))
        if (name := original_name(each.name)) != each.name and name in found.requeued
        else each
        for each in _with_races(compared.effects, forecast)
    )
    return replace(compared, effects=(*lost, *at_risk, *sorted(effects, key=lambda each: not each.regression)))


def _with_races(effects: Sequence[Change], after: Forecast) -> Iterator[Change]:
    """A comparison shows the likeliest order of events. Mark the gangs that start in some orders and not in others."""
    for each in effects:
        if each.after in ("admitted", "pending") and each.before != "blocked":
            gangs = (state.gangs[each.name] for state in after.openings()[0] if each.name in state.gangs)
            if len({gang.lacks_pods for gang in gangs}) > 1:
                why, is_worse = "it depends on which gang gets the room first", each.before in ("admitted", "running")
                each = Change("gang", each.name, each.before, _MAY_BE_PENDING, why, is_worse)
        yield each
