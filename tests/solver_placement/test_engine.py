"""CP-SAT's results are exact, and it only sees small numbers."""

import itertools
import random
import time

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from ortools.sat.python import cp_model

from solver_placement import engine
from solver_placement.attempts import run
from solver_placement.effort import Effort
from solver_placement.engine import Attempt, Outcome, solve
from solver_placement.safe_numbers import MAX_SUM
from tests.helpers.house.sources import PACKAGES, modules
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count


@pytest.mark.parametrize("maximise", [True, False])
def test_objectives_that_no_float_can_tell_apart(maximise: bool) -> None:
    """CP-SAT reports its objective as a float, which cannot represent 2**54 + 1."""
    model = cp_model.CpModel()
    one, other = model.new_bool_var("one"), model.new_bool_var("other")
    model.add(one + other == 1)
    total = (2**54 + 1) * one + (2**54 + 2) * other
    if maximise:
        model.maximize(total)
    else:
        model.minimize(total)
    found = run(model, Effort(time.monotonic() + 20), maximise)
    assert found.outcome is Outcome.OPTIMAL
    assert found.objective == found.bound == 2**54 + 1 + maximise


def dot(factors, values):
    return sum(factor * value for factor, value in zip(factors, values, strict=True))


def largest_sum(model):
    tops = [max(map(abs, variable.domain)) for variable in model.proto.variables]
    sums = [model.proto.objective, *(row.linear for row in model.proto.constraints if row.has_linear())]
    return max(dot(map(abs, terms.coeffs), [tops[index] for index in terms.vars]) for terms in sums)


@pytest.mark.extended
@settings(max_examples=example_count(200))
@given(seed=st.integers(0, 2**32), bits=st.integers(24, 58))
def test_large_rows_and_objectives_keep_their_optimum(seed, bits):
    """The limits of the rows are within 1 of what some point reaches, so no rounding could decide them."""
    chance = random.Random(seed)
    ranges = [range(least, least + chance.randint(1, 4)) for least in chance.choices((0, 0, -2, 1), k=4)]
    points = list(itertools.product(*ranges, (0, 1)))
    model = cp_model.CpModel()
    variables = [model.new_int_var(values[0], values[-1], "") for values in ranges] + [model.new_bool_var("")]

    def factors():
        unit = chance.choice((1, 1, 1000, 2**20))
        return [chance.choice((1, 1, -1, 0)) * (chance.getrandbits(bits) // unit * unit + 2) for _ in variables]

    for _ in range(chance.randint(1, 3)):
        row = factors()
        least, most = sorted(dot(row, chance.choice(points or [[0] * 5])) + chance.randint(-1, 1) for _ in range(2))
        least = chance.choice((least, cp_model.INT_MIN))
        constraint = model.add_linear_constraint(dot(row, variables), least, most)
        ignored_at = chance.choice((None, 0, 1))
        if ignored_at is not None:
            constraint.only_enforce_if(~variables[-1] if ignored_at else variables[-1])
        points = [point for point in points if point[-1] == ignored_at or least <= dot(row, point) <= most]
    gains = factors()
    best, optimise = chance.choice(((max, model.maximize), (min, model.minimize)))
    optimise(dot(gains, variables) + 5)
    sizes = []
    search = engine.interruptibly

    def measured(solver, given_model, *others):
        sizes.append(largest_sum(given_model.clone()))
        return search(solver, given_model, *others)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(engine, "interruptibly", measured)
        found = solve(model, Attempt())
    assert max(sizes) <= MAX_SUM
    assert found.outcome is (Outcome.OPTIMAL if points else Outcome.IMPOSSIBLE)
    if points:
        assert found.values in points
        assert found.objective == found.bound == best(dot(gains, point) for point in points) + 5


def test_a_model_that_cannot_be_made_small_gets_no_answer():
    wide = cp_model.CpModel()
    wide.add(3 * wide.new_int_var(0, 2**40, "") + 5 * wide.new_int_var(0, 2**40, "") == 1)
    tall = cp_model.CpModel()
    intervals = [tall.new_fixed_size_interval_var(tall.new_int_var(0, 9, ""), 2**34, "") for _ in range(2)]
    tall.add_cumulative(intervals, [2**28, 2**28 + 1], 2**29)
    assert [solve(model, Attempt()).outcome for model in (wide, tall)] == [Outcome.NOTHING] * 2


@pytest.mark.extended
def test_only_the_engine_creates_a_solver():
    creators = [path.as_posix() for path, text in modules(ROOT, *PACKAGES) if "CpSolver(" in text]
    assert creators == ["solver_placement/engine.py"]
