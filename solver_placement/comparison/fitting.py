"""Asks the solver which pending gangs would have fitted beside the gangs that a policy has started.

The question is about a *turn*: a moment in the policy's run, with the gangs that had started by then. They must all
still start, but on any nodes (repacking.py). The answer is True, False, or None if the solver has not decided it.

A table may have thousands of pending gangs, so most answers must come without the solver. Counting (room.py) rules many
out, and an answer carries over to equal gangs and to other turns. A gang that fits beside the first 10 started gangs
also fits beside the first 7. If it does not fit beside those 10, no equal gang fits beside the first 12.
"""

# float: seconds only
import math
from collections.abc import Hashable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from reference.cluster import Application, Cluster, Placement
from reference.framework.neighbourhood import company
from solver_placement.answer import Solution
from solver_placement.classes.sizes import LARGEST_WEIGHT, ProblemTooLarge
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.room import Room
from solver_placement.comparison.turns import Turn
from solver_placement.solve import solve


class Addition(NamedTuple):
    """``placement`` starts ``gangs`` too. No placement adds gangs of a larger amount than ``bound``."""

    gangs: tuple[str, ...]
    bound: int
    placement: Placement | None = None


class Proof(NamedTuple):
    """The ``solution`` in which a gang fits at a ``turn``."""

    turn: Turn
    solution: Solution


class Fitting:
    """Remembers its answers: a gang that fits at a turn also fits at an easier one, and so do equal gangs."""

    def __init__(self, repacking: Repacking, room: Room) -> None:
        self._repacking = repacking
        self._room = room
        self._answers: dict[int, list[tuple[Turn, bool]]] = {}
        """By kind of gang, the turns at which it is known to fit or not. Gangs of one kind can replace each other."""
        self._may_fit: dict[tuple[int, Turn, bool], bool] = {}
        """A cache of ``Room.may_fit``, by kind."""
        self._kinds: dict[str, int] = {}
        self._kind_of_shape: dict[Hashable, int] = {}
        self._with_running_pods = {pod.application for pod in repacking.cluster.running}
        kueue = repacking.cluster.settings.kueue
        self._workloads = {workload.name: workload for workload in (kueue.workloads if kueue else ())}
        self.proofs: dict[str, Proof] = {}
        """By gang, the first turn at which the solver has placed it."""

    def known(self, gang: str, turns: Sequence[Turn]) -> bool | None:
        """Like ``fits``, without the solver."""
        answers = {self._known_at(gang, turn) for turn in turns}
        if True in answers:
            return True
        return None if None in answers else False

    def fits(self, gang: str, turns: Sequence[Turn], allowance: Allowance) -> bool | None:
        """Return whether the gang fits at one of these turns, or None if that is not decided."""
        known = self.known(gang, turns)
        if known is not None:
            return known
        for turn in turns:
            if self._known_at(gang, turn) is None and self.solve_at(gang, turn, allowance):
                return True
        return self.known(gang, turns)

    def solve_at(self, gang: str, turn: Turn, allowance: Allowance) -> bool:
        """Return whether the solver finds room for the gang at this turn."""
        if not self._has_room_in_sum(gang, turn):
            return False
        seconds = allowance.take()
        if not seconds:
            return False
        # Every gang weighs 1, so all fit if the best weight is their number.
        cluster, start = self._repacking.question(turn, {gang: 1}, kept_weight=1)
        best = self._solve(cluster, start, seconds)
        if best is None:
            return False
        has_room = best.objective.weight == len(cluster.applications)
        if has_room:
            self.proofs.setdefault(gang, Proof(turn, best))
        if has_room or best.bound < len(cluster.applications):
            self._remember(gang, turn, has_room)
        return has_room

    def most(self, amounts: Mapping[str, int], allowance: Allowance, *, keeps_shares: bool = True) -> Addition:
        """Return the gangs with the largest sum of ``amounts`` that fit beside all started gangs.

        With ``keeps_shares``, no queue may exceed the fair share that the policy gave it.
        """
        end = self._repacking.end
        amounts = {
            gang: amount
            for gang, amount in amounts.items()
            if amount and self._has_room_in_sum(gang, end, keeps_shares=keeps_shares)
        }
        asked = sum(amounts.values())
        seconds = allowance.take() if amounts else 0
        if not seconds:
            return Addition(gangs=(), bound=asked)
        # Amounts that are too large for weights, such as odd numbers of bytes, are rounded up. The bound stays valid.
        unit = math.gcd(*amounts.values())
        while (asked // unit + len(amounts) + 1) * (end.started + 1) > LARGEST_WEIGHT:
            unit *= 2
        weights = {gang: -(-amount // unit) for gang, amount in amounts.items()}
        kept_weight = sum(weights.values()) + 1  # nothing makes up for a started gang
        cluster, start = self._repacking.question(end, weights, kept_weight, keeps_shares=keeps_shares)
        best = self._solve(cluster, start, seconds)
        if best is None:
            return Addition(gangs=(), bound=asked)
        weight_of_started = kept_weight * (len(cluster.applications) - len(weights))
        bound = min(max(best.bound - weight_of_started, 0) * unit, asked)
        if best.objective.weight <= weight_of_started:
            return Addition(gangs=(), bound=bound)
        added = tuple(gang for gang in amounts if gang not in best.placement.pending)
        if keeps_shares:
            self._remember_added(added, best.placement)
        return Addition(gangs=added, bound=bound, placement=best.placement)

    def _remember_added(self, added: Sequence[str], placement: Placement) -> None:
        """Record that each added gang fits at the end, even beside what the other added gangs held while pending.

        A gang that fits beside a whole gang of fixed size also fits beside a part of it, in the same flavors.
        """
        repacking = self._repacking
        own = repacking.placement
        reassigned = {flavor.application for flavor in set(own.flavors).difference(placement.flavors)}
        whole = frozenset(gang for gang in added if gang not in reassigned and _is_rigid(repacking.gangs[gang]))
        for gang in added:
            others = whole - {gang}
            held = frozenset(assignment for assignment in own.partial if assignment.application in others)
            self._remember(gang, replace(repacking.end, held_pods=held, quota_holders=others), has_room=True)

    def _solve(self, cluster: Cluster, start: Placement | None, seconds: float) -> Solution | None:
        starts = [start] if start else []
        try:
            return solve(cluster, time_limit=seconds, starts=starts, fewest_nodes=False).accepted()
        except ProblemTooLarge:
            return None

    def _remember(self, gang: str, turn: Turn, has_room: bool) -> None:
        self._answers.setdefault(self._kind(gang), []).append((turn, has_room))

    def _known_at(self, gang: str, turn: Turn) -> bool | None:
        if not self._has_room_in_sum(gang, turn):
            return False
        # With affinity or spread, more pods can make room.
        is_monotonic = not any(company(group.neighbours) for group in self._repacking.gangs[gang].task_groups)
        for other, has_room in self._answers.get(self._kind(gang), ()):
            easier, harder = (turn, other) if has_room else (other, turn)
            if turn == other or (is_monotonic and easier.is_as_easy_as(harder)):
                return has_room
        return None

    def _has_room_in_sum(self, gang: str, turn: Turn, *, keeps_shares: bool = True) -> bool:
        """A long table has thousands of equal gangs, most of which have their turn when nothing starts any more."""
        key = self._kind(gang), turn, keeps_shares
        if key not in self._may_fit:
            self._may_fit[key] = self._room.may_fit(gang, turn, keeps_shares=keeps_shares)
        return self._may_fit[key]

    def _kind(self, gang: str) -> int:
        """Return the number of the gang's shape, which is much faster to look up than the shape."""
        if gang not in self._kinds:
            self._kinds[gang] = self._kind_of_shape.setdefault(self._shape(gang), len(self._kind_of_shape))
        return self._kinds[gang]

    def _shape(self, gang: str) -> Hashable:
        """Return a value that is equal for gangs that can replace each other."""
        workload = self._workloads.get(gang)
        if gang in self._with_running_pods or (workload and (workload.admission or workload.is_evicted)):
            return gang
        app = replace(self._repacking.gangs[gang], name="", submitted=0, created=0, weight=1, priority=0)
        return app, workload and workload.pod_sets


def _is_rigid(gang: Application) -> bool:
    return not gang.composites and all(group.min_member == group.max_pods for group in gang.task_groups)
