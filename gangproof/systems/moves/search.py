"""Finds the least harmful steps that start a gang."""

# float: seconds only
import sys
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.losses import losses
from gangproof.analysis.profiles.registry import scheduler_of
from gangproof.analysis.search import Search
from gangproof.analysis.support import Support
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.systems.moves.batches import Batches, BatchMaker
from gangproof.systems.moves.commands import with_commands
from gangproof.systems.moves.counting import any_nodes_will_do
from gangproof.systems.moves.following import Failure, Following, Progress
from gangproof.systems.moves.pods import BoundPods
from gangproof.systems.moves.results import AdvisedPlan, PlanHarm
from gangproof.systems.one_run import run_scheduler
from reference.cluster import Cluster, Placement, RunningPod
from reference.cluster.reasons import CaveatCode
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model
from reference.framework import PolicyRun
from reference.manifests.core.pods import DEFAULT_SCHEDULER
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.moves import least_harmful_moves

_MAX_PROPOSALS: Final = 5
"""Each costs a call of the solver, and the later ones seldom work if the earlier ones have not."""
_SOLVER_SHARE: Final = 1 / 3
"""Of the time that is left. The solver finds good moves early, and can spend any time on the proof."""
_WORK: Final = 20_000
"""The steps of one search of all runs, times the nodes and pods of the cluster. That takes about a second."""
_MIN_STEPS: Final = 16
"""Enough to follow one plan with a few batches, however large the cluster."""
_OUT_OF_TIME: Final = "the time ran out; raise --time-limit"


def advise(
    cluster: Cluster,
    gangs: Sequence[str],
    seconds: float,
    policy: str,
    options: Mapping[str, object] | None = None,
    known: PolicyRun | None = None,
) -> AdvisedPlan:
    """Return the plan for the first of ``gangs`` that gets steps, or else why the first gets none.

    ``known`` is the policy's run on the cluster, if the caller has it.
    """
    budget = Budget(seconds, sys.maxsize)
    try:
        budget.check()
        known = known or run_scheduler(cluster, policy, options)
        model = Model(_with_returning_pods(cluster), scheduler_of(policy, options), known)
        search = _PlanSearch(model, known, budget)
    except Exhausted:
        return AdvisedPlan(gang=gangs[0], has_room=False, obstacle=_OUT_OF_TIME)
    plans = []
    for gang in gangs:
        plans.append(search.plan(gang))
        if plans[-1].turns or not search.has_steps_left:
            break
    return plans[-1] if plans[-1].turns else plans[0]


class _PlanSearch:
    """Plans begin when the scheduler has started what it can, because nobody is quick enough to act before that."""

    def __init__(self, model: Model, known: PolicyRun, budget: Budget) -> None:
        self._model = model
        self._known = known
        self._budget = budget
        self._bound = BoundPods(model)
        with budget.charged():
            self._start = model.next_state(model.initial, Action(Event.CYCLE))
        self._cluster = cluster = model.cluster_of(self._start)
        pods = (*cluster.running, *cluster.foreign)
        self._staying = {pod.name: why for pod in pods if not pod.is_pinned and (why := self._bound.why_it_stays(pod))}
        self._steps = _WORK // (len(cluster.nodes) + len(pods) + len(cluster.applications) + 1)

    @property
    def has_steps_left(self) -> bool:
        """Whether another plan may be tried. Unlike seconds, steps give the same answer on any machine."""
        return self._budget.spent < max(self._steps, _MIN_STEPS)

    def plan(self, gang: str) -> AdvisedPlan:
        """Return the best plan of a few, or the obstacle of the last."""
        plans: list[AdvisedPlan] = []
        try:
            plans.extend(self._plans(gang))
            if not plans:
                return self._without_proposal(gang)
        except Exhausted:
            plans.append(AdvisedPlan(gang=gang, has_room=False, obstacle=_OUT_OF_TIME))
        return min((plan for plan in plans if plan.turns), key=_rank, default=plans[-1])

    def _plans(self, gang: str) -> Iterator[AdvisedPlan]:
        """Each failure changes the next question to the solver."""
        wanted = [gang]
        kept = set(self._staying)
        working: list[AdvisedPlan] = []
        for _ in range(_MAX_PROPOSALS):
            if (room := self._propose(wanted, kept)) is None:
                return
            maker = BatchMaker(self._cluster, room, self._bound)
            harm = self._bound.harm_of(maker.pods)
            excess = self._bound.beyond_retries(maker.pods)
            is_worse = any(plan.harm.weight < harm.weight for plan in working) and not excess
            if is_worse or (working and len(room.admitted) < len(wanted)):
                return
            failure = None
            for trial in self._trials(gang, maker, harm):
                plan, failure = trial
                working += [plan] if plan.turns else []
                yield plan
            if excess:
                kept |= excess
            elif failure is None or not self.has_steps_left:
                return
            elif rivals := [name for name in failure.rivals if name not in wanted and self._start.gangs[name].left]:
                wanted += rivals
            else:
                kept.update(failure.pods or [maker.pods[0].name])

    def _propose(self, gangs: Sequence[str], kept: Collection[str]) -> Placement | None:
        """Ask the solver which pods should leave. Budgets are left to the batches."""

        def pinned(pod: RunningPod) -> RunningPod:
            if pod.name in kept:
                return replace(pod, is_pinned=True)
            return replace(pod, refusal="") if pod.refusal else pod  # only ``kept`` decides

        cluster = self._cluster
        if all(app.name != gangs[0] for app in cluster.applications):
            return None
        self._budget.spend()
        running = tuple(map(pinned, cluster.running))
        cluster = replace(cluster, running=running, foreign=tuple(map(pinned, cluster.foreign)), disruption_budgets=())
        allowance = Allowance(time.monotonic() + self._budget.seconds_left * _SOLVER_SHARE)
        found = least_harmful_moves(cluster, gangs, allowance)
        return found.placement if gangs[0] in found.gangs else None

    def _without_proposal(self, gang: str) -> AdvisedPlan:
        room = self._propose([gang], ()) if self._staying else None
        causes = (self._staying[move.pod] for move in (room.moves if room else ()) if move.pod in self._staying)
        return AdvisedPlan(gang=gang, has_room=room is not None, obstacle=next(causes, ""))

    def _trials(self, gang: str, maker: BatchMaker, harm: PlanHarm) -> Iterator[tuple[AdvisedPlan, Failure | None]]:
        """Follow the simplest steps first. The many cordons of the last way are only for a known failure."""
        tried: list[Batches] = []
        failure = None
        for way in (maker.at_once, maker.by_workload, maker.by_target):
            if way == maker.by_target and not failure:
                return
            batches = way()
            is_affordable = self.has_steps_left and len(batches) <= max(self._steps, _MIN_STEPS)
            if not batches or batches in tried or (tried and not is_affordable):
                continue
            tried.append(batches)
            plan, failure = self._follow(gang, maker, batches, harm)
            yield plan, failure
            if failure and failure.rivals:  # they come for the freed nodes, however those were freed
                return
            if not failure and (plan.all_orders_tried or self._steps < _MIN_STEPS * len(maker.pods)):
                return

    def _follow(
        self, gang: str, maker: BatchMaker, batches: Batches, harm: PlanHarm
    ) -> tuple[AdvisedPlan, Failure | None]:
        """Follow the likeliest run. If that works, search the others for one that does not."""
        are_only_losses = losses(self._model, {pod.name for pod in maker.pods}, is_drain=True).pods == len(maker.pods)
        nodes_matter = not (are_only_losses and any_nodes_will_do(self._model, self._start, batches, maker.pods))
        runs = Following(self._model, self._bound, gang, batches, nodes_matter=nodes_matter)
        search = Search(runs)
        *_, last = search.follow(lambda _, actions: actions[0] if actions else None, self._budget.charged)
        end = last.state
        if failure := runs.failure(end) or self._unforeseen_loss(end, maker, harm):
            cause = f" ({failure.cause})" if failure.cause else ""
            return AdvisedPlan(gang=gang, obstacle=f"after the evictions, {failure.text}{cause}"), failure
        share = self._budget.share(self._steps if nodes_matter else self._steps + 2 * _MIN_STEPS * len(batches))
        ends = (node.state for node in search.explore(lambda *_: True, share.step) if not runs.actions(node.state))
        try:
            failure = next(filter(None, map(runs.failure, ends)), None)
            is_complete = failure is None
        except Exhausted:
            is_complete = False
        done = zip(batches, end.batches, strict=True)
        evicted = [batch for batch in end.batches if batch.pods]
        plan = AdvisedPlan(
            gang=gang,
            turns=tuple(replace(batch, pods=tuple(pod.name for pod in own.pods)) for batch, own in done if own.pods),
            harm=self._bound.with_side_effects(harm, [(*batch.returning, *batch.lost) for batch in evicted]),
            budgets=tuple(maker.exceeded_budgets()),
            risk=failure.text if failure else "",
            all_orders_tried=is_complete,
            doubts=tuple(dict.fromkeys(filter(None, self._doubts(gang, maker.pods)))),
            placement=runs.placement(end),
        )
        return with_commands(plan, evicted, self._bound, self._model.cluster.kubectl_context), failure

    def _unforeseen_loss(self, end: Progress, maker: BatchMaker, harm: PlanHarm) -> Failure | None:
        """Each batch can use up a restart, and a budget does not recover from a pod that never returns."""
        lost = [pod for batch in end.batches for pod in batch.lost if pod in batch.pods]
        for pod in lost:
            if (work := self._bound.work_of(pod)) not in (*harm.ends, *harm.may_end):
                return Failure(f"{work} fails", pods=(pod.name,))
            for budget, pods in maker.exceeded_budgets().items():
                if pod in pods:
                    return Failure(f"the disruption budget {budget} allows no more", pods=(pod.name,))
        return None

    def _doubts(self, gang: str, pods: Sequence[RunningPod]) -> Iterator[str | None]:
        cluster = self._model.cluster
        support = Support(cluster, (*cluster.caveats, *self._known.caveats, *self._model.caveats))
        yield support.against_start(gang) or support.against_starting_now(gang)
        # Only this caveat shows another scheduler's waiting batch pod, which cannot keep a gang out for ever.
        if any(caveat.code is CaveatCode.WAITING_UNDER_OTHER_SCHEDULER for caveat in cluster.caveats):
            yield "pods that wait for another scheduler may take the room"
        queued = {work.name for work in cluster.settings.kueue.workloads} if cluster.settings.kueue else ()
        for pod in pods:
            if pod.application in queued and pod.origin and pod.origin.kind == "ReplicaSet":
                yield f"the replacement of {pod.name} is a new Workload, which Kueue must admit"
            if pod.application in self._model.snapshot.gangs:
                yield support.against_start(pod.application)
            if pod.name in self._bound.of_other_schedulers and pod.origin and pod.origin.scheduler != DEFAULT_SCHEDULER:
                yield f"{pod.origin.scheduler} is assumed to place the replacement of {pod.name} on any node with room"
        for timer in self._model.timers(self._start):
            if timer.gang == gang:
                yield f"the {timer.kind} of {gang} may pass first"


def _rank(plan: AdvisedPlan) -> tuple[int, ...]:
    """A plan that may not work is worse than one that restarts a job."""
    harm = plan.harm
    lesser_harms = map(len, (harm.unknown_owners, harm.loses_local_data, harm.loses_progress))
    return *harm.weight, bool(plan.risk), *lesser_harms, len(plan.moves), not plan.all_orders_tried


def _with_returning_pods(cluster: Cluster) -> Cluster:
    """The model does not replace a pod of which it knows nothing. A plan must leave room for it."""

    def returning(pod: RunningPod) -> RunningPod:
        return replace(pod, lifetime=Lifetime.UNCERTAIN) if pod.lifetime is Lifetime.UNKNOWN else pod

    running = tuple(map(returning, cluster.running))
    return replace(cluster, running=running, foreign=tuple(map(returning, cluster.foreign)))
