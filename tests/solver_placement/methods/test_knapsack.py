"""The pricing knapsack against enumeration: every bound of the search rests on its bound."""

import itertools

import numpy as np
import pytest

from solver_placement.classes.arrange import arrange
from solver_placement.methods.columns.knapsack import knapsack

pytestmark = pytest.mark.no_cover


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("budget", [1, 4, 10**6])
@pytest.mark.parametrize("devices", [0, 2])
def test_fillings_fit_and_the_bound_holds_for_any_budget(budget: int, devices: int) -> None:
    for seed in range(300):
        chance = np.random.default_rng(seed)
        n, m, unit = chance.integers(1, 8), chance.integers(0, 5), chance.choice([1, 2**45 + 1])
        sizes, capacity = chance.integers(0, 9, (n, m)) * unit, chance.integers(1, 30, m) * unit - seed % 2
        limit, shares = chance.integers(0, 4, n), np.stack([chance.integers(0, 11, n), np.ones(n, int)], axis=1)
        # prices that follow the sizes are the hard ones, and what column generation ends at
        price = sizes.sum(axis=1) / unit + chance.choice([0, 0.1, 20]) * chance.random(n)
        every = np.array(list(itertools.product(*(range(k + 1) for k in limit))))
        every = every[(every @ sizes <= capacity).all(axis=1)]
        if devices:
            every = every[[arrange(np.repeat(shares[:, 0], x).tolist(), devices, 10) is not None for x in every]]
            sizes, capacity = np.c_[sizes, shares[:, 0]].copy(), np.r_[capacity, 10 * devices]
        best, found = (every @ price).max(), np.empty((2 if budget == 4 else 50, n), np.int64)
        floor = best * chance.choice([0, 0.99])
        bound, count, _ = knapsack(sizes, capacity, shares, np.full(devices, 10), price, limit, floor, budget, found)
        assert bound >= best, seed
        assert all(x.tolist() in every.tolist() and x @ price > floor for x in found[:count]), seed
        if budget == 10**6 and not devices:
            assert bound == pytest.approx(best) == (found[:count] @ price).max(initial=0), seed
