"""A CP-SAT model of the stuck states, with free choice of nodes. If it is infeasible, no run gets stuck."""

# float: seconds only
from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from typing import Final

from ortools.sat.python import cp_model

from gangproof.analysis.verification.bounds import Claim, Room, Shape, slots_in
from gangproof.analysis.verification.quotas import Quota
from reference.cluster import Resources, total

MAX_CELLS: Final = 20_000
"""The number of pairs of task group and node above which the model is not built."""
_MAX_AMOUNT: Final = 2**60


def stuck_state(
    room: Room, claims: Sequence[Claim], among: Collection[str], holders: int, seconds: float
) -> dict[str, list[int]] | None:
    """Look for a stuck state in which at least ``holders`` gangs of ``among`` hold a part.

    Return None if there is none. Otherwise return the pods held for each ask, or no gangs if the solver gave up.
    """
    cells = sum(len(room.eligible(shape.constraints)) for claim in claims for shape, _ in claim.asks)
    if room.inventory.coming:  # the model has no services that start and stay
        return {}
    if cells > MAX_CELLS or max(total(claim.size for claim in claims).values()) > _MAX_AMOUNT:
        return {}
    states = _StuckStates(room, claims)
    states.model.add(sum(states.holds[name] for name in among) >= holders)
    solver = cp_model.CpSolver()
    solver.parameters.max_time_in_seconds = seconds / 2  # the rest is for the exhaustive search
    solver.parameters.num_workers = 1
    solver.parameters.presolve_inclusion_work_limit = 0  # unsound with large amounts in OR-Tools 9.15
    status = solver.solve(states.model)
    if status == cp_model.INFEASIBLE:
        return None
    if status not in (cp_model.OPTIMAL, cp_model.FEASIBLE):
        return {}
    return {name: [solver.value(count) for count in counts] for name, counts in states.counts.items()}


class _StuckStates:
    """Each gang holds nothing, or holds a part and has no room for any pod that it lacks."""

    def __init__(self, room: Room, claims: Sequence[Claim]) -> None:
        self._room, self.model = room, cp_model.CpModel()
        self.holds = {claim.name: self.model.new_bool_var("") for claim in claims}
        self.counts: dict[str, list[cp_model.IntVar]] = {}
        self._terms: defaultdict[str | Quota, list[tuple[Resources, cp_model.IntVar]]] = defaultdict(list)
        self._bound: defaultdict[str | Quota, list[Resources]] = defaultdict(list)
        self._load = functools.cache(self._new_load)
        self._no_node = functools.cache(self._new_no_node)
        for claim in claims:
            self._add_pods(claim)
        for claim in claims:
            self._add_blocking(claim)
        for quota in dict.fromkeys(quota for claim in claims for quota in claim.quotas):
            if quota.applications is not None and quota not in room.overrun:
                self.model.add(sum(self.holds[c.name] for c in claims if quota in c.quotas) <= quota.applications)

    def _nodes(self, shape: Shape) -> dict[str, int]:
        nodes = sorted(self._room.eligible(shape.constraints))
        return {node: slots for node in nodes if (slots := slots_in(self._room.free[node], shape.request))}

    def _add_pods(self, claim: Claim) -> None:
        model, holds = self.model, self.holds[claim.name]
        counts = self.counts[claim.name] = [model.new_int_var(0, size, "") for _, size in claim.asks]
        for (shape, size), count in zip(claim.asks, counts, strict=True):
            cells = {node: model.new_int_var(0, min(slots, size), "") for node, slots in self._nodes(shape).items()}
            model.add(count == sum(cells.values()))
            for node, cell in cells.items():
                self._terms[node].append((shape.request, cell))
            for quota in claim.quotas:
                self._terms[quota].append((shape.request, count))
        for pod in claim.bound:
            places: list[str | Quota] = [pod.node, *claim.quotas]
            for place in places:
                self._terms[place].append((pod.resources, holds))
                self._bound[place].append(pod.resources)
        model.add(sum(counts) <= (sum(size for _, size in claim.asks) - 1) * holds)
        if not claim.bound:
            model.add(sum(counts) >= holds)

    def _add_blocking(self, claim: Claim) -> None:
        for (shape, size), count in zip(claim.asks, self.counts[claim.name], strict=True):
            complete = self.model.new_bool_var("")
            self.model.add(count == size).only_enforce_if(complete)
            quotas = [
                short for each in claim.quotas for short in self._shortages(each, self._room.left_of(each), shape)
            ]
            self.model.add_bool_or([~self.holds[claim.name], complete, self._no_node(shape), *quotas])

    def _new_no_node(self, shape: Shape) -> cp_model.IntVar:
        blocked = self.model.new_bool_var("")
        for node in self._nodes(shape):
            shortages = self._shortages(node, self._room.free[node], shape)
            if shape.neighbours is None:  # a rule between pods may close any node
                self.model.add_bool_or([~blocked, *shortages])
        return blocked

    def _shortages(self, place: str | Quota, limits: Mapping[str, int], shape: Shape) -> list[cp_model.IntVar]:
        found = []
        for name, amount in shape.request.items():
            if amount > 0 and limits.get(name, 2 * _MAX_AMOUNT) < 2 * _MAX_AMOUNT:
                found.append(self.model.new_bool_var(""))
                self.model.add(self._load(place, name, limits[name]) > limits[name] - amount).only_enforce_if(found[-1])
        return found

    def _new_load(self, place: str | Quota, name: str, limit: int) -> cp_model.LinearExpr:
        terms = self._terms[place]
        load = cp_model.LinearExpr.weighted_sum([count for _, count in terms], [size.amount(name) for size, _ in terms])
        # The snapshot may be overcommitted already.
        self.model.add(load <= max(limit, total(self._bound[place]).amount(name)))
        return load
