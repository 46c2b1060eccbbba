"""A variation that held with the released specs, and keeps the rules of its document, still holds."""

from importlib import import_module

import pytest

import gangproof
from gangproof.commands.ci.suites import of_check
from gangproof.testing import assert_holds
from model.language import PropertyKind
from model.results.verdict import Outcome
from specs._released import frozen_function, function_of_third
from specs.ray.design import design as ray_design
from specs.registry import SOURCE_DESIGNS
from tests.helpers.specs.proposals import PROPOSALS

pytestmark = pytest.mark.extended


@pytest.mark.extended(cases=6)
@pytest.mark.parametrize(("spec", "parameters", "change"), PROPOSALS, ids=[row[2].__name__ for row in PROPOSALS])
def test_a_variation_that_keeps_the_rules_holds(spec, parameters, change):
    new = gangproof.vary(spec, **parameters)
    change(new, new.state)
    verdict = gangproof.check(new)
    assert [result.name for result in verdict.properties if result.outcome is not Outcome.HOLDS] == []
    assert verdict.outcome is Outcome.HOLDS


@pytest.mark.parametrize("spec", ["yunikorn", "kubernetes", "volcano", "predicate_cache", "ray"])
def test_the_premise_of_an_added_property_need_not_occur(spec):
    released = {claim.name for claim in frozen_function(spec)().properties}
    added = [claim for claim in gangproof.machine(spec).properties if claim.name not in released]
    required = [claim.name for claim in added if claim.must_apply and claim.kind is not PropertyKind.SOMETIMES]
    assert required == [], f"add them to _ADDED_PROPERTIES in specs/{spec}/former.py"


@pytest.mark.parametrize("spec", SOURCE_DESIGNS)
def test_the_added_properties_of_a_design_are_listed(spec):
    released = {claim.name for claim in function_of_third(spec, "design", "design")().properties}
    design = import_module(f"specs.{spec}.design").design()
    added = {claim.name for claim in design.properties if claim.must_apply} - released
    assert added <= design._added, "add them to specs/_support/added_properties.py"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("spec", ["ray", ray_design], ids=["by_name", "imported"])
def test_an_added_goal_that_a_variation_misses_counts_only_if_selected(spec):
    goal = "a_busy_cluster_shrinks"
    base = gangproof.vary(spec, instances=2, jobs=2, kuberay=True)
    if spec is ray_design:
        base.remove("releases_before_launches")  # the design itself violates it at these sizes
    new = gangproof.vary(base)
    new.add_guard("terminate_idle", lambda: new.state.busy() == 0)
    verdict = gangproof.check(new)
    assert (verdict[goal].outcome, verdict.not_tested) == (Outcome.VACUOUS, (goal,))
    assert verdict.outcome is assert_holds(new).outcome is Outcome.HOLDS
    with pytest.raises(AssertionError, match=goal):
        assert_holds(new, only=[goal])
    assert {case.status.name for case in of_check(["ray"], new, verdict).cases} == {"PASSED"}
    difference = gangproof.diff(new)
    assert (difference.outcome, difference.became_vacuous) == (Outcome.HOLDS, ())
    assert goal in difference.reason
    assert gangproof.check(new, only=[goal]).outcome is Outcome.VACUOUS
