"""Finds the gangs that wait only because of where the running pods are. We call the idle resources *stranded* then.

For example, two nodes of 8 GPUs each run one pod of 4. So 8 GPUs are idle, but a pod of 8 fits on neither node. Moving
one running pod would let it start.

losses.py takes the running pods as given. In a snapshot, however, most decisions of the scheduler are already bound, so
this is the usual loss. A gang counts if its queue has quota, the idle resources *add up* to what it needs, and it would
fit on the emptied nodes. That is judged at the end of the policy's run, or else at the gang's *turn*, the moment at
which the policy tried it. idle_room.py does the counting, and moves.py asks the solver what would have to move.
"""

# float: seconds only
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from reference.cluster import Application, Cluster, ReasonCode
from reference.cluster.distinct_nodes import needs_distinct_nodes
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.held_back import LIMITS, NO_ROOM, cause_of
from solver_placement.comparison.idle_room import Deficit, IdleRoom, Shortage
from solver_placement.comparison.losses import Losses, LossSearch
from solver_placement.comparison.moves import MovePlan, plan_moves
from solver_placement.comparison.requeues import stopping_less
from solver_placement.comparison.scarce_resource import needed_by, scarce_resource
from solver_placement.comparison.turns import Turn
from solver_placement.solve import solve

_LEAST_CALLS: Final = 2
"""However large the input, each of the two questions to the solver is asked for this many gangs."""


@dataclass(frozen=True, slots=True)
class Stranding:
    """Each of ``gangs``, in the policy's order, needs less than is idle on its nodes, and still finds no room.

    ``idle`` is the amount of ``resource`` on those nodes, and ``needed`` what the first gang needs of it.
    """

    resource: str
    idle: int
    gangs: tuple[str, ...]
    needed: int
    shortage: Shortage | None
    """Why the first gang finds no room, if counting shows that."""
    plan: MovePlan
    """The running pods to move so that the gangs start."""
    later_gangs: tuple[str, ...] = ()
    """The gangs that the policy starts after the turn of the first, if they leave too little. They do not count."""
    requeues: MovePlan | None = None
    """Under Slurm, a plan for the same gangs that avoids large jobs, and so may have more moves."""


class StrandingSearch:
    """Looks at the gangs that ``losses`` do not explain. ``hopeless`` says why some do not fit even alone."""

    def __init__(
        self, search: LossSearch, losses: Losses, hopeless: Mapping[str, str], *, moves_whole_jobs: bool = False
    ) -> None:
        self._moves_whole_jobs = moves_whole_jobs
        self._repacking = search.repacking
        self._room = search.room
        self._rules = search.rules
        self._losses = losses
        self._hopeless = hopeless
        self._idle = IdleRoom(search.repacking)
        self._fits_without_pods: dict[Hashable, bool] = {}
        self.is_cut_short = False
        """Whether ``stranding`` has returned None for lack of time."""

    def stranding(self, allowance: Allowance) -> Stranding | None:
        """Return None if no gang is known to wait because of where the running pods are."""
        repacking = self._repacking
        allowance = replace(allowance, calls=max(allowance.calls, _LEAST_CALLS))
        turns = dict(self._turns(replace(allowance)))
        if not turns:
            return None
        # The resource that the other answers are about comes first.
        resource = self._losses.packing.resource
        gangs = [gang for gang in turns if needed_by(repacking.gangs[gang], resource)]
        if not gangs:
            gangs = list(turns)
            waiting = replace(repacking.cluster, applications=tuple(repacking.gangs[gang] for gang in gangs))
            resource = scarce_resource(waiting, repacking.placement)
        turn = turns[gangs[0]]
        gangs = [gang for gang in gangs if self._adds_up(gang, turn)]
        plan = plan_moves(repacking, self._idle, turn, gangs, resource, allowance)
        # If a gang fits alone, only a plan shows that the running pods are in its way, and not the new ones.
        gangs = [gang for gang in gangs if gang in plan.gangs or self._lacks_room_alone(gang)]
        if not gangs:
            self.is_cut_short = allowance.is_late and not plan.is_exhausted
            return None
        first = repacking.gangs[gangs[0]]
        return Stranding(
            resource=resource,
            idle=self._idle.amount([repacking.gangs[gang] for gang in gangs], resource, turn.started),
            gangs=tuple(gangs),
            needed=needed_by(first, resource),
            shortage=self._idle.shortage(first, resource, turn.started),
            plan=plan,
            later_gangs=tuple(repacking.started[turn.started :]),
            requeues=self._requeues(plan, turn, resource, allowance.deadline) if self._moves_whole_jobs else None,
        )

    def deficit(self, gang: str) -> Deficit | None:
        """Return what the nodes lack for a pending gang, if the policy blames them and counting shows it."""
        repacking = self._repacking
        if gang not in repacking.pending or cause_of(self._rules.reason(gang)) not in NO_ROOM:
            return None
        if any(assignment.application != gang for assignment in repacking.placement.partial):
            return None  # what other pending gangs hold would count as idle
        return self._idle.deficit(repacking.gangs[gang], self._losses.packing.resource)

    def _requeues(self, first: MovePlan, turn: Turn, resource: str, deadline: float) -> MovePlan:
        """Slurm moves a pod by requeueing its whole job, so look for a plan that stops less than ``first``."""
        plan = partial(plan_moves, self._repacking, self._idle, turn, first.gangs, resource)
        cluster = self._repacking.cluster
        return stopping_less(first, cluster, resource, lambda jobs: plan(Allowance(deadline), kept_jobs=jobs))

    def _turns(self, allowance: Allowance) -> Iterator[tuple[str, Turn]]:
        """Yield each gang that lacks only nodes, with the last moment at which enough is idle for it."""
        repacking = self._repacking
        losses = self._losses
        explained = {*losses.passed_over, *losses.undecided, *(held.gang for held in losses.held_back)}
        if not self._idle.placed:
            return
        for gang in repacking.pending:
            if gang in explained or self._rules.holds_back(gang) or cause_of(self._hopeless.get(gang, "")) in LIMITS:
                continue
            turn: Turn | None = repacking.end
            if not self._adds_up(gang, repacking.end):
                turn = self._own_turn(gang, self._rules.turns(gang))
            if turn and self._fits_on_emptied_nodes(repacking.gangs[gang], allowance):
                yield gang, turn

    def _own_turn(self, gang: str, turns: Sequence[Turn]) -> Turn | None:
        """Return the gang's first turn if enough was idle then. Later gangs may have taken what it could not use."""
        turn = Turn(started=turns[0].started, grown=turns[0].grown)
        is_stranded = not turns[0].victims and self._adds_up(gang, turn) and self._lacks_room_alone(gang)
        return turn if is_stranded else None

    def _adds_up(self, gang: str, turn: Turn) -> bool:
        """Return whether the gang has quota at a turn, and the nodes together have enough idle for it."""
        has_quota = not self._room.why_no_quota(gang, turn)
        return has_quota and self._idle.adds_up(self._repacking.gangs[gang], turn.started)

    def _lacks_room_alone(self, gang: str) -> bool:
        """Return whether the gang is known to find no nodes, even if the policy starts no other."""
        cause = cause_of(self._rules.reason(gang))
        if cause is ReasonCode.USER_LIMIT or (cause not in NO_ROOM and self._repacking.cluster.settings.kueue):
            return False  # counting knows neither the limits of users nor Kueue's quota
        is_first = not self._losses.is_order_assumed and Turn(started=0) in self._rules.turns(gang)
        return is_first or gang in self._hopeless or not self._idle.has_places(self._repacking.gangs[gang], 0)

    def _fits_on_emptied_nodes(self, gang: Application, allowance: Allowance) -> bool:
        """Return whether the gang is known to fit once the running pods have gone, except its own."""
        own = self._idle.own_pods(gang)
        shape = gang.queue, gang.task_groups, gang.topology, gang.composites, gang.min_members, own
        if shape not in self._fits_without_pods:
            if _is_plain(gang):
                fits = self._idle.has_places_when_emptied(gang)
            else:
                emptied = self._idle.emptied
                alone = replace(emptied, applications=(replace(gang, weight=1),), running=(*emptied.running, *own))
                fits = _solver_places(alone, allowance)
            self._fits_without_pods[shape] = fits
        return self._fits_without_pods[shape]


def _is_plain(gang: Application) -> bool:
    """Return whether counting decides if the gang fits: its pods are equal, and at most need distinct nodes."""
    group, *others = gang.task_groups
    has_rules = group.neighbours.has_required_rules and not needs_distinct_nodes(group.neighbours)
    return not (others or gang.all_topology or gang.min_members or has_rules)


def _solver_places(cluster: Cluster, allowance: Allowance) -> bool:
    seconds = allowance.take()
    if not seconds:
        return False
    try:
        return bool(solve(cluster, time_limit=seconds, fewest_nodes=False).accepted().placement.admitted)
    except ProblemTooLarge:
        return False
