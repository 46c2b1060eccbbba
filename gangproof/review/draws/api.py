"""Tests the configuration of a review with drawn workloads, and puts the result into that review's checks."""

import shlex
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from gangproof.analysis.arrivals import Arrivals
from gangproof.analysis.doubt_kinds import DoubtCode
from gangproof.analysis.editing.source import Source
from gangproof.analysis.eviction_loops import EvictionLoop
from gangproof.analysis.profiles.registry import profile_of
from gangproof.analysis.verification import Result, Verdict
from gangproof.analysis.verification.budget import time_limited, time_share
from gangproof.review.build import Review
from gangproof.review.checks import Check
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.flaws import Flaw
from gangproof.review.draws.gangs import Workload
from gangproof.review.draws.judge import Judge, Judgement, status_of
from gangproof.review.draws.pools import nodes_for_users
from gangproof.review.draws.results import Breaking, BreakingGang, Draws, DrawsOutcome, Undecided
from gangproof.review.draws.search import Shrinker, Tally, try_workloads, with_longer_searches
from gangproof.review.draws.settings import SettingsTrials
from gangproof.review.fixes.parts import ClusterPart
from gangproof.review.overview import with_unit
from gangproof.runtime.deadline import OutOfTime
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.english import counted
from reference.cluster import Application, Cluster, User
from reference.cluster.amounts import resource_name, show
from reference.errors import series

_NOT_TESTED: Final = "no workload was tried"
_OUT_OF_TIME: Final = "the time limit was reached"
_USUAL_DRAWS: Final = 100
"""Each flaw of the benchmark showed within this many workloads, with any seed that was tried."""
_FURTHER_DRAWS: Final = 50
"""What a configuration with many queues still gets after the basic workloads of each."""


def with_draws(review: Review, count: int | None, seed: int, seconds: float) -> Review:
    """Return the review after a test with ``count`` workloads, or by default with enough for every queue.

    No check of it holds: at best, it has passed.
    """
    why_none = "no random workload was tried" if count == 0 else review.subject.why_no_draws
    if why_none:
        return _untested(review, why_none)
    files = Source.read(review.subject.inputs, review.subject.system)
    if not files.has_settings:
        return _untested(review, "random workloads need manifests or a snapshot")
    with time_limited(seconds):
        try:
            return _Test(files, count, seed).added_to(review)
        except OutOfTime:
            return _untested(review, _OUT_OF_TIME)


def _untested(review: Review, why: str) -> Review:
    checks = [_instead_of_holding(check, _NOT_TESTED) for check in review.checks]
    return replace(review, checks=tuple(checks), lasting=(), draws=Draws(outcome=DrawsOutcome.UNKNOWN, why_unknown=why))


def _instead_of_holding(check: Check, summary: str, *, has_passed: bool = False) -> Check:
    """What holds for the gangs of the input, if it has any, says nothing about others."""
    if check.result.verdict is not Verdict.HOLDS:
        return check
    if any(not gang.is_running_service for gang in check.cluster.gangs().values()):
        summary = f"holds for the gangs of the input, and {summary}"
    result = Result.unknown(
        check.result.question, Diagnostic(DoubtCode.NOT_PROVED, summary), caveats=check.result.caveats
    )
    return replace(check, result=result, is_drawn=True, has_passed=has_passed)


class _Test:
    """Draws on the input without its gangs. Services stay, as they do in the real cluster."""

    def __init__(self, files: Source, count: int | None, seed: int) -> None:
        self._files, self._seed = files, seed
        self._judge = Judge(_without_gangs(files))
        self._new_drawer = partial(Drawer, seed=seed, examples=_shapes(files.cluster))
        self._drawer = self._new_drawer(self._judge)
        self._count = count or max(_USUAL_DRAWS, self._drawer.basic_count + _FURTHER_DRAWS)

    def added_to(self, review: Review) -> Review:
        tally = with_longer_searches(self._judge, try_workloads(self._judge, self._drawer, self._count))
        draws = self._draws(tally)
        smallest = None
        if tally.worst:
            with time_share(1 / 3):
                workload = Shrinker(self._judge, self._drawer, tally.worst, tally.witnesses[tally.worst]).smallest()
            smallest = self._judge.judgement(workload)
            draws = replace(draws, breaking=self._breaking(tally.worst, workload))
        elif self._drawer.refused_gangs:
            draws = replace(draws, admitting_setting=self._trials(Flaw.NEVER_STARTS).for_ordinary_pods())
        checks = tuple(self._check(check, tally, smallest) for check in review.checks)
        loops = review.loops
        if smallest and draws.breaking:
            loops += tuple(_with_ending(loop, draws.breaking) for loop in smallest.loops)
        lasting = tuple(result for result in review.lasting if result.violations)
        caveats = review.caveats if review.subject.has_gangs else self._files.cluster.caveats  # nothing is placed
        caveats = tuple(dict.fromkeys((*caveats, *(caveat for check in checks for caveat in check.result.caveats))))
        return replace(review, checks=checks, loops=loops, lasting=lasting, caveats=caveats, draws=draws)

    def _check(self, own: Check, tally: Tally, smallest: Judgement | None) -> Check:
        """A violation by the input's own gangs comes first, and then one by the smallest workload."""
        question = own.result.question
        if own.result.violations:
            return own
        if smallest and question in smallest.results and smallest.results[question].violations:
            return Check(smallest.results[question], smallest.cluster, own.system, is_drawn=True)
        if flaw := next((flaw for flaw in Flaw if flaw.question is question and flaw in tally.witnesses), None):
            gangs = series(map(self._drawer.in_words, tally.witnesses[flaw]))
            result = Result(question, Verdict.VIOLATED, f"by another workload: {gangs}")
            return replace(own, result=result, is_drawn=True)
        if smallest:
            return _instead_of_holding(own, "not fully tested, as another flaw came first")
        tried = counted(len(tally.tried), "random workload")
        summary = f"no violation in {tried}" if tally.tried else _NOT_TESTED
        if tally.unknown[question]:
            summary += f", but no answer for {len(tally.unknown[question]):,} of them"
        # Where other checks leave the test inconclusive, one that was always decided has still passed.
        has_passed = tally.is_complete and not (tally.unknown[question] or self._drawer.refused_requests)
        return _instead_of_holding(own, summary, has_passed=has_passed)

    def _draws(self, tally: Tally) -> Draws:
        has_passed = tally.is_complete and not (tally.undecided or self._drawer.refused_requests)
        outcome = DrawsOutcome.PASSED if has_passed else DrawsOutcome.UNKNOWN
        outcome = DrawsOutcome.VIOLATED if tally.witnesses else outcome
        commonest_first = sorted(tally.reasons.values(), key=len, reverse=True)
        return Draws(
            outcome=outcome,
            seed=self._seed,
            tried=len(tally.tried),
            kind=", ".join(self._kind(tally.tried)) if tally.tried else "",
            undecided=tuple(Undecided(workloads=len(reasons), reason=reasons[0]) for reasons in commonest_first),
            unreached=self._drawer.unreached | self._unreached_nodes(),
            refused_requests={
                title: tuple(map(resource_name, names)) for title, names in self._drawer.refused_requests.items()
            },
            why_unknown=self._why_unknown(tally) if outcome is DrawsOutcome.UNKNOWN else "",
        )

    def _unreached_nodes(self) -> dict[str, str]:
        """A misspelt label of a flavor leaves such nodes, and so do nodes of CPUs beside queues of GPUs."""
        reached = {name for pool in self._drawer.pools for name in pool.nodes}
        others = [name for name in nodes_for_users(self._judge.source.cluster) if name not in reached]
        if not (reached and others):
            return {}
        place = f"node {others[0]}" if len(others) == 1 else f"{len(others):,} nodes such as {others[0]}"
        return {place: "no queue has a quota or a flavor with which a gang can start there"}

    def _why_unknown(self, tally: Tally) -> str:
        if tally.timed_out:
            return f"{_OUT_OF_TIME} after {len(tally.tried):,} of {counted(self._count, 'workload')}"
        if not tally.tried:
            return "none of the gangs that it tried can start, even alone"
        if refusing := self._drawer.refused_requests:
            return f"no ordinary pod starts in {series(refusing, 3)}"
        if tally.undecided:
            return f"it has no answer for {len(tally.undecided):,} of {counted(len(tally.tried), 'random workload')}"
        places = series(dict.fromkeys(pool.allowance.title for pool in tally.untested), 3)
        if self._count < self._drawer.basic_count:
            needed = f"To test them all, use --draws {self._drawer.basic_count}"
            return f"it had too few random workloads to try every kind of pod in {places}. {needed}"
        return f"it could not make two competing gangs for one kind of pod in {places}"

    def _kind(self, workloads: list[Workload]) -> Iterator[str]:
        """Describe what was in fact tried."""
        gangs = [gang for workload in workloads for gang in workload]
        yield f"{_span(list(map(len, workloads)))} gangs at a time"
        pods = []
        for resource in dict.fromkeys(gang.pod.resource for gang in gangs):
            sizes = sorted({gang.pod.size for gang in gangs if gang.pod.resource == resource})
            least = f"{show(resource, sizes[0])} to " if len(sizes) > 1 else ""
            pods.append(least + with_unit(resource, sizes[-1]))
        yield f"each with {_span([gang.count for gang in gangs])} equal pods of {' or '.join(pods)}"
        yield f"in {series(dict.fromkeys(map(self._drawer.title_of, gangs)), 3)}"
        if classes := sorted({gang.priority_class for gang in gangs} - {""}):
            yield f"with the priorities {series(classes, 3)}"
        if any(gang.is_service for gang in gangs):
            yield "some beside a service that borrows"
        examples = {replace(gang, priority_class="", is_service=False) for gang in gangs} & set(self._drawer.examples)
        if examples:
            yield f"{counted(len(examples), 'shape')} copied from the largest roles of the input's gangs"

    def _breaking(self, flaw: Flaw, workload: Workload) -> Breaking:
        judgement = self._judge.judgement(workload)
        gangs = []
        for position, gang in enumerate(workload):
            status = status_of(judgement.cluster, position)
            assert status is not None  # it has started alone
            row = BreakingGang(
                name=status.name,
                place=self._drawer.title_of(gang),
                pods=gang.count,
                pod=with_unit(gang.pod.resource, gang.pod.size),
                priority_class=gang.priority_class,
                is_service=gang.is_service,
                submit_with=_impersonation(gang.tenant.user),
            )
            gangs.append(row)
        timeout = next((violation.timeout for violation in judgement.violations(flaw)), None)
        return Breaking(
            flaw=flaw.code,
            rank=flaw.rank,
            summary=flaw.text,
            timeout_seconds=timeout.seconds if timeout else None,
            timeout_name=timeout.kind.value if timeout else "",
            gangs=tuple(gangs),
            manifests=tuple(self._judge.manifests(workload)),
            settings=self._trials(flaw).search(workload),
        )

    def _trials(self, flaw: Flaw) -> SettingsTrials:
        return SettingsTrials(self._files, self._judge, flaw, self._new_drawer, self._count)


def _impersonation(user: User | None) -> str:
    """YuniKorn's admission controller records who has submitted a pod, and lets no manifest claim another user."""
    if user is None:
        return ""
    return shlex.join([f"--as={user.name}", *(f"--as-group={group}" for group in user.groups)])


def _with_ending(loop: EvictionLoop, breaking: Breaking) -> EvictionLoop:
    """Only a setting that was tested with new draws and on ordinary work is named as the end of a drawn loop."""
    search = breaking.settings
    if search.found and (breaking.flaw == Flaw.LOOP.code or not search.found.remaining):
        return replace(loop, ends_with=", and ".join(search.found.changes))
    return replace(loop, gave_up=search.gave_up or search.timed_out)


def _without_gangs(source: Source) -> Source:
    """A service goes too if it needs an object of another gang, such as the CompositePodGroup of both."""
    while True:
        gangs = source.cluster.gangs()
        services = frozenset(name for name, gang in gangs.items() if gang.is_running_service and not gang.hold)
        source = ClusterPart(gangs=services, other_nodes=frozenset(), is_independent=False).cut_from(source)
        if source.cluster.gangs().keys() == gangs.keys():
            return source


def _shapes(cluster: Cluster) -> list[Application]:
    """Return one gang of each shape that runs or waits, as it was submitted."""
    arrivals = (profile_of(cluster.system).arrivals or Arrivals)(cluster)
    return list(map(arrivals.as_submitted, arrivals.shapes.values()))


def _span(numbers: list[int]) -> str:
    least, most = min(numbers), max(numbers)
    return f"{least} to {most}" if least < most else str(least)
