"""The printed block, pasted into bash, under the real kube-apiserver, kube-scheduler and kube-controller-manager."""

import os

import pytest

from bench.live import disturbed_moves
from bench.live.moves import record, score

pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(1800),
    pytest.mark.skipif(not os.environ.get("GANGPROOF_KUBERNETES_BIN"), reason="run `make test-external ONLY=snapshot`"),
]


def test_every_promised_start_happens(tmp_path):
    counts = score(record(tmp_path / "moves.jsonl", clusters=4))
    assert counts["promised"] > 0
    assert counts["broken promises"] == counts["unannounced losses"] == 0


@pytest.fixture(scope="module")
def disturbed(tmp_path_factory):
    return disturbed_moves.record(tmp_path_factory.mktemp("disturbed") / "results.jsonl")


@pytest.mark.parametrize("name", ["refused eviction", "never ready", "job never ready", "ctrl-c", "ctrl-c in a loop"])
def test_the_block_stops_and_lifts_its_cordon(disturbed, name):
    result = disturbed[name]
    assert (result["status"] != 0, result["evicted"], result["cordoned"]) == (True, 1, 0), result["output"]


@pytest.mark.parametrize("name", ["replaced pod", "new budget", "new cordon", "lost replica", "refused cordon"])
def test_a_stale_plan_changes_nothing(disturbed, name):
    result = disturbed[name]
    assert (result["status"] != 0, result["evicted"]) == (True, 0), result["output"]
    assert result["cordoned"] == (1 if name == "new cordon" else 0)


@pytest.mark.parametrize(
    ("name", "cause"),
    [("new pod", "new on gpu-0"), ("new pod on the target", "new on gpu-1"), ("suspended gang", "as it did.\r")],
)
def test_a_plan_that_no_longer_helps_changes_nothing(disturbed, name, cause):
    result = disturbed[name]
    assert (result["status"], result["evicted"], result["cordoned"]) == (1, 0, 0), result["output"]
    assert cause in result["output"]


@pytest.mark.parametrize("name", ["unready replica", "finished pod", "finished worker", "more replicas", "same name"])
def test_another_pod_does_not_hold_up_a_wait(disturbed, name):
    result = disturbed[name]
    assert (result["status"], result["started"], result["cordoned"]) == (0, True, 0), result["output"]
