"""Both engines must agree with a plain build of each set, on generated specs whose verdicts depend on the values."""

import itertools
from collections import Counter

import pytest
from hypothesis import Phase, given, settings

from gangproof.runtime.deadline import Deadline
from model.explore import explore
from model.language import (
    Location,
    SpecError,
)
from model.language.terms.components import DEFAULT_SCOPE
from model.parameters.budget import WorkBudget
from model.parameters.ranges.cases import cases_of
from model.parameters.ranges.explicit import ExplicitSearch
from model.parameters.ranges.findings import Findings, Summary
from model.parameters.ranges.symbolic import search_symbolically
from model.parameters.ranges.symbolic_build import open_box
from model.results.basis import Basis
from model.results.merging import entered_blocks
from model.results.verdict import Outcome, ScopeVerdict
from tests.helpers.model.range_specs import BOX, recipes, spec_of


def plain_check(spec, numbers):
    try:
        machine = spec(**BOX.point(numbers)).finish()
        return ScopeVerdict(DEFAULT_SCOPE, explore(machine), machine)
    except (SpecError, ValueError) as error:
        if "no initial state" not in str(error) and "too large" not in str(error):
            raise
        return None


def summary_of(verdict):
    if verdict is None:
        return Summary(0, frozenset(), frozenset())
    violated = frozenset(result.name for result in verdict.properties if result.outcome is Outcome.VIOLATED)
    undecided = frozenset(result.name for result in verdict.properties if result.basis is Basis.INVALID_STEP)
    return Summary(verdict.coverage.distinct_states, violated, undecided)


def compare(recipe):
    """Return the properties that some sets violate, and others do not."""
    spec, budget = spec_of(recipe), WorkBudget(Deadline(None))
    checks = {numbers: plain_check(spec, numbers) for numbers in itertools.product(*BOX.ranges.values())}
    verdicts = {numbers: check and check.verdict for numbers, check in checks.items()}
    entered = {numbers: entered_blocks(check) for numbers, check in checks.items() if check}
    plain = {numbers: summary_of(verdict) for numbers, verdict in verdicts.items()}
    accepted = [verdict for verdict in verdicts.values() if verdict is not None]
    faulty = Counter(name for summary in plain.values() for name in summary.violated)
    has_invalid_steps = "values_in_range" in faulty

    (program,) = open_box(spec, BOX, budget).programs
    explicit, symbolic = Findings(cases_of(program, ())), Findings(cases_of(program, ()))
    assert sum(ExplicitSearch(program, budget).search(BOX.nearest_first(), explicit)) == BOX.count
    search_symbolically(program, BOX, budget, symbolic)
    for findings in (explicit, symbolic):
        assert findings.sets == len(accepted)
        for numbers, expected in plain.items():
            found = findings.engine.summary(numbers) if program.contains(numbers) else summary_of(None)
            assert found == expected or ("values_in_range" in expected.violated and found.agrees_with(expected))
        assert has_invalid_steps or findings.witnesses.keys() == faulty.keys()
        for name, witness in findings.witnesses.items():
            distances = [BOX.distance(numbers) for numbers, summary in plain.items() if name in summary.violated]
            assert name in plain[witness].violated
            assert has_invalid_steps or BOX.distance(witness) == min(distances)
        for action in ("start", "stop", "spend"):
            witness = findings.with_case.get(("action", action))
            firing = [verdict for verdict in accepted if action in verdict.coverage.fired]
            assert verdicts[witness] in firing if witness else not firing
        blocks = {key: witness for key, witness in findings.with_case.items() if isinstance(key, Location)}
        assert blocks.keys() == set().union(*entered.values())
        assert all(line in entered[witness] for line, witness in blocks.items())
        reaching = [verdict for verdict in accepted if verdict["reached"].trace is not None]
        assert (("property", "reached") in findings.with_case) == bool(reaching)
    assert explicit.with_case.keys() == symbolic.with_case.keys()
    assert symbolic.faulty.items() <= faulty.items()
    return {name for name, count in faulty.items() if count < len(accepted)}


@pytest.mark.parametrize(
    "examples", [pytest.param(8, marks=pytest.mark.extended), pytest.param(150, marks=pytest.mark.slow)]
)
def test_both_engines_agree_with_plain_builds_at_each_set(examples):
    depending = Counter()

    @settings(max_examples=examples, phases=[Phase.generate])  # one example takes a second
    @given(recipes)
    def agree(recipe):
        depending.update(compare(recipe))

    agree()
    # Otherwise an engine that ignores the values would pass.
    assert {"safe", "reachable", "arrives", "answers", "settles", "passes", "deadlock_free"} <= depending.keys()


def test_both_orders_of_a_box_have_each_set_once():
    every = sorted(itertools.product(*BOX.ranges.values()))
    nearest = list(BOX.nearest_first())
    assert sorted(nearest) == sorted(BOX.in_random_order()) == every
    assert nearest == sorted(nearest, key=BOX.distance)
