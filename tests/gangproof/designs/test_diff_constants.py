"""A change cannot weaken a property through a constant, and other values of a parameter weaken nothing."""

import pytest

import gangproof
from gangproof import Between, Outcome
from specs.reservation import reservation

SPEC = """
from model.language import Machine, Sort, all_, count_, implies, require

class Job(Sort):
    pass

def pool(jobs: int = 3, quota: int = {default}):
    m = Machine("pool")
    m.sort(Job, jobs, symmetric=True)
    limit = m.constant("limit", Job, [{limit}] * jobs)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~runs[j], count_(runs[k] for k in Job) < {admitted})
        runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def limit_is_kept():
        return all_(implies(runs[j], count_(runs[k] for k in Job) <= {promised}) for j in Job)

    return m
"""
ROUTES = [
    {},
    pytest.param({"quota": Between(1, 2)}, marks=pytest.mark.extended),
    pytest.param({"draws": 10}, marks=pytest.mark.extended),
]


@pytest.fixture
def spec(tmp_path):
    def write(name, *, default=1, limit="quota", admitted="quota", promised="limit[j]"):
        path = tmp_path / f"{name}.py"
        path.write_text(SPEC.format(default=default, limit=limit, admitted=admitted, promised=promised))
        return str(path)

    return write


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize("admitted", ["quota + 1", "limit[j]"])
def test_a_raised_constant_does_not_hide_a_broken_property(spec, admitted, route):
    found = gangproof.diff(spec("old"), spec("new", limit="quota + 1", admitted=admitted), **route)
    assert (found.broke, found.exit_status) == (("limit_is_kept",), 1)


@pytest.mark.parametrize("route", ROUTES)
def test_a_raised_constant_heals_nothing(spec, route):
    old, new = spec("old", admitted="quota + 1"), spec("new", admitted="quota + 1", limit="quota + 1")
    found = gangproof.diff(old, new, **route)
    assert not found.healed
    assert found["limit_is_kept"].is_redefined


@pytest.mark.parametrize("route", ROUTES)
def test_a_raised_constant_that_no_run_uses_breaks_nothing(spec, route):
    assert gangproof.diff(spec("old"), spec("new", limit="quota + 1"), **route)


@pytest.mark.extended
def test_a_constant_that_is_raised_only_at_drawn_sizes_is_found(spec):
    new = spec("new", limit="quota + (jobs > 3)", admitted="limit[j]")
    assert gangproof.diff(spec("old"), new)
    assert gangproof.diff(spec("old"), new, draws=30).broke == ("limit_is_kept",)


@pytest.mark.parametrize("promised", ["limit[j]", "quota"])
def test_another_default_is_another_value(spec, promised):
    found = gangproof.diff(spec("old", promised=promised), spec("new", promised=promised, default=2))
    assert found.outcome is Outcome.HOLDS


def test_another_default_does_not_hide_a_raised_constant(spec):
    new = spec("new", default=2, limit="quota + 1", admitted="limit[j]")
    assert gangproof.diff(spec("old"), new).broke == ("limit_is_kept",)


def pool_of(path):
    """The function, for a direct call, which the loader does not record."""
    return gangproof.machine(path).sized_by.func


def test_direct_calls_with_other_values_break_nothing(spec):
    pool = pool_of(spec("old", admitted="limit[j]"))
    assert gangproof.diff(pool(quota=1), pool(quota=2))


def test_direct_calls_do_not_hide_a_constant_that_only_properties_read(spec):
    old, new = pool_of(spec("old")), pool_of(spec("new", limit="quota + 1", admitted="quota + 1"))
    assert gangproof.diff(old(), new()).broke == ("limit_is_kept",)


def test_direct_calls_do_not_hide_a_constant_that_an_action_reads_too(spec):
    old, new = pool_of(spec("old", admitted="limit[j]")), pool_of(spec("new", limit="quota + 1", admitted="limit[j]"))
    assert gangproof.diff(old(), new()).broke == ("limit_is_kept",)
    assert gangproof.diff(old(quota=2), new(jobs=3, quota=2)).broke == ("limit_is_kept",)


@pytest.mark.extended
def test_direct_calls_with_another_number_in_a_property_break_nothing(spec):
    old, new = pool_of(spec("old", promised="quota")), pool_of(spec("new", promised="quota", admitted="limit[j]"))
    assert gangproof.diff(old(quota=1), old(quota=2)).outcome is Outcome.HOLDS
    assert gangproof.diff(old(quota=1), new(quota=2)).outcome is Outcome.HOLDS


@pytest.mark.extended
@pytest.mark.parametrize("values", [{"quota": 6}, {"capacity": 3}])
def test_direct_calls_of_a_bundled_spec_agree_with_its_parameters(values):
    assert gangproof.diff(reservation(), reservation(**values)).outcome is Outcome.HOLDS
    assert gangproof.diff("reservation", gangproof.machine("reservation", **values)).outcome is Outcome.HOLDS
