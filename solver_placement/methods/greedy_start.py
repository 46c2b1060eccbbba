"""First-fit placement in several gang orders. The best result is the starting point of the other methods."""

# float: shares order the gangs; what fits is decided on integers
from collections.abc import Callable, Sequence

import numpy as np
import numpy.typing as npt

from solver_placement.classes.devices import DeviceState
from solver_placement.classes.packings import better, packing_of
from solver_placement.classes.problem import Packing, Pattern, Problem

Amounts = npt.NDArray[np.int64]

CHUNK = 256
"""Nodes scanned in one vector operation."""


class Bins:
    """The free capacity and the pods of every node. A slot is the index of one node."""

    def __init__(self, problem: Problem) -> None:
        self.problem = problem
        self.slots = [c for c, n in enumerate(problem.nodes) for _ in range(n.count)]
        slots, kinds, width = len(self.slots), len(problem.pods), len(problem.resources)
        self.free: Amounts = np.array([problem.nodes[c].free for c in self.slots], np.int64).reshape(slots, width)
        self.fits: Amounts = np.array([n.fits for n in problem.nodes], np.int64)[self.slots].reshape(slots, kinds)
        self.requests: Amounts = np.array([p.request for p in problem.pods], np.int64).reshape(kinds, width)
        self.held: list[dict[int, int]] = [{} for _ in self.slots]
        self.devices = DeviceState(problem, self.slots)
        self._open: dict[int, Amounts] = {}
        self._most: dict[int, int] = {}

    def _put(self, s: int, t: int, k: int) -> None:
        """Add ``k`` pods of class ``t`` to slot ``s``. A negative ``k`` removes pods."""
        self.free[s] -= self.requests[t] * k
        if k > 0:
            self.devices.take(s, t, k)
        else:
            self.devices.give(s, t, -k)
        self.held[s][t] = self.held[s].get(t, 0) + k

    def place(self, pods: Pattern) -> bool:
        """Place all of ``pods`` first-fit, large pods first, or change nothing."""
        undo: list[tuple[int, int, int]] = []
        for t, count in sorted(pods, key=lambda tk: self.problem.pods[tk[0]].request, reverse=True):
            taken = self._first_fit(t, count, settled=not undo)
            if taken is None:
                for s, kind, k in undo:
                    self._put(s, kind, -k)
                return False
            for s, k in taken:
                self._put(s, t, k)
                undo.append((s, t, k))
        return True

    def _first_fit(self, t: int, count: int, settled: bool) -> list[tuple[int, int]] | None:
        """Return pairs of slot and count for ``count`` pods of class ``t``, or None if they do not fit.

        ``settled`` means that no placement can be undone, so full nodes can be skipped from now on.
        """
        if count > self._most.get(t, count):
            return None
        if t not in self._open:
            self._open[t] = np.flatnonzero(self.fits[:, t])
        slots, asked, by_device = self._open[t], self.requests[t] > 0, self.devices.room(t)
        taken: list[tuple[int, int]] = []
        left = count
        for start in range(0, len(slots), CHUNK):
            some = slots[start : start + CHUNK]
            room = np.minimum(
                (self.free[some].T[asked] // self.requests[t, asked, None]).min(axis=0), self.fits[some, t]
            )
            if by_device is not None:
                room = np.minimum(room, by_device[some])
            for i in room.nonzero()[0][:left].tolist():
                if settled and not taken:
                    self._open[t] = slots[start + i :]
                taken.append((int(some[i]), min(left, int(room[i]))))
                left -= taken[-1][1]
                if not left:
                    return taken
        if settled:
            self._most[t] = count - left
        return None

    def packing(self, gangs: list[int]) -> Packing:
        """Return the current packing."""
        slots: list[list[dict[int, int]]] = [[] for _ in self.problem.nodes]
        for c, held in zip(self.slots, self.held, strict=True):
            slots[c].append(held)
        return packing_of(gangs, slots)


class FirstFit:
    """Admits gangs in order while they fit the limits and the nodes."""

    def __init__(self, problem: Problem) -> None:
        self.problem = problem
        self.bins = Bins(problem)
        self.gangs = [0] * len(problem.gangs)
        self._room = [row.limit for row in problem.limits]
        self._rows: list[list[tuple[int, int]]] = [[] for _ in problem.gangs]
        for i, row in enumerate(problem.limits):
            for g, n in row.uses.items():
                self._rows[g].append((i, n))

    def admit(self, order: Sequence[int], most: Sequence[int]) -> None:
        """Admit up to ``most[g]`` gangs of each class in ``order``."""
        for g in order:
            while self.gangs[g] < most[g]:
                if any(self._room[i] < n for i, n in self._rows[g]) or not self.bins.place(self.problem.gangs[g].pods):
                    break
                self.gangs[g] += 1
                for i, n in self._rows[g]:
                    self._room[i] -= n

    def packing(self) -> Packing:
        """Return the current packing."""
        return self.bins.packing(self.gangs)


def greedy_start(problem: Problem) -> Packing:
    """Return the best first-fit packing over all orders."""
    best = problem.empty()
    candidates = orders(problem)
    for i, order in enumerate(candidates):
        if order in candidates[i + 1 :]:
            continue
        fit = FirstFit(problem)
        fit.admit(order, [gang.count for gang in problem.gangs])
        best = better(problem, fit.packing(), best)
    return best


def orders(problem: Problem) -> list[list[int]]:
    """Return the gang classes by weight per dominant share, by largest pod, by weight, and by fewest pods."""
    supply = [sum(n.free[r] * n.count for n in problem.nodes) for r in range(len(problem.resources))]

    def share(used: Sequence[int]) -> float:
        return max((u / s if s else float("inf") for u, s in zip(used, supply, strict=True) if u), default=0.0)

    pod = [share(p.request) for p in problem.pods]
    density: list[float] = []
    for gang in problem.gangs:
        used = [sum(k * problem.pods[t].request[r] for t, k in gang.pods) for r in range(len(supply))]
        of_all = share(used)
        density.append(gang.weight / of_all if of_all else float("inf"))
    largest = [max(pod[t] for t, _ in gang.pods) for gang in problem.gangs]
    keys: list[Callable[[int], float]] = [
        lambda g: -density[g],
        lambda g: -largest[g],
        lambda g: -problem.gangs[g].weight,
        lambda g: sum(k for _, k in problem.gangs[g].pods),
    ]
    return [sorted(range(len(problem.gangs)), key=lambda g: (key(g), g)) for key in keys]
