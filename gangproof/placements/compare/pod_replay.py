"""Finds the placement setting under which the running pods would have left room for a stranded gang.

A replay has two runs of the policy. The first places the running pods again on the emptied nodes. The second is the
usual run on the snapshot, with those pods on their new nodes. It does not know the jobs that have ended.
"""

# float: seconds only
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.helpful_setting import Candidate, candidates, preempted_gangs
from gangproof.placements.compare.rebinding import UnboundPods
from gangproof.placements.compare.tie_outcomes import TieBudget, other_outcomes
from reference.cluster import Placement
from reference.framework import get_policy
from reference.validate import validate
from solver_placement.comparison.allowance import Allowance, calls_within

_TIES: Final = TieBudget(runs=16, node_visits=10_000)
"""Each outcome of the first run needs a second run of its own."""


@dataclass(frozen=True, slots=True)
class ReplayedSetting:
    """With the change in ``text``, a replay places every running pod again, and ``started`` then start too.

    Without it, they do not. The setting moves no pod. ``policy`` and the keys about ties are as in HelpfulSetting.
    """

    text: str
    policy: str
    started: tuple[str, ...]
    depends_on_ties: tuple[str, ...] = ()
    all_ties_tried: bool = True


@dataclass(frozen=True, slots=True)
class PodReplay:
    """``setting`` is the best of those ``tried``. The time limit left others ``untried``.

    The gangs in ``started_anyway`` also start in a replay with the present settings, so no setting counts for them.
    """

    setting: ReplayedSetting | None = None
    tried: tuple[str, ...] = ()
    untried: tuple[str, ...] = ()
    started_anyway: tuple[str, ...] = ()


def replay_running_pods(
    row: Row, placement: Placement, gangs: Sequence[str], time_limit: float, allowance: Allowance
) -> PodReplay:
    """Try the settings for the stranded ``gangs``. A large input gets the calls of ``allowance``, and others more."""
    if not candidates(row, 0, for_replay=True):
        return PodReplay()
    replays = _Replays(row, placement, gangs, allowance.deadline)
    waiting = replays.pods.waiting(row.cluster)
    calls = max(allowance.calls, calls_within(waiting, time_limit) - 1)  # one replay is without a setting
    # Kueue's own settings do not change the nodes of a pod that already has its flavor.
    settings = [
        candidate
        for candidate in candidates(row, calls, for_replay=True)
        if replays.pods.waiting(candidate.row.cluster) != waiting or candidate.row.options != (row.options or {})
    ]
    if not (replays.pods.gangs and settings):
        return PodReplay()
    if calls < 1 or not replays.has_time():
        return PodReplay(untried=tuple(candidate.row.label for candidate in settings))
    anyway = replays.started(row, replays.place_again(row))
    wanted = [gang for gang in gangs if gang not in anyway]
    if not wanted:
        return PodReplay(started_anyway=anyway)
    tried: list[str] = []
    untried: list[str] = []
    best: ReplayedSetting | None = None
    best_strength = 0
    for candidate in settings:
        if best and candidate.strength >= best_strength and wanted[0] in best.started and not best.depends_on_ties:
            break
        if len(tried) + 1 > calls or not replays.has_time():
            untried.append(candidate.row.label)
            continue
        tried.append(candidate.row.label)
        found = replays.with_setting(candidate, wanted)
        if found is None:
            continue
        if best is None or (_rank(found, wanted), candidate.strength) < (_rank(best, wanted), best_strength):
            best = found
            best_strength = candidate.strength
    return PodReplay(best, tuple(tried), tuple(untried), anyway)


def _rank(setting: ReplayedSetting, wanted: Sequence[str]) -> tuple[int, int]:
    return wanted.index(setting.started[0]), len(setting.depends_on_ties)


class _Replays:
    """``placement`` is that of the policy on the snapshot as it is."""

    def __init__(self, row: Row, placement: Placement, gangs: Sequence[str], deadline: float) -> None:
        self.pods = UnboundPods(row.cluster)
        self._preempted = preempted_gangs(row.cluster, placement)
        self._gangs = gangs
        self._admitted = len(placement.admitted)
        self._deadline = deadline
        self._seconds = 0.0

    def has_time(self) -> bool:
        """A replay cannot be interrupted, so none begins that would probably end after the deadline."""
        return time.monotonic() + self._seconds < self._deadline

    def with_setting(self, candidate: Candidate, wanted: Sequence[str]) -> ReplayedSetting | None:
        """Return None unless every running pod is placed again, and one of the gangs starts."""
        text, row, _ = candidate

        def started(placed: Placement) -> set[str]:
            return set() if placed.pending else set(self.started(row, placed)).intersection(wanted)

        usual = self.place_again(row)
        if not (gangs := started(usual)):
            return None
        outcomes = other_outcomes(self._first_run(row), usual, _TIES, self._deadline, only_admission=False)
        at_risk = {gang for outcome in outcomes.placements for gang in gangs - started(outcome)}
        in_order = tuple(gang for gang in wanted if gang in gangs)
        return ReplayedSetting(text, row.label, in_order, tuple(sorted(at_risk)), outcomes.is_complete)

    def place_again(self, row: Row) -> Placement:
        """Place the running pods on the emptied nodes."""
        began = time.monotonic()
        first = self._first_run(row)
        placement = get_policy(first.policy).run(first.cluster, first.options).placement
        self._seconds = max(self._seconds, 2 * (time.monotonic() - began))
        return placement

    def started(self, row: Row, placed: Placement) -> tuple[str, ...]:
        """Return the stranded gangs that start beside the replayed pods, without new victims or fewer starts."""
        run = get_policy(row.policy).run(self.pods.bound(row.cluster, placed), row.options)
        gangs = tuple(gang for gang in self._gangs if gang in run.placement.admitted)
        has_new_victims = not preempted_gangs(run.cluster, run.placement) <= self._preempted
        is_harmful = has_new_victims or len(run.placement.admitted) < self._admitted
        return () if not gangs or is_harmful or validate(run.cluster, run.placement) else gangs

    def _first_run(self, row: Row) -> Row:
        """Kueue leaves the nodes to kube-scheduler."""
        policy = "kubernetes" if row.policy == "kueue" else row.policy
        return replace(row, policy=policy, cluster=self.pods.waiting(row.cluster))
