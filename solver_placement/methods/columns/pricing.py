"""Find patterns with positive reduced profit, by one knapsack for each node class."""

# float: prices; what fits is decided on integers
import numpy as np

from solver_placement.classes.devices import cut_to_fit, device_rows
from solver_placement.classes.problem import Pattern
from solver_placement.methods.arrays import Arrays, Floats, Ints
from solver_placement.methods.columns.knapsack import knapsack


class Pricing:
    """The knapsacks of one problem. ``work`` counts the whole search's effort, in units of about 10 ns."""

    def __init__(self, arrays: Arrays) -> None:
        self.arrays = arrays
        self.work = 0
        self._knapsacks: dict[int, tuple[Ints, ...]] = {}

    def best(
        self, c: int, prices: Floats, wanted: Ints, floor: float, budget: int, most: int
    ) -> tuple[float, list[Pattern]]:
        """Return a bound on the value of a node of class ``c``, and up to ``most`` patterns worth more than ``floor``.

        No pattern has more than ``wanted[t]`` pods of class t. ``budget`` is as in ``knapsack``.
        """
        if c not in self._knapsacks:
            self._knapsacks[c] = self._knapsack(c)
        pods, fits, sizes, capacity, shares, devices = self._knapsacks[c]
        found = np.empty((most, len(pods)), np.int64)
        limit = np.minimum(fits, wanted[pods])
        bound, count, work = knapsack(sizes, capacity, shares, devices, prices[pods], limit, floor, budget, found)
        self.work += work + 1000 * (1 + count)
        patterns = []
        for row in found[:count]:
            [at] = row.nonzero()
            patterns.append(tuple(zip(pods[at].tolist(), row[at].tolist(), strict=True)))
        problem = self.arrays.problem
        if any(problem.nodes[c].devices):
            # The knapsack models the devices of one resource only, so trim patterns to fit the others.
            patterns = [cut_to_fit(problem, problem.nodes[c], pattern) for pattern in patterns]
            patterns = [pattern for pattern in patterns if sum(k * prices[t] for t, k in pattern) > floor]
            self.work += 10_000 * count
        return bound, patterns

    def _knapsack(self, c: int) -> tuple[Ints, ...]:
        """Return the pod classes that fit, their limits, and the first four arguments of ``knapsack``."""
        arrays = self.arrays
        pods = np.flatnonzero(arrays.fits[c])
        rows, limits = list(arrays.requests[pods].T), arrays.free[c].tolist()
        for uses, most in device_rows(arrays.problem, arrays.problem.nodes[c]):
            rows.append(np.array([uses.get(t, 0) for t in pods.tolist()], np.int64))
            limits.append(most)
        sizes, capacity, fits = np.array(rows), np.array(limits, np.int64), arrays.fits[c, pods]
        binding = sizes @ fits > capacity
        return pods, fits, np.ascontiguousarray(sizes[binding].T), capacity[binding], *self._devices(c, pods)

    def _devices(self, c: int, pods: Ints) -> tuple[Ints, Ints]:
        """Return the shares and free devices of the first resource that is allocated by device."""
        for r, devices in enumerate(self.arrays.problem.nodes[c].devices):
            if devices is not None:
                free, asked = np.array(devices.free(), np.int64), self.arrays.requests[pods, r]
                return np.stack([asked.clip(0, devices.size), (asked // devices.size).clip(1)], axis=1), free
        return np.zeros((0, 2), np.int64), np.zeros(0, np.int64)
