"""Count the false answers of plain CP-SAT by the size of its numbers. The limits of the engine come from this.

    python bench/solver_limits.py [--models N] [--shares 30,32] [--schedules 32x20,34x30]

Each model is small enough to enumerate. `--shares` gives the bits of a capacity in a model of fair shares.
`--schedules` gives the bits of the horizon and of the capacity of a cumulative constraint. CP-SAT may abort on large
numbers, so each size runs in a process of its own. Run this before you raise a limit or the version of OR-Tools.
"""

import argparse
import itertools
import random
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from typing import Any

from ortools.sat.python import cp_model

SHARES = 10_000
Problem = tuple[cp_model.CpModel, int]
"""A model, and its optimum by enumeration."""


def dot(factors: Sequence[int], values: Sequence[Any]) -> Any:
    """Return the sum of the products."""
    return sum(factor * value for factor, value in zip(factors, values, strict=True))


def shares(chance: random.Random, bits: int) -> Problem:
    """Maximise the smaller dominant share of two queues, with three classes of gangs each and two resources."""
    capacities = [chance.randint(2**bits // 2, 2**bits) for _ in range(2)]
    rows = [([chance.randint(whole // 20, whole * 2 // 3) for _ in range(6)], whole) for whole in capacities]
    counts = [chance.randint(1, 2) for _ in range(6)]
    queues = slice(0, 3), slice(3, 6)
    model = cp_model.CpModel()
    gangs = [model.new_int_var(0, count, "") for count in counts]
    least = model.new_int_var(0, SHARES, "")
    for requests, whole in rows:
        model.add(dot(requests, gangs) <= whole)
    for queue in queues:
        share = model.new_int_var(0, SHARES, "")
        dominant = [model.new_bool_var("") for _ in rows]
        model.add_exactly_one(dominant)
        for (requests, whole), is_dominant in zip(rows, dominant, strict=True):
            amount = model.new_int_var(0, whole, "")
            model.add(amount == dot(requests[queue], gangs[queue]))
            model.add(amount * SHARES >= share * whole).only_enforce_if(is_dominant)
        model.add(least <= share)
    model.maximize(least)
    best = max(
        min(max(SHARES * dot(requests[queue], chosen[queue]) // whole for requests, whole in rows) for queue in queues)
        for chosen in itertools.product(*(range(count + 1) for count in counts))
        if all(dot(requests, chosen) <= whole for requests, whole in rows)
    )
    return model, best


def schedule(chance: random.Random, time_bits: int, capacity_bits: int) -> Problem:
    """Minimise the sum of the starts of four jobs on one node."""
    capacity = chance.randint(2**capacity_bits // 2, 2**capacity_bits)
    amounts = [chance.randint(capacity // 5, capacity) for _ in range(4)]
    durations = [chance.randint(2**time_bits // 40, 2**time_bits // 4) for _ in amounts]
    model = cp_model.CpModel()
    starts = [model.new_int_var(0, sum(durations), "") for _ in amounts]
    intervals = [model.new_fixed_size_interval_var(*job, "") for job in zip(starts, durations, strict=True)]
    model.add_cumulative(intervals, amounts, capacity)
    model.minimize(sum(starts))

    def total_start(order: Sequence[int]) -> int:
        now = total = 0
        running: list[tuple[int, int]] = []
        for job in order:
            running.sort(reverse=True)
            while amounts[job] + sum(amount for _, amount in running) > capacity:
                now = max(now, running.pop()[0])
            running.append((now + durations[job], amounts[job]))
            total += now
        return total

    return model, min(map(total_start, itertools.permutations(range(4))))


def outcomes(make: Callable[..., Problem], bits: Sequence[int], models: int) -> Counter[str]:
    """Solve ``models`` problems of one size."""
    chance = random.Random(1)
    found = Counter[str]()
    for _ in range(models):
        model, best = make(chance, *bits)
        solver = cp_model.CpSolver()
        solver.parameters.num_workers = 1
        solver.parameters.max_time_in_seconds = 0.2
        solver.parameters.linearization_level = 2
        solver.parameters.presolve_inclusion_work_limit = 0
        status = solver.solve(model)
        if status == cp_model.OPTIMAL and round(solver.objective_value) == best:
            found["right"] += 1
        else:
            found["false" if status in (cp_model.OPTIMAL, cp_model.INFEASIBLE) else "undecided"] += 1
    return found


def main() -> None:
    """Print a line for each size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--models", type=int, default=100)
    parser.add_argument("--shares", default="24,30,31,32,34,40")
    parser.add_argument("--schedules", default="32x22,42x12,46x8,32x28,34x30,36x34")
    options = parser.parse_args()
    for make, sizes in ((shares, options.shares), (schedule, options.schedules)):
        for size in filter(None, sizes.split(",")):
            with ProcessPoolExecutor(1) as pool:
                try:
                    result = str(
                        dict(pool.submit(outcomes, make, list(map(int, size.split("x"))), options.models).result())
                    )
                except BrokenProcessPool:
                    result = "aborted"
            print(make.__name__, size, result, flush=True)


if __name__ == "__main__":
    main()
