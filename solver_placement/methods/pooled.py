"""A fast relaxation that pools the resources of all nodes in a small linear program.

Devices stay separate, in the arc-flow model of bin packing (Valério de Carvalho 1999). Only the prices come from the
program. Node values are recomputed here, so the bound is valid whatever the linear solver returns.
"""

# float: prices; ``prices.bound_at`` rounds them to the safe side
import numpy as np

from solver_placement.classes.problem import Problem
from solver_placement.effort import Effort
from solver_placement.methods.arrays import Arrays, Floats
from solver_placement.methods.linear import Entries, Program
from solver_placement.methods.prices import Prices, bound_at

MAX_ARCS = 30_000
"""Above this many arcs, devices count only by their sum."""

ROUNDING = 1 + 1e-9
"""Covers floating-point error in a node's value."""


class _Devices:
    """The devices of resource ``r``. Their rows begin at ``first``: one for each share, then one for each level."""

    def __init__(self, arrays: Arrays, r: int, size: int, first: int) -> None:
        each, asked = [node.devices[r] for node in arrays.problem.nodes], arrays.requests[:, r]
        self.size, self.first = size, first
        self.shares = np.unique([size, *asked[asked > 0].clip(0, size), *(s for d in each if d for s in d.held)])
        self.asked = (asked.clip(0, size)[:, None] == self.shares) * (asked // size).clip(1)[:, None]
        self.held = np.array([[d.held.count(s) if d else 0 for s in self.shares.tolist()] for d in each])
        self.count = np.array([d.count if d else 0 for d in each])
        self.end = first + len(self.shares) + size + 1

    def add_arcs(self, program: Program) -> None:
        """Add an arc for each share and fill level of a device."""
        share, level = (self.shares[:, None] + np.arange(self.size) <= self.size).nonzero()
        arcs, ones, start = np.arange(len(share)), np.ones(len(share)), self.first + len(self.shares) + level
        entries = (self.first + share, arcs, -ones), (start, arcs, ones), (start + self.shares[share], arcs, -ones)
        program.add(0 * ones, np.inf * ones, *entries)

    def priced(self, dual: Floats) -> tuple[Floats, Floats]:
        """Return the device cost of each pod class, and the maximum device value of each node class."""
        prices, best = dual[self.first : self.first + len(self.shares)], np.zeros(self.size + 1)
        for level in range(1, self.size + 1):
            fit = self.shares <= level
            best[level] = (best[level - self.shares[fit]] + prices[fit]).max(initial=0)
        return self.asked @ prices, self.count * best[-1] * ROUNDING - self.held @ prices


def _devices(arrays: Arrays, first: int) -> list[_Devices]:
    """Return the devices of each resource that all nodes allocate by device."""
    found: list[_Devices] = []
    for r in range(arrays.free.shape[1]):
        each = [node.devices[r] for node in arrays.problem.nodes if node.free[r]]
        if each and each[0] and all(each):
            devices = _Devices(arrays, r, each[0].size, found[-1].end if found else first)
            if devices.size * len(devices.shares) <= MAX_ARCS:
                found.append(devices)
    return found


def pooled(arrays: Arrays, at_least: int | None, effort: Effort) -> Prices:
    """Return proven prices for the phase given by ``at_least``. They are all 0 if the time runs out."""
    free = np.minimum(arrays.free, arrays.fits.astype(np.float64) @ arrays.requests)
    units = free.max(axis=0).clip(1)
    free, requests, uses = free / units, arrays.requests / units, arrays.uses
    width, weights = len(units), arrays.weights / arrays.weight_unit
    # rows: resources, the weight demanded, limits, devices
    limits = np.r_[np.zeros(width), -(at_least or 0) / arrays.weight_unit, arrays.limits / arrays.limit_units]
    devices, queues = _devices(arrays, len(limits)), slice(width + 1, len(limits))
    limits = np.r_[limits, np.zeros(sum(each.end - each.first for each in devices))]
    gangs = {r: arrays.needs.priced(asked) for r, asked in enumerate(requests.T)} | {width: -weights}
    nodes = dict(enumerate(-free.T))
    # An interior point spreads the price over all scarce resources; a vertex would put it on one of them.
    program = Program(limits, solver="ipx", run_crossover="off")
    for each in devices:
        gangs |= {row: arrays.needs.priced(asked) for row, asked in enumerate(each.asked.T, each.first)}
        nodes |= dict(enumerate([*each.held.T, -each.count], each.first))
        each.add_arcs(program)
    in_queues = (queues.start + uses.row, uses.column, uses.value / arrays.limit_units[uses.row])
    program.add(weights * (at_least is None), arrays.gangs, _entries(gangs), in_queues)
    program.add(np.full(len(free), -float(at_least is not None)), arrays.nodes, _entries(nodes))
    dual = program.dual() if program.solve(effort) else np.zeros(len(limits))
    if at_least is None:
        dual *= arrays.weight_unit
    pods, worths = requests @ dual[:width], free @ dual[:width] * ROUNDING
    for paid, earned in (each.priced(dual) for each in devices):
        pods, worths = pods + paid, worths + earned
    weight = 1.0 if at_least is None else dual[width] / arrays.weight_unit
    return Prices(pods, dual[queues] / arrays.limit_units, weight, worths)


def pooled_bounds(problem: Problem, weight: int, effort: Effort) -> tuple[int, int]:
    """Return an upper bound on the weight, and a lower bound on the nodes needed for ``weight``."""
    arrays = Arrays(problem)
    most, fewest = (bound_at(problem, pooled(arrays, each, effort), each) for each in (None, weight))
    return min(most, problem.everything), max(-fewest, 0)


def _entries(rows: dict[int, Floats]) -> Entries:
    dense = np.array(list(rows.values()))
    row, column = dense.nonzero()
    return np.array(list(rows))[row], column, dense[row, column]
