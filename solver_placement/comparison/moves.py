"""Finds the fewest running pods that must move, so that stranded gangs fit beside those that a policy starts."""

# float: seconds only
import itertools
import math
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from typing import Final, NamedTuple

from reference.cluster import Application, Cluster, Move, Placement, Resources, RunningPod, TaskGroup
from reference.cluster.fewer_features import SOLVER, reduce_with_caveats
from reference.cluster.harm import Harm, harm_by_pod
from reference.cluster.status import required_pods
from reference.validate import validate
from solver_placement.answer import Solution
from solver_placement.classes.movers import HARM
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.idle_room import IdleRoom, joint_groups, least_pods, places, required_groups
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.scarce_resource import amount_of, needed_by, scarce_resource
from solver_placement.comparison.turns import Turn, order_of_submission
from solver_placement.disruption import fixed_pods
from solver_placement.solve import solve
from solver_placement.supported import supported_features

_MAX_PODS: Final = 100
"""The solver's model grows with the pods that may move. Of a cluster with more, it gets the most promising nodes."""
_MAX_GANGS: Final = 8
"""The gangs that are asked about together. Each outweighs all later ones, so the weights double."""
_MAX_WAITING_PODS: Final = 32
"""In a large cluster, a further gang is asked about only while they need no more pods than this in all."""


@dataclass(frozen=True, slots=True)
class MovePlan:
    """After ``moves``, there is room for ``gangs``, which need ``value`` of the resource.

    No fewer pods than ``fewest`` would do. Without gangs, ``is_exhausted`` says whether the search was complete.
    The policy starts the ``relocated`` gangs, but the plan gives them other nodes.
    The search does not move the ``fixed`` pods, the largest first. ``fewest`` holds even if those can move.
    """

    gangs: tuple[str, ...] = ()
    value: int = 0
    moves: tuple[Move, ...] = ()
    fewest: int = 0
    is_exhausted: bool = False
    placement: Placement | None = field(default=None, repr=False)
    relocated: tuple[str, ...] = ()
    fixed: tuple[str, ...] = ()
    why_fixed: tuple[str, ...] = ()
    """A clause for each of ``fixed``."""

    @property
    def is_impossible(self) -> bool:
        """Whether no moves can help."""
        return self.is_exhausted and not self.fixed


def plan_moves(
    repacking: Repacking,
    idle: IdleRoom,
    turn: Turn,
    gangs: Sequence[str],
    resource: str,
    allowance: Allowance,
    *,
    harm_first: bool = False,
    kept_jobs: Collection[str] = (),
) -> MovePlan:
    """Make room at ``turn`` for as many of ``gangs`` as possible, the earlier ones first.

    With ``harm_first``, the plan does the least harm, and only then has the fewest moves. ``kept_jobs`` stay.
    """
    search = _MoveSearch(repacking, idle, turn, resource, allowance, harm_first=harm_first, kept_jobs=kept_jobs)
    if sum(map(len, search.movable.values())) <= _MAX_PODS:
        plan = search.on_all_nodes(gangs)
    else:
        pods = itertools.accumulate(required_pods(repacking.gangs[gang]) for gang in gangs[:_MAX_GANGS])
        count = sum(total <= _MAX_WAITING_PODS for total in pods)
        plan = search.on_some_nodes(gangs[: max(count, 1)])
    moved = {move.pod for move in plan.moves}  # a rule of a gang that was not asked about fixes no pod
    fixed = [pod for pod in search.fixed if pod.name not in moved]
    fixed.sort(key=lambda pod: (-amount_of(resource, pod.resources), pod.name))
    return replace(plan, fixed=tuple(pod.name for pod in fixed), why_fixed=tuple(search.fixed[pod] for pod in fixed))


def least_harmful_moves(cluster: Cluster, gangs: Sequence[str], allowance: Allowance) -> MovePlan:
    """Make room in a cluster whose scheduler has placed all that it can."""
    cluster, _ = reduce_with_caveats(cluster, supported_features(), SOLVER)
    nothing = Placement((), (), {gang.name: "it waits" for gang in cluster.applications})
    repacking = Repacking(Baseline(cluster, nothing, ("admission",)), order_of_submission(cluster))
    resource = scarce_resource(replace(cluster, applications=(repacking.gangs[gangs[0]],)), nothing)
    return plan_moves(repacking, IdleRoom(repacking), repacking.end, gangs, resource, allowance, harm_first=True)


class _Opening(NamedTuple):
    """Each place that ``node`` gains for a pod takes at least ``cost`` moves, and it can gain ``places``."""

    cost: Fraction
    places: int
    node: str
    harm: Harm = Harm.NONE
    """The worst of the pods that may leave for that."""


class _MoveSearch:
    def __init__(
        self,
        repacking: Repacking,
        idle: IdleRoom,
        turn: Turn,
        resource: str,
        allowance: Allowance,
        *,
        harm_first: bool,
        kept_jobs: Collection[str],
    ) -> None:
        self._repacking = repacking
        self._idle = idle
        self._turn = turn
        self._resource = resource
        self._allowance = allowance
        self._harm_first = harm_first
        self._harms = harm_by_pod(repacking.cluster)
        self.fixed = fixed_pods(repacking.cluster)
        self._kept = {pod.name for pod in repacking.cluster.running if pod.application in kept_jobs}
        names = {pod.name for pod in self.fixed} | self._kept
        self.movable = {node: [pod for pod in pods if pod.name not in names] for node, pods in idle.placed.items()}

    def on_all_nodes(self, gangs: Sequence[str]) -> MovePlan:
        """The pods of any node may move, and the gangs that the policy starts may take other nodes."""
        asked = gangs[:_MAX_GANGS]
        cluster, start = self._question(asked)
        if (best := self._solve(cluster, start)) is None:
            return MovePlan()
        admission, *_, moves = best.phases
        kept = 2 ** len(asked) * (len(cluster.applications) - len(asked))
        if admission.value <= kept or not best.placement.moves:
            return MovePlan(is_exhausted=admission.bound <= kept and len(asked) == len(gangs))
        placement = _with_policys_nodes(cluster, best.placement, start) if start else best.placement
        is_proved = admission.proven and not (self.fixed or self._harm_first)
        return self._plan(placement, asked, moves.bound if is_proved else self._counted_bound(placement, asked))

    def on_some_nodes(self, asked: Sequence[str]) -> MovePlan:
        """Only the pods on a few nodes may move, and the policy's new pods stay where it puts them."""
        from solver_placement.explain import settled

        if self._allowance.is_late:  # on a large cluster, the question alone takes seconds
            return MovePlan()
        cluster, start = self._question(asked)
        if start is None:
            return MovePlan()
        waiting = tuple(gang for gang in cluster.applications if gang.name in asked)
        nodes = self._promising_nodes(waiting)
        movable = {pod.name for node in nodes for pod in self.movable.get(node, ())}
        cluster = settled(cluster, start, asked[0])
        cluster = replace(
            cluster,
            applications=waiting,
            nodes=tuple(node if node.name in nodes else replace(node, schedulable=False) for node in cluster.nodes),
            running=tuple(pod if pod.name in movable else replace(pod, is_pinned=True) for pod in cluster.running),
            foreign=tuple(pod if pod.name in movable else replace(pod, is_pinned=True) for pod in cluster.foreign),
        )
        best = self._solve(cluster, None)
        if best is None or not (best.placement.admitted and best.placement.moves):
            return MovePlan()
        whole = Placement(
            tuple(sorted((*start.assignments, *best.placement.assignments))),
            (*start.admitted, *best.placement.admitted),
            moves=best.placement.moves,
            flavors=(*start.flavors, *best.placement.flavors),
        )
        return self._plan(whole, asked, self._counted_bound(whole, asked))

    def _counted_bound(self, answer: Placement, asked: Sequence[str]) -> int:
        """Return a lower bound on the moves for the gangs that ``answer`` adds, whichever pods may move."""
        added = (self._repacking.gangs[gang] for gang in asked if gang in answer.admitted)
        groups = joint_groups((group, group.min_member) for gang in added for group in required_groups(gang))
        return max([1, *map(self._fewest_moves, groups)])

    def _question(self, asked: Sequence[str]) -> tuple[Cluster, Placement | None]:
        """The other pending gangs keep their pods, and all keep the quota that Kueue has given them."""
        weights = {gang: 2**rank for rank, gang in enumerate(reversed(asked))}
        own = self._repacking.placement
        turn = self._turn
        if turn == self._repacking.end:
            held = frozenset(cell for cell in own.partial if cell.application not in weights)
            holders = frozenset(flavor.application for flavor in own.flavors if flavor.application in own.pending)
            turn = replace(turn, held_pods=held, quota_holders=holders)
        cluster, start = self._repacking.question(turn, weights, kept_weight=2 ** len(asked))
        running = (replace(pod, is_pinned=True) if pod.name in self._kept else pod for pod in cluster.running)
        return replace(cluster, running=tuple(running)), start

    def _solve(self, cluster: Cluster, start: Placement | None) -> Solution | None:
        if not (seconds := self._allowance.take()):
            return None
        starts = [start] if start else []
        objectives = ("admission", HARM, "moves") if self._harm_first else ("admission", "moves")
        try:
            return solve(cluster, time_limit=seconds, starts=starts, objectives=objectives).accepted()
        except ProblemTooLarge:
            return None

    def _plan(self, answer: Placement, asked: Sequence[str], fewest: int) -> MovePlan:
        gangs = tuple(gang for gang in asked if gang in answer.admitted)
        value = sum(needed_by(self._repacking.gangs[gang], self._resource) for gang in gangs)
        placement = self._repacking.as_whole(answer, self._turn, gangs)
        elsewhere = _pods_by_node(placement) - _pods_by_node(self._repacking.placement)
        relocated = {gang for gang, _, _ in elsewhere}.difference(gangs)
        return MovePlan(gangs, value, answer.moves, fewest, placement=placement, relocated=tuple(sorted(relocated)))

    def _promising_nodes(self, gangs: Sequence[Application]) -> set[str]:
        """Return the nodes that are cheapest to open for the gangs, and those with the most room for what moves."""
        free = self._idle.free(self._turn.started)
        chosen = set[str]()
        groups = joint_groups(pods for gang in gangs for pods in least_pods(gang))
        for group in groups:
            room = {node.name: places(group, node, free[node.name]) for node in self._idle.nodes(group.constraints)}
            openings = [_Opening(Fraction(0), count, node) for node, count in room.items() if count]
            lacking = 2 * group.min_member  # twice as many places, so that the solver has a choice
            gained = Counter[str]()
            for opening in openings:
                if lacking > 0:
                    chosen.add(opening.node)
                    lacking -= opening.places
            for opening in self._openings_by_harm(group, free):
                if gained.total() >= lacking:
                    break
                gained[opening.node] = max(gained[opening.node], opening.places)
            chosen.update(gained)
        usable = {node.name for group in groups for node in self._idle.nodes(group.constraints)}
        idle = {node: amount_of(self._resource, free[node]) for node in sorted(usable - chosen)}
        pods = sum(len(self.movable.get(node, ())) for node in chosen)
        lacking = 2 * sum(needed_by(gang, self._resource) for gang in gangs)
        for node in sorted(filter(idle.get, idle), key=lambda node: -idle[node]):
            if pods >= _MAX_PODS and lacking <= 0:
                break
            chosen.add(node)
            pods += len(self.movable.get(node, ())) or 1
            lacking -= idle[node]
        return chosen

    def _openings_by_harm(self, group: TaskGroup, free: Mapping[str, Resources]) -> list[_Opening]:
        """Return the openings, the best first. A node has one for each harm that its pods have."""
        found = []
        for harm in Harm:
            leaving = {
                node: [pod for pod in pods if self._harms[pod.name] <= harm]
                for node, pods in self.movable.items()
                if any(self._harms[pod.name] is harm for pod in pods)
            }
            found += [opening._replace(harm=harm) for opening in self._openings(group, free, leaving)]
        return found if self._harm_first else sorted(found, key=lambda opening: opening.cost)

    def _fewest_moves(self, group: TaskGroup) -> int:
        """Return a lower bound, for which the moved pods need no other node."""
        free = self._idle.free(0)
        lacking = group.min_member
        lacking -= sum(places(group, node, free[node.name]) for node in self._idle.nodes(group.constraints))
        moves = Fraction(0)
        for opening in self._openings(group, free, self._idle.placed):
            moves += opening.cost * min(opening.places, max(lacking, 0))
            lacking -= opening.places
        return math.ceil(moves)

    def _openings(
        self, group: TaskGroup, free: Mapping[str, Resources], leaving: Mapping[str, Sequence[RunningPod]]
    ) -> list[_Opening]:
        """Return the nodes that can gain places, the cheapest first. Of equal ones, the emptiest comes first."""
        found = []
        for node in self._idle.nodes(group.constraints):
            if node.name not in leaving:
                continue
            now = places(group, node, free[node.name])
            freed = _most_freed(leaving[node.name])
            gains = [places(group, node, free[node.name] + amounts) - now for amounts in freed]
            if any(gains):
                cost = min(Fraction(moves, gain) for moves, gain in enumerate(gains, 1) if gain)
                found.append(_Opening(cost, gains[-1], node.name))
        return sorted(found, key=lambda opening: (opening.cost, -amount_of(self._resource, free[opening.node])))


def _with_policys_nodes(cluster: Cluster, answer: Placement, start: Placement) -> Placement:
    """Put the gangs of ``start`` back where the policy has them, if the moves still make room then."""
    added = set(answer.admitted).difference(start.admitted)
    cells = (cell for cell in answer.assignments if cell.application in added)
    kept = replace(
        answer,
        assignments=tuple(sorted((*start.assignments, *cells))),
        flavors=(*start.flavors, *(flavor for flavor in answer.flavors if flavor.application in added)),
    )
    return answer if validate(cluster, kept) else kept


def _pods_by_node(placement: Placement) -> Counter[tuple[str, str, str]]:
    pods = Counter[tuple[str, str, str]]()
    for cell in placement.assignments:
        pods[cell.application, cell.task_group, cell.node] += cell.count
    return pods


def _most_freed(pods: Sequence[RunningPod]) -> Iterator[Resources]:
    """Yield the most of each resource that one of the pods holds, then two of them, and so on."""
    names = {name for pod in pods for name in pod.resources}
    sizes = {name: sorted((pod.resources.amount(name) for pod in pods), reverse=True) for name in names}
    for count in range(1, len(pods) + 1):
        yield Resources({name: sum(amounts[:count]) for name, amounts in sizes.items()})
