"""The policy `kueue` gives the answers of Kueue v0.17.8: recorded ones, and live ones if it is built."""

import json
from collections.abc import Iterator
from random import Random

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from bench.peers.kubernetes.control_plane import ControlPlane, find_program
from bench.peers.kueue.agreement import predict, predicted_outcome, real_outcome, recordings
from bench.peers.kueue.clusters import random_cluster
from bench.peers.kueue.driver import api_server, run_kueue
from bench.peers.kueue.experiments import EXAMPLE, FINDINGS
from reference.framework import get_policy
from reference.manifests import load
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

DATA = ROOT / "tests" / "data" / "recorded"
OBSERVED = json.loads((DATA / "kueue-experiments.json").read_text())


@pytest.mark.extended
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


@pytest.fixture(scope="module")
def plane() -> Iterator[ControlPlane]:
    if not all(map(find_program, ("kueue-peer", "kube-apiserver", "etcd"))):
        pytest.skip("needs `make peer-kueue`, kube-apiserver and etcd")
    with api_server() as started:
        yield started


@pytest.mark.slow
@pytest.mark.timeout(900)
@settings(max_examples=example_count(6, full=45), deadline=None, suppress_health_check=list(HealthCheck))
@given(random=st.randoms(use_true_random=False))
def test_random_clusters_admit_what_the_real_kueue_admits(plane: ControlPlane, random: Random) -> None:
    objects = random_cluster(random)
    predicted = predicted_outcome(predict(objects))
    assert "violations" not in predicted
    assert predicted["gangs"] in (real_outcome(objects, run_kueue(plane, objects))["gangs"] for _ in range(3))
