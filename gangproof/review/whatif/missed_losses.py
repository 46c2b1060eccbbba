"""Compares the outcomes of a drain in which an operator may either fail a job or replace its pod."""

import sys
from collections.abc import Collection
from dataclasses import replace
from itertools import combinations
from typing import Final

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.losses import losses
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted, time_share
from gangproof.review.whatif.changes import Changed
from gangproof.review.whatif.drains import drain_nodes
from reference.cluster import Caveat, Cluster, Effect, RunningPod
from reference.errors import sample

MISSED_LOSS: Final = "missed pod loss"
TIMED_OUT: Final = "timed out"
"""An outcome that agrees with no other, because a later search may get further."""
_MAX_JOBS: Final = 5
"""Each job doubles the number of outcomes."""


def with_missed_losses(found: Changed, seconds: float) -> Changed:
    """Add a caveat for each gang whose answer differs if some of the ``racing`` jobs do not fail."""
    jobs, cluster, budget = found.racing, found.cluster, Budget(seconds, sys.maxsize)
    if not jobs:
        return found
    racing = frozenset[str]().union(*jobs)
    is_complete = len(jobs) <= _MAX_JOBS
    sizes = range(len(jobs), 0, -1) if is_complete else [len(jobs)]
    waiting = {*(app.name for app in cluster.applications), *cluster.on_hold()} - racing
    with time_share(1 / 2):
        expected, victims = outcomes(cluster, waiting, seconds / 2)
    doubted, may_be_lost = set() if is_complete else set(waiting), set(racing.intersection(found.lost))
    for missed in (each for size in sizes for each in combinations(jobs, size)):
        try:
            budget.check()
        except Exhausted:
            doubted = waiting
            break
        before = _replacing_pods(found.after.cluster, frozenset[str]().union(*missed))
        after = drain_nodes(replace(found.after, cluster=before), found.drained, found.submitted).cluster
        answers, lost = outcomes(after, waiting - doubted, budget.seconds_left)
        doubted |= {
            name for name in waiting if answers.get(name) != expected.get(name) or answers.get(name) == TIMED_OUT
        }
        may_be_lost |= lost ^ victims
    text = f"the operator may replace the drained pods of {sample(sorted(racing & may_be_lost))} and not fail the job"
    doubts = (Caveat(MISSED_LOSS, text, name, effects=Effect.BLOCKS | Effect.ADMITS) for name in sorted(doubted))
    return replace(
        found,
        cluster=replace(cluster, caveats=(*cluster.caveats, *doubts)),
        lost=tuple(name for name in found.lost if name not in racing),
        may_be_lost=tuple(sorted(may_be_lost)),
    )


def outcomes(cluster: Cluster, gangs: Collection[str], seconds: float) -> tuple[dict[str, str], set[str]]:
    """Return each gang's outlook, or whether it evicts if it starts now, and the work that evictions end."""
    analysis = Analysis(cluster, default_policy(cluster))
    analysis.sample_runs = 0  # only the decided answers are compared
    now = prospects(cluster, analysis.policy, gangs=gangs, time_limit=seconds, analysis=analysis)
    evictions = [each for each in now.placement.evictions if each.preemptor]
    preemptors = {each.preemptor for each in evictions}
    answers = {name: "starts by evicting" if name in preemptors else "starts now" for name in now.placement.admitted}
    for each in now.pending:
        answers[each.gang] = TIMED_OUT if now.timed_out and each.outlook is Outlook.UNKNOWN else each.outlook.value
    return answers, set(losses(analysis.model, {each.victim for each in evictions}, is_drain=False).lost)


def _replacing_pods(cluster: Cluster, names: Collection[str]) -> Cluster:
    """Return the cluster in which the controllers of these gangs and single pods miss the drain."""

    def changed(pod: RunningPod) -> RunningPod:
        is_named = pod.name in names or pod.application in names
        return replace(pod, controller=pod.controller.missing_drains()) if is_named and pod.controller else pod

    statuses = tuple(
        replace(each, controller=each.controller.missing_drains()) if each.name in names and each.controller else each
        for each in cluster.statuses
    )
    running, foreign = tuple(map(changed, cluster.running)), tuple(map(changed, cluster.foreign))
    return replace(cluster, statuses=statuses, running=running, foreign=foreign)
