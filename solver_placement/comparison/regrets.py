"""Names the decisions of a policy that lose against the optimum.

Fix the first k decisions, and solve for the other gangs. The loss that the solver can still avoid falls from the whole
gap at k = 0 to nothing at the end. Bisection finds each decision at which it falls.
"""

# float: seconds only
from __future__ import annotations

import enum
import math
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from reference.cluster import Application, Assignment, Cluster, GangState, GangStatus, Placement, ReasonCode, RunningPod
from reference.cluster.cards import device_resources
from reference.cluster.node import DEVICE
from reference.cluster.status import required_pods
from reference.validate import validate
from solver_placement.answer import Solution, left_out
from solver_placement.classes.problem import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.held_back import cause_of
from solver_placement.comparison.turns import DecisionOrder, order_of_submission
from solver_placement.comparison.yardstick import Standing, Yardstick, decisive
from solver_placement.objectives.amount import AMOUNT, depend_only_on_admission, without_resource
from solver_placement.reservations import with_reservations

_SUMS_OVER_GANGS = ("admission", AMOUNT, "priority", "topology", "members")
"""Only these objectives can be split into the part of the fixed gangs and that of the others."""


class Mistake(enum.Enum):
    """What is wrong with a decision."""

    NODES = "nodes"
    """The gang should start, but on other nodes."""
    ADMISSION = "admission"
    REFUSAL = "refusal"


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
    better_nodes = {cell.node for cell in regret.better}
    devices = device_resources(node for node in cluster.nodes if node.name in better_nodes)
    wanted = [name for name in devices if any(group.min_resource.amount(name) for group in gang.task_groups)]
    if not wanted:
        return regret
    pods = (pod for pod in (*cluster.running, *_started_pods(cluster, placement)) if pod.node in better_nodes)
    shares = Counter((pod.node, name) for pod in pods for name in wanted if pod.resources.amount(name) % DEVICE)
    return replace(regret, may_need_other_cards=any(count > 1 for count in shares.values()))


def find_regrets(
    yardstick: Yardstick, best: Solution, order: DecisionOrder, deadline: float, calls: float = math.inf
) -> Regrets:
    """Explain as much of the gap as the solver proves in so many ``calls`` by the ``deadline``."""
    phase = yardstick.standing(best).open_phase
    if phase is None:
        return Regrets()
    found = tuple(regrets_within(yardstick, best, order, Allowance(deadline, calls)))
    unexplained = abs(phase.bound - phase.value) - sum(regret.cost for regret in found)
    return Regrets(found, unexplained, order.text, best_has_moves=bool(best.placement.moves))


def each_regret(yardstick: Yardstick, best: Solution, order: DecisionOrder, deadline: float) -> Iterator[Regret]:
    """Like ``regrets_within``, with any number of calls."""
    return regrets_within(yardstick, best, order, Allowance(deadline))


def regrets_within(
    yardstick: Yardstick, best: Solution, order: DecisionOrder, allowance: Allowance
) -> Iterator[Regret]:
    """Yield the regrets in order of decision, until one cannot be proved.

    The search for the first goes on when the calls are used up, unless it is too slow to end by the deadline.
    """
    standing = yardstick.standing(best)
    if standing.open_phase is None or yardstick.start is None:
        return
    phase = standing.open_phase.name
    objectives = decisive(yardstick.objectives)
    kinds = without_resource(objectives)
    if (objective := phase.partition(" ")[0]) not in kinds:
        return
    objectives = objectives[: kinds.index(objective) + 1]
    if not set(without_resource(objectives)) <= set(_SUMS_OVER_GANGS):
        return
    search = _Search(yardstick, yardstick.start, order, objectives, phase, allowance)
    try:
        # No decision about a gang is to blame for what only a move of running pods gains.
        whole = search.solve(0) if best.placement.moves else _Rest(0, _loss(standing, phase), best.placement)
        yield from search.between(whole, _Rest(len(search.gangs), 0, yardstick.start))
    except (_Undecided, ProblemTooLarge):
        return


class _Undecided(Exception):
    """The best completion of some decisions is not known."""


@dataclass(frozen=True, slots=True)
class _Rest:
    """After ``fixed`` decisions, the placement ``best`` of the other gangs beats the policy's by ``loss``."""

    fixed: int
    loss: int
    best: Placement


def _loss(standing: Standing, phase: str) -> int:
    """A phase is missing if no gang of its priority is left."""
    names = [each.name for each in standing.best]
    if phase not in names:
        return 0
    position = names.index(phase)
    if not all(each.proven for each in standing.best[: position + 1]):
        raise _Undecided
    best = standing.best[position]
    return best.sign * (best.value - standing.policy[position].value)


def _cells(placement: Placement, gang: str) -> tuple[Assignment, ...]:
    return tuple(cell for cell in placement.assignments if cell.application == gang)


def _flavors(placement: Placement, gang: str) -> tuple[str, ...]:
    return tuple(sorted({reserved.flavor for reserved in placement.flavors if reserved.application == gang}))


class _Search:
    def __init__(
        self,
        yardstick: Yardstick,
        placement: Placement,
        order: DecisionOrder,
        objectives: tuple[str, ...],
        phase: str,
        allowance: Allowance,
    ) -> None:
        self._cluster = yardstick.cluster
        self._required = yardstick.required
        self._placement = placement
        self._evictions = yardstick.placement.evictions
        self._objectives = objectives
        self._phase = phase
        self._allowance = allowance
        self._has_regret = False
        self._seconds_per_call: list[float] = []
        waiting = order_of_submission(self._cluster).gangs
        self.gangs = list(dict.fromkeys((*filter(set(waiting).__contains__, order.gangs), *waiting)))

    def between(self, low: _Rest, high: _Rest) -> Iterator[Regret]:
        """Yield the regrets among the decisions that ``high`` fixes and ``low`` does not."""
        if low.loss == high.loss:
            return
        while low.fixed < high.fixed - 1 and self._agrees(low.best, self.gangs[low.fixed]):
            low = replace(low, fixed=low.fixed + 1)
        if not self._has_regret and self._can_bisect(high.fixed - low.fixed):
            self._allowance.calls = max(self._allowance.calls, 1)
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
        needed = (decisions.bit_length() - 1) * min(self._seconds_per_call, default=0)
        return time.monotonic() + needed < self._allowance.deadline

    def _agrees(self, best: Placement, gang: str) -> bool:
        """Return whether ``best`` makes the same decision, which therefore loses nothing."""
        own, other = ([each for each in side.flavors if each.application == gang] for side in (self._placement, best))
        return _cells(best, gang) == _cells(self._placement, gang) and (not own or own == other)

    def _regrets(self, before: _Rest, after: _Rest) -> Iterator[Regret]:
        """An admission can be wrong, and its nodes can make it worse. Each then has its part of the cost."""
        gang = self.gangs[before.fixed]

        def regret(kind: Mistake, cost: int, better: Placement) -> Regret:
            cells = _cells(self._placement, gang), _cells(better, gang)
            flavors = _flavors(self._placement, gang), _flavors(better, gang)
            followers = len(set(better.admitted) - {gang})
            earlier = _part(self._placement, set(self.gangs[: before.fixed]))
            outcome = replace(_joined(earlier, better), evictions=self._evictions) if better.admitted else None
            return Regret(gang, after.fixed, kind, cost, *cells, *flavors, followers=followers, outcome=outcome)

        if gang not in self._placement.admitted:
            yield regret(Mistake.REFUSAL, before.loss - after.loss, before.best)
            return
        admitted = before if gang in before.best.admitted else self.solve(before.fixed, gang)
        if gang not in admitted.best.admitted or not after.loss <= admitted.loss <= before.loss:
            raise _Undecided
        if cost := before.loss - admitted.loss:
            yield regret(Mistake.ADMISSION, cost, Placement((), ()))
        if cost := admitted.loss - after.loss:
            yield regret(Mistake.NODES, cost, admitted.best)

    def solve(self, fixed: int, *admitting: str) -> _Rest:
        """Solve for the gangs after the first ``fixed``, of which those in ``admitting`` must start."""
        others = set(self.gangs[fixed:])
        own = _part(self._placement, others)
        if not own.pending and depend_only_on_admission(self._objectives, self._cluster):
            return _Rest(fixed, 0, own)
        if not (seconds := self._allowance.take()):
            raise _Undecided
        decided = _part(self._placement, set(self.gangs[:fixed]))
        cluster = _after(self._cluster, decided)
        if validate(cluster, own):
            raise _Undecided
        yardstick = Yardstick(cluster, own, self._objectives, required=(self._required & others).union(admitting))
        best = yardstick.solve(time_limit=seconds).accepted()
        # Bound pods do not enforce their own affinity and spread, which the later gangs must keep too.
        if validate(self._cluster, _joined(decided, best.placement)):
            raise _Undecided
        return _Rest(fixed, _loss(yardstick.standing(best), self._phase), best.placement)


def _part(placement: Placement, gangs: set[str]) -> Placement:
    admitted = tuple(name for name in placement.admitted if name in gangs)
    return Placement(
        tuple(cell for cell in placement.assignments if cell.application in gangs),
        admitted,
        dict.fromkeys(sorted(gangs.difference(admitted)), left_out(proven=False)),
        flavors=tuple(each for each in placement.flavors if each.application in gangs),
    )


def _joined(first: Placement, second: Placement) -> Placement:
    return Placement(
        tuple(sorted((*first.assignments, *second.assignments))),
        tuple(sorted((*first.admitted, *second.admitted))),
        dict(sorted({**first.pending, **second.pending}.items())),
        flavors=tuple(sorted((*first.flavors, *second.flavors))),
    )


def _after(cluster: Cluster, decided: Placement) -> Cluster:
    """Return the cluster in which the admitted gangs of ``decided`` run, and its pending ones no longer wait."""
    gangs = {app.name: app for app in cluster.applications}
    gone = {*decided.admitted, *decided.pending}
    known = {status.name for status in cluster.statuses}
    # Kueue charges a reservation only to a gang that the cluster lists.
    holders = sorted({each.application for each in decided.flavors} - known)
    statuses = (GangStatus(gangs[name], GangState.RUNNING, required_pods(gangs[name])) for name in holders)
    return replace(
        with_reservations(cluster, decided.flavors, ()),
        applications=tuple(app for app in cluster.applications if app.name not in gone),
        running=(*cluster.running, *_started_pods(cluster, decided)),
        statuses=(*cluster.statuses, *statuses),
        system="" if cluster.system == "volcano" else cluster.system,  # its guarantees are in the maxima already
    )


def _started_pods(cluster: Cluster, placement: Placement) -> Iterator[RunningPod]:
    gangs = {app.name: app for app in cluster.applications}
    for cell in placement.assignments:
        yield from _pods(gangs[cell.application], cell)


def _pods(app: Application, cell: Assignment) -> Iterator[RunningPod]:
    group = next(group for group in app.task_groups if group.name == cell.task_group)
    for number in range(cell.count):
        yield RunningPod(
            f"{app.name}|{group.name}|{cell.node}|{number}",
            cell.node,
            app.queue,
            group.pod_resource,
            app.counts_as,
            group.name,
            app.priority,
            group.neighbours,
            app.namespace,
            group.constraints,
            app.user,
        )
