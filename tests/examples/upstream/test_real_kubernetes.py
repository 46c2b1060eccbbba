"""The real kube-scheduler follows the current edition of its spec."""

import pytest

import gangproof
from model.language import Variation
from tests.helpers.paths import ROOT
from tests.helpers.upstream import SCALE, SEED, program_options, replayed

pytestmark = pytest.mark.upstream

EXAMPLE = ROOT / "examples" / "real-kubernetes"
DRIVER = str(EXAMPLE / "driver.py")


def fuzz(spec, **keywords):
    return gangproof.fuzz_driver(spec, DRIVER, draws=0, seed=SEED, options=program_options("kubernetes"), **keywords)


@pytest.mark.parametrize("parameters", [{}, {"groups": 3, "pods": 2, "nodes": 2, "failures": 0}], ids=str)
def test_a_scope_passes(parameters):
    result = fuzz("kubernetes", inputs=300 * SCALE, **parameters)
    assert result, result


@pytest.mark.parametrize("action", ["preempt", "bind_fails"])
def test_it_takes_an_unobserved_action(action):
    spec = Variation(gangproof.machine("kubernetes", pods=1, min_count=1, nodes=1)).add_guard(action, lambda: False)
    assert fuzz(spec, ignore=[claim.name for claim in spec.properties]).failure.differences


def test_it_does_not_queue_a_group_with_one_pod_as_documented():
    failure = fuzz("kubernetes", edition="design").failure
    assert sorted(exchange.input[0] for exchange in failure.exchanges) == ["create_pod", "create_pod_group"]


def test_a_low_priority_takes_freed_room():
    run = EXAMPLE / "runs" / "low_priority_takes_freed_room.json"
    assert replayed("kubernetes", DRIVER, "kubernetes", run)
