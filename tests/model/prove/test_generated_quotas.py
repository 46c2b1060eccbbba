"""No proof of a generated scheduler contradicts the explorer, even where the explorer's ranges are wider.

GANGPROOF_QUOTA_SPECS=300 tries that many specs.
"""

import os
from collections.abc import Iterable
from unittest import mock

import pytest

from model.explore import explore
from model.parameters.smt.solving import Deadline
from model.prove import prove, prove_any_size
from model.prove.any_size.search.refutation import Refuter
from model.results.proof import Proof
from model.results.verdict import Outcome
from tests.helpers.model.quota_specs import BUILT_IN, QuotaSpec

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

SEEDS = range(int(os.environ.get("GANGPROOF_QUOTA_SPECS", "40")))
GIVEN = {"jobs": 2, "quota": 3}


def proof_for_any_value(spec: QuotaSpec) -> Proof:
    """With one sample, and no search for a counterexample, only the logic can prevent a false proof."""
    phases: list[str] = []
    deadline = Deadline(None, lambda: any("smallest sizes" in phase or "counterexample" in phase for phase in phases))
    options = {"properties": spec.selected, "samples": 1, "progress": phases.append, "deadline": deadline}
    with mock.patch.multiple(Refuter, draw=mock.DEFAULT, draw_first=mock.DEFAULT):
        return prove_any_size(spec.function(), GIVEN, any_values=["quota"], **options)


def proof_for_one_size(spec: QuotaSpec, samples: int) -> Proof:
    return prove(spec.function()(**GIVEN), properties=spec.selected, most_k=2, length=1, samples=samples)


def proved_names(proof: Proof) -> set[str]:
    return {verdict.name for verdict in proof.properties if verdict.outcome is Outcome.HOLDS}


def contradicted(spec: QuotaSpec, proof: Proof, points: Iterable[dict[str, int]]) -> set[str]:
    proved = proved_names(proof)
    if proved:
        proved |= set(BUILT_IN) - set(proof.assumes) - {verdict.name for verdict in proof.properties}
    found: set[str] = set()
    for point in points:
        for slack, names in ((0, proved & {"values_in_range"}), (4, proved - {"values_in_range"})):
            if names:
                verdict = explore(spec.function(slack)(**point), max_states=2_000)
                found |= {name for name in names if verdict[name].outcome is Outcome.VIOLATED}
    return found


@pytest.mark.extended(cases=20)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_proof_for_any_value_agrees_with_the_explorer(seed: int) -> None:
    spec = QuotaSpec.draw(seed)
    points = [{"jobs": 1, "quota": 1}, GIVEN, {"jobs": 3, "quota": 6}]
    assert not contradicted(spec, proof_for_any_value(spec), points), spec


@pytest.mark.extended(cases=20)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_proof_for_one_size_agrees_with_the_explorer(seed: int) -> None:
    spec = QuotaSpec.draw(seed)
    proof = proof_for_one_size(spec, samples=500 if seed % 2 else 0)
    assert not contradicted(spec, proof, [GIVEN]), spec


@pytest.mark.parametrize(("seed", "name"), [(1, "none_above_quota"), (2, "no_debt"), (3, "counter_is_exact")])
def test_true_properties_are_proved_under_these_limits(seed: int, name: str) -> None:
    """A prover that proves nothing would contradict nothing."""
    spec = QuotaSpec.draw(seed)
    assert name in proved_names(proof_for_any_value(spec))
    assert name in proved_names(proof_for_one_size(spec, samples=500))
