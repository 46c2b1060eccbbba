"""The policy `kueue` gives the recorded answers of Kueue v0.17.8 (docs/agreement.md)."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from bench.peers.kueue.agreement import predict, predicted_outcome, recordings
from bench.peers.kueue.experiments import EXAMPLE, FINDINGS
from reference.framework import get_policy
from reference.manifests import load

DATA = Path(__file__).parents[1] / "data" / "recorded"
OBSERVED = json.loads((DATA / "kueue-experiments.json").read_text())


def test_recorded_clusters_get_the_real_gangs_flavors_nodes_and_victims() -> None:
    recorded = list(recordings(DATA / "kueue.jsonl"))
    assert sum(bool(outcomes[0]["victims"]) for *_, outcomes in recorded) > 20
    assert [seed for seed, objects, outcomes in recorded if predicted_outcome(predict(objects)) not in outcomes] == []


def test_the_example_has_the_real_outcome() -> None:
    assert predicted_outcome(get_policy("kueue").run(load(EXAMPLE).cluster)) == OBSERVED["example"]


@pytest.mark.parametrize("name", FINDINGS)
def test_a_finding_loops_as_on_the_real_kueue(name: str) -> None:
    predicted = predicted_outcome(predict(FINDINGS[name]))
    for real in OBSERVED[name].values():
        last = real["history"].split("; ")[-1].split()[0]
        assert ("loop" not in predicted, predicted["gangs"]) == (real["settled"], [last] if real["settled"] else [])
