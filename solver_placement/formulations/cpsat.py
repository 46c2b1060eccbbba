"""The exact model over single nodes. Nodes of one class are ordered by their contents to break symmetry."""

from collections import Counter
from collections.abc import Sequence
from itertools import pairwise
from typing import Protocol

from ortools.sat.python import cp_model

from solver_placement.classes.arrange import Devices
from solver_placement.classes.devices import device_rows
from solver_placement.classes.packings import packing_of, trimmed
from solver_placement.classes.problem import Packing, Problem
from solver_placement.safe_numbers import set_hint

LinearExpr = cp_model.LinearExpr


class Formulation(Protocol):
    """The interface that ``exact.two_phases`` needs from a CP-SAT model."""

    model: cp_model.CpModel
    gangs: list[cp_model.IntVar]

    def weight(self) -> cp_model.LinearExprT:
        """Return the weight of the admitted gangs."""

    def nodes_used(self) -> cp_model.LinearExprT:
        """Return the number of nodes in use. The first call may add variables."""

    def hint(self, packing: Packing) -> None:
        """Make ``packing`` the hint."""

    def read(self, values: Sequence[int]) -> Packing:
        """Convert a solution to a packing."""


def add_gangs(model: cp_model.CpModel, problem: Problem) -> list[cp_model.IntVar]:
    """Add a count for each gang class, and the problem's limits."""
    gangs = [model.new_int_var(0, g.count, f"gangs{i}") for i, g in enumerate(problem.gangs)]
    for row in problem.limits:
        model.add(LinearExpr.weighted_sum([gangs[g] for g in row.uses], list(row.uses.values())) <= row.limit)
    return gangs


def weight_of(problem: Problem, gangs: Sequence[cp_model.IntVar]) -> cp_model.LinearExprT:
    """Return the weight of the admitted gangs."""
    return LinearExpr.weighted_sum(list(gangs), [g.weight for g in problem.gangs])


def demand_of(problem: Problem, gangs: Sequence[cp_model.IntVar]) -> list[cp_model.LinearExprT]:
    """Return the pods needed in each pod class."""
    terms: list[tuple[list[cp_model.IntVar], list[int]]] = [([], []) for _ in problem.pods]
    for gang, count in zip(problem.gangs, gangs, strict=True):
        for t, k in gang.pods:
            terms[t][0].append(count)
            terms[t][1].append(k)
    return [LinearExpr.weighted_sum(*each) for each in terms]


class NodeModel:
    """A count for each pod class and node. ``slots`` gives the class of each node, and defaults to all nodes."""

    def __init__(self, problem: Problem, slots: Sequence[int] | None = None) -> None:
        self.problem = problem
        every = [c for c, n in enumerate(problem.nodes) for _ in range(n.count)]
        self.slots = every if slots is None else sorted(slots)
        self.model = cp_model.CpModel()
        self.gangs = add_gangs(self.model, problem)
        self.pods: list[dict[int, cp_model.IntVar]] = []
        self._flags: list[cp_model.IntVar] = []
        self._rows: dict[int, list[tuple[dict[int, int], int]]] = {}
        placed: list[list[cp_model.IntVar]] = [[] for _ in problem.pods]
        for s, c in enumerate(self.slots):
            here = {
                t: self.model.new_int_var(0, fit, f"pods{s},{t}") for t, fit in enumerate(problem.nodes[c].fits) if fit
            }
            for t, count in here.items():
                placed[t].append(count)
            self._capacity(c, here)
            self._devices(c, here)
            self.pods.append(here)
        for t, need in enumerate(demand_of(problem, self.gangs)):
            # An inequality is easier to solve, and the surplus is trimmed later.
            self.model.add(LinearExpr.sum(placed[t]) >= need)
        for (a, one), (b, two) in pairwise(zip(self.slots, self.pods, strict=True)):
            if a == b:
                first = max(one, key=lambda t: problem.pods[t].request)
                self.model.add(one[first] >= two[first])

    def _capacity(self, c: int, here: dict[int, cp_model.IntVar], flag: cp_model.IntVar | None = None) -> None:
        node = self.problem.nodes[c]
        for r, free in enumerate(node.free):
            asked = {t: self.problem.pods[t].request[r] for t in here if self.problem.pods[t].request[r]}
            if sum(a * node.fits[t] for t, a in asked.items()) > free:
                used = LinearExpr.weighted_sum([here[t] for t in asked], list(asked.values()))
                self.model.add(used <= (free if flag is None else free * flag))

    def _devices(self, c: int, here: dict[int, cp_model.IntVar]) -> None:
        """Add a count for each sharing class and device, and the dual feasible rows."""
        node = self.problem.nodes[c]
        if c not in self._rows:
            self._rows[c] = list(device_rows(self.problem, node))
        for uses, most in self._rows[c]:
            row = {t: n for t, n in uses.items() if t in here}
            if sum(n * node.fits[t] for t, n in row.items()) > most:
                self.model.add(LinearExpr.weighted_sum([here[t] for t in row], list(row.values())) <= most)
        for r, devices in enumerate(node.devices):
            if devices is not None:
                pods = [(count, self.problem.pods[t].request[r], node.fits[t]) for t, count in here.items()]
                add_devices(self.model, devices, pods)

    def weight(self) -> cp_model.LinearExprT:
        """Return the weight of the admitted gangs."""
        return weight_of(self.problem, self.gangs)

    def nodes_used(self) -> cp_model.LinearExprT:
        """Return the number of nodes in use."""
        if not self._flags:
            for s, (c, here) in enumerate(zip(self.slots, self.pods, strict=True)):
                flag = self.model.new_bool_var(f"used{s}")
                for t, count in here.items():
                    self.model.add(count <= self.problem.nodes[c].fits[t] * flag)
                self._capacity(c, here, flag)
                self._flags.append(flag)
            for (a, one), (b, two) in pairwise(zip(self.slots, self._flags, strict=True)):
                if a == b:
                    self.model.add_implication(two, one)
        return LinearExpr.sum(self._flags)

    def nodes_of(self, c: int) -> cp_model.LinearExprT:
        """Return the number of nodes of class ``c`` in use."""
        self.nodes_used()
        return LinearExpr.sum([flag for slot, flag in zip(self.slots, self._flags, strict=True) if slot == c])

    def hint(self, packing: Packing) -> None:
        """Hint ``packing``, in the order that the symmetry constraints require."""
        values = dict(zip(self.gangs, packing.gangs, strict=True))
        queues = [[dict(p) for p in patterns] for patterns in packing.nodes]
        for s, (c, here) in enumerate(zip(self.slots, self.pods, strict=True)):
            first = max(here, key=lambda t: self.problem.pods[t].request)
            rest = sorted(queues[c], key=lambda p: (p.get(first, 0), sum(p.values())))
            pattern = rest.pop() if rest else {}
            queues[c] = rest
            for t, count in here.items():
                values[count] = pattern.get(t, 0)
            if self._flags:
                values[self._flags[s]] = int(bool(pattern))
        set_hint(self.model, values)

    def counts(self, values: Sequence[int]) -> tuple[list[int], list[dict[int, int]]]:
        """Return a solution's gangs by class and pods by slot, including surplus."""
        gangs = [values[v.index] for v in self.gangs]
        return gangs, [{t: values[v.index] for t, v in here.items()} for here in self.pods]

    def read(self, values: Sequence[int]) -> Packing:
        """Convert a solution to a trimmed packing. The model must cover all nodes."""
        gangs, pods = self.counts(values)
        slots: list[list[dict[int, int]]] = [[] for _ in self.problem.nodes]
        for c, here in zip(self.slots, pods, strict=True):
            slots[c].append(here)
        return trimmed(self.problem, packing_of(gangs, slots))


def add_devices(model: cp_model.CpModel, devices: Devices, pods: Sequence[tuple[cp_model.IntVar, int, int]]) -> None:
    """Require that the pods fit on ``devices``. Each entry has a pod count, the request, and the count's maximum."""
    shares: list[tuple[cp_model.LinearExprT, int, int]] = [
        *(each for each in pods if 0 < each[1] < devices.size),
        *((n, a, n) for a, n in Counter(devices.held).items()),
    ]
    whole = [count * (a // devices.size) for count, a, _ in pods if a >= devices.size]
    flags = [model.new_bool_var("") for _ in range(devices.count)]
    loads: list[list[cp_model.LinearExprT]] = [[] for _ in flags]
    for count, a, most in shares:
        each = [model.new_int_var(0, min(most, devices.size // a), "") for _ in flags]
        model.add(LinearExpr.sum(each) == count)
        for load, k in zip(loads, each, strict=True):
            load.append(k * a)
    for load, flag in zip(loads, flags, strict=True):
        model.add(LinearExpr.sum(load) <= devices.size * flag)
    for one, two in pairwise(flags):
        model.add_implication(two, one)
    model.add(LinearExpr.sum(whole) + LinearExpr.sum(flags) <= devices.count)
