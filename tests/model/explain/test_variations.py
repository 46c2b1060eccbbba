"""What a user sees of a variation: its listing, its picture, its charts, and which violation comes first."""

from importlib import import_module

import pytest

import gangproof
from gangproof.designs.verdict_text import reason_of
from model.explain.scenes import illustrated
from model.language import Machine, after, all_, among, implies, max_, min_, require

pytestmark = pytest.mark.extended


def counter():
    m = Machine("counter")
    x = m.scalar("x", range(5), init=0)

    def is_one_of(*values):
        return among(x, *values)

    def is_small(number):
        return number < 9

    @m.action
    def add():
        require(min_(x, 7, max_(x, 1)) < 4, ~is_one_of(8), ~is_one_of(7, 9), is_small(x + 1), is_small(x + 2))
        x.next += 1

    @m.step
    def grows_only_below_two():
        return implies(after(x) > x, x < 2)

    return m


def test_the_chart_of_a_step_property_has_the_value_of_each_state():
    trace = gangproof.check(counter)["grows_only_below_two"].trace
    [quantity] = trace.evidence.quantities
    assert quantity.values == (0, 1, 2, 3)
    assert 'title="2, against 2" class="violated"' in trace._repr_html_()


def test_a_listing_has_the_words_of_the_source():
    new = gangproof.vary(counter).change_variable("x", domain=range(6))
    assert "_2(" not in str(gangproof.show(new))
    for _ in range(2):
        new.replace_helper("is_small", lambda old, number: old(number) & (number > 0))
    listing = str(gangproof.show(new))
    assert "min(x, 7, max(x, 1)) < 4" in listing
    assert "is_one_of(7, 9)" in listing
    assert "_2(" not in listing
    assert gangproof.run(new).value("min(7, max(x, 1))") == 1


def test_a_guard_with_a_helper_is_selected_as_it_is_printed():
    listing = str(gangproof.show(gangproof.vary(counter).drop_guard("add", "not is_one_of(7, 9)")))
    assert "is_one_of(8)" in listing
    assert "is_one_of(7, 9)" not in listing


def test_an_inherited_violation_comes_after_the_variations_own():
    new = gangproof.vary(counter)

    @new.always
    def stays_below_four():
        return new.state.x < 4

    verdict = gangproof.check(new)
    assert reason_of(verdict).startswith("stays_below_four")
    assert verdict.first_violation.name == "grows_only_below_two"


@pytest.mark.slow
def test_a_known_violation_of_rays_design_comes_after_the_variations_own():
    design = import_module("specs.ray.design")
    new = gangproof.vary(design.design, instances=2, jobs=2)

    @new.always
    def not_all_nodes_stop():
        return ~all_(new.state.status[i] == design.Status.RAY_STOPPED for i in design.Instance)

    verdict = gangproof.check(new)
    assert verdict.first_violation.name in verdict.inherited.violations
    assert reason_of(verdict).startswith("not_all_nodes_stop")


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", ["yunikorn", "ray", "volcano", "kubernetes", "predicate_cache"])
def test_a_variation_of_an_imported_design_has_a_picture(name):
    new = gangproof.vary(import_module(f"specs.{name}.design").design)
    run = gangproof.run(new)
    drawn = illustrated(new, run.do(run.enabled()[0]).trace).illustration
    assert not drawn.error
    assert len(drawn.scenes) == 2
