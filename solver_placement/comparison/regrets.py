"""Names the decisions by which a policy falls behind the optimum. Each such decision is a *regret*.

Fix the policy's first k decisions, and let the solver place the other gangs. What the solver then gains over the policy
falls from the whole gap at k = 0 to nothing at the end. A decision at which it falls is a regret, and bisection finds
each with few calls of the solver.

For example, two nodes have 8 GPUs each. The policy puts ``a`` and ``b``, of 4 GPUs each, on different nodes, and then
``c``, of 8, fits nowhere. With ``a`` fixed, the solver still starts all three. With ``b`` fixed too, it cannot. So the
regret is the choice of nodes for ``b``, and it costs one gang.

A regret is reported only if the solver has proved both optima. Otherwise that part of the gap stays *unexplained*.
"""

# float: seconds only
import enum
import math
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from reference.cluster import Assignment, Cluster, Placement, ReasonCode
from reference.cluster.cards import device_resources
from reference.cluster.node import DEVICE
from reference.validate import validate
from solver_placement.answer import Solution
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.baseline import Baseline, Standing, decisive
from solver_placement.comparison.held_back import cause_of
from solver_placement.comparison.partial_placements import after_decisions, joined, part_of, started_pods
from solver_placement.comparison.turns import DecisionOrder, order_of_submission
from solver_placement.objectives.amount import AMOUNT, depend_only_on_admission, without_resource

_SUMS_OVER_GANGS = ("admission", AMOUNT, "priority", "topology", "members")
"""Only these objectives can be split into the part of the fixed gangs and that of the others."""


class Mistake(enum.Enum):
    """What is wrong with a decision."""

    NODES = "nodes"
    """The gang should start, but on other nodes."""
    ADMISSION = "admission"
    """The gang should wait."""
    REFUSAL = "refusal"
    """The gang should start."""


@dataclass(frozen=True, slots=True)
class Regret:
    """The decision about ``gang``, number ``position`` from 1, lowers the best reachable value by ``cost``.

    The policy gave it the pods ``chosen``. With ``better``, which is empty after a wrong admission, that is not lost.
    """

    gang: str
    position: int
    kind: Mistake
    cost: int
    chosen: tuple[Assignment, ...]
    better: tuple[Assignment, ...]
    chosen_flavors: tuple[str, ...] = ()
    better_flavors: tuple[str, ...] = ()
    holders: tuple[str, ...] = ()
    """The pending gangs that hold the quota, the nodes or the head of the queue that a refused gang needs."""
    may_need_other_cards: bool = False
    """Whether the policy found no room, and ``better`` may rest on another arrangement of the shares of GPUs."""
    followers: int = 0
    """How many later gangs the solver places beside ``better``. The policy might place them worse."""
    displaced: tuple[str, ...] = field(default=(), metadata={"json": False})
    """The later gangs that the policy starts, but that wait beside ``better``. The policy would not hold them back."""
    outcome: Placement | None = field(default=None, compare=False, repr=False, metadata={"json": False})
    """The earlier decisions, then ``better``, and the best for the rest. None without ``better``."""


@dataclass(frozen=True, slots=True)
class Regrets:
    """``found`` are in order of decision. With ``unexplained``, their costs add up to the distance from the bound."""

    found: tuple[Regret, ...] = ()
    unexplained: int = 0
    order: str = ""
    best_has_moves: bool = False
    """Whether the best placement moves running pods. What only that gains is unexplained."""
    has_other_order: bool = False
    """Whether the policy has shown that it does not follow the assumed ``order``. What rests on that is unexplained."""


def with_holders(regret: Regret, placement: Placement, holders: tuple[str, ...]) -> Regret:
    """Add to a refusal what pending gangs hold in ``placement``, which the solver's continuation takes from them."""
    if regret.kind is not Mistake.REFUSAL:
        return regret
    return replace(regret, holders=holders, chosen_flavors=_flavors(placement, regret.gang))


def with_cards(regret: Regret, cluster: Cluster, placement: Placement) -> Regret:
    """Mark a refusal that an earlier choice of cards can explain.

    The solver arranges the shares on a node anew, whereas a policy leaves each on its card. A placement does not
    record the cards, so any node with several shares counts.
    """
    if regret.kind is not Mistake.REFUSAL or cause_of(placement.pending[regret.gang]) is not ReasonCode.NO_NODE_FITS:
        return regret
    gang = next(app for app in cluster.applications if app.name == regret.gang)
    better_nodes = {assignment.node for assignment in regret.better}
    devices = device_resources(node for node in cluster.nodes if node.name in better_nodes)
    wanted = [name for name in devices if any(group.min_resource.amount(name) for group in gang.task_groups)]
    if not wanted:
        return regret
    pods = (pod for pod in (*cluster.running, *started_pods(cluster, placement)) if pod.node in better_nodes)
    shares = Counter((pod.node, name) for pod in pods for name in wanted if pod.resources.amount(name) % DEVICE)
    return replace(regret, may_need_other_cards=any(count > 1 for count in shares.values()))


def find_regrets(
    baseline: Baseline, best: Solution, order: DecisionOrder, deadline: float, calls: float = math.inf
) -> Regrets:
    """Explain as much of the gap as the solver proves in so many ``calls`` by the ``deadline``."""
    phase = baseline.standing(best).open_phase
    if phase is None:
        return Regrets()
    found = tuple(regrets_within(baseline, best, order, Allowance(deadline, calls)))
    unexplained = abs(phase.bound - phase.value) - sum(regret.cost for regret in found)
    return Regrets(found=found, unexplained=unexplained, order=order.text, best_has_moves=bool(best.placement.moves))


def each_regret(baseline: Baseline, best: Solution, order: DecisionOrder, deadline: float) -> Iterator[Regret]:
    """Like ``regrets_within``, with any number of calls."""
    return regrets_within(baseline, best, order, Allowance(deadline))


def regrets_within(baseline: Baseline, best: Solution, order: DecisionOrder, allowance: Allowance) -> Iterator[Regret]:
    """Yield the regrets in order of decision, until one cannot be proved.

    The search for the first goes on when the calls are used up, unless it is too slow to end by the deadline.
    """
    standing = baseline.standing(best)
    if standing.open_phase is None or baseline.start is None:
        return
    phase = standing.open_phase.name
    objectives = decisive(baseline.objectives)
    kinds = without_resource(objectives)
    objective, _, _ = phase.partition(" ")  # a phase's name may go on with its priority or its resource
    if objective not in kinds:
        return
    objectives = objectives[: kinds.index(objective) + 1]
    if not set(without_resource(objectives)) <= set(_SUMS_OVER_GANGS):
        return
    search = _Bisection(baseline, baseline.start, order, objectives, phase, allowance)
    try:
        # No decision about a gang is to blame for what only a move of running pods gains.
        if best.placement.moves:
            nothing_fixed = search.solve(0)
        else:
            nothing_fixed = _Continuation(fixed=0, loss=_loss(standing, phase), best=best.placement)
        all_fixed = _Continuation(fixed=len(search.gangs), loss=0, best=baseline.start)
        yield from search.between(nothing_fixed, all_fixed)
    except _Undecided, ProblemTooLarge:
        return


class _Undecided(Exception):
    """The best completion of some decisions is not known."""


@dataclass(frozen=True, slots=True)
class _Continuation:
    """After ``fixed`` decisions, the placement ``best`` of the other gangs beats the policy's by ``loss``."""

    fixed: int
    loss: int
    best: Placement


def _loss(standing: Standing, phase: str) -> int:
    """Return by how much the optimum beats the policy in a phase."""
    names = [solved.name for solved in standing.best]
    if phase not in names:  # no gang of its priority is left
        return 0
    position = names.index(phase)
    if not all(solved.proven for solved in standing.best[: position + 1]):
        raise _Undecided
    best = standing.best[position]
    return best.sign * (best.value - standing.policy[position].value)


def _assignments(placement: Placement, gang: str) -> tuple[Assignment, ...]:
    return tuple(assignment for assignment in placement.assignments if assignment.application == gang)


def _flavors(placement: Placement, gang: str) -> tuple[str, ...]:
    return tuple(sorted({reserved.flavor for reserved in placement.flavors if reserved.application == gang}))


class _Bisection:
    """The search in the policy's ``placement``, for one ``phase``. ``gangs`` are in the order of its decisions."""

    def __init__(
        self,
        baseline: Baseline,
        placement: Placement,
        order: DecisionOrder,
        objectives: tuple[str, ...],
        phase: str,
        allowance: Allowance,
    ) -> None:
        self._cluster = baseline.cluster
        self._required = baseline.required
        self._placement = placement
        self._evictions = baseline.placement.evictions
        self._objectives = objectives
        self._phase = phase
        self._allowance = allowance
        self._has_regret = False
        self._seconds_per_call: list[float] = []
        waiting = order_of_submission(self._cluster).gangs
        is_waiting = set(waiting)
        in_known_order = [gang for gang in order.gangs if gang in is_waiting]
        self.gangs = list(dict.fromkeys((*in_known_order, *waiting)))

    def between(self, low: _Continuation, high: _Continuation) -> Iterator[Regret]:
        """Yield the regrets among the decisions that ``high`` fixes and ``low`` does not."""
        if low.loss == high.loss:
            return
        while low.fixed < high.fixed - 1 and self._agrees(low.best, self.gangs[low.fixed]):
            low = replace(low, fixed=low.fixed + 1)
        if not self._has_regret and self._can_bisect(high.fixed - low.fixed):
            self._allowance.calls = max(self._allowance.calls, 1)  # the first regret may exceed the allowance
        if low.fixed == high.fixed - 1:
            yield from self._regrets(low, high)
            self._has_regret = True
            return
        began = time.monotonic()
        middle = self.solve((low.fixed + high.fixed) // 2)
        self._seconds_per_call.append(time.monotonic() - began)
        if not high.loss <= middle.loss <= low.loss:
            raise _Undecided
        yield from self.between(low, middle)
        yield from self.between(middle, high)

    def _can_bisect(self, decisions: int) -> bool:
        """Return whether a bisection of so many decisions can end by the deadline."""
        needed = (decisions.bit_length() - 1) * min(self._seconds_per_call, default=0)
        return time.monotonic() + needed < self._allowance.deadline

    def _agrees(self, best: Placement, gang: str) -> bool:
        """Return whether ``best`` makes the same decision, which therefore loses nothing."""
        own = [quota for quota in self._placement.flavors if quota.application == gang]
        other = [quota for quota in best.flavors if quota.application == gang]
        return _assignments(best, gang) == _assignments(self._placement, gang) and (not own or own == other)

    def _regrets(self, before: _Continuation, after: _Continuation) -> Iterator[Regret]:
        """Yield what is wrong with the one decision between two continuations.

        An admission can be wrong, and its nodes can make it worse. Each then has its part of the cost.
        """
        gang = self.gangs[before.fixed]

        def regret(kind: Mistake, cost: int, better: Placement) -> Regret:
            earlier = part_of(self._placement, set(self.gangs[: before.fixed]))
            later_starts = [name for name in self.gangs[after.fixed :] if name in self._placement.admitted]
            displaced = [name for name in later_starts if name not in better.admitted]
            return Regret(
                gang=gang,
                position=after.fixed,
                kind=kind,
                cost=cost,
                chosen=_assignments(self._placement, gang),
                better=_assignments(better, gang),
                chosen_flavors=_flavors(self._placement, gang),
                better_flavors=_flavors(better, gang),
                followers=len(set(better.admitted) - {gang}),
                displaced=tuple(displaced) if better.admitted else (),
                outcome=replace(joined(earlier, better), evictions=self._evictions) if better.admitted else None,
            )

        if gang not in self._placement.admitted:
            yield regret(Mistake.REFUSAL, before.loss - after.loss, before.best)
            return
        admitted = before if gang in before.best.admitted else self.solve(before.fixed, gang)
        if gang not in admitted.best.admitted or not after.loss <= admitted.loss <= before.loss:
            raise _Undecided
        if before.loss > admitted.loss:
            yield regret(Mistake.ADMISSION, before.loss - admitted.loss, better=Placement((), ()))
        if admitted.loss > after.loss:
            yield regret(Mistake.NODES, admitted.loss - after.loss, better=admitted.best)

    def solve(self, fixed: int, *admitting: str) -> _Continuation:
        """Solve for the gangs after the first ``fixed``, of which those in ``admitting`` must start."""
        others = set(self.gangs[fixed:])
        own = part_of(self._placement, others)
        if not own.pending and depend_only_on_admission(self._objectives, self._cluster):
            return _Continuation(fixed, loss=0, best=own)
        seconds = self._allowance.take()
        if not seconds:
            raise _Undecided
        decided = part_of(self._placement, set(self.gangs[:fixed]))
        cluster = after_decisions(self._cluster, decided)
        if validate(cluster, own):
            raise _Undecided
        baseline = Baseline(cluster, own, self._objectives, required=(self._required & others).union(admitting))
        best = baseline.solve(time_limit=seconds).accepted()
        # Bound pods do not enforce their own affinity and spread, which the later gangs must keep too.
        if validate(self._cluster, joined(decided, best.placement)):
            raise _Undecided
        return _Continuation(fixed, loss=_loss(baseline.standing(best), self._phase), best=best.placement)
