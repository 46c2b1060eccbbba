"""Two releases of the real Volcano follow their specs, and show their known faults."""

import pytest

import gangproof
from gangproof.designs.specs import Instance
from tests.helpers.paths import ROOT
from tests.helpers.upstream import SCALE, SEED, program_options, replayed

pytestmark = pytest.mark.upstream

EXAMPLE = ROOT / "examples" / "real-volcano"
V1_7 = f"{EXAMPLE}/v1_7.py:spec"
DRIVERS = {
    "predicate_cache": f"{EXAMPLE}/predicate_cache.py",
    "volcano": f"{EXAMPLE}/fair_share.py",
    V1_7: f"{EXAMPLE}/fair_share.py",
    "volcano_reclaim": f"{EXAMPLE}/reclaim.py",
}
# The last column is an action that some run must take.
SCOPES = [
    ("volcano", "predicate_cache", "edition=current annotation=none", "commit"),
    ("volcano", "volcano", "edition=current jobs=2 capacity=7 queue_weight=1,2", "discard"),
    ("volcano", "volcano_reclaim", "", "terminated"),
    ("volcano", "volcano_reclaim", "preempt=true queues=1 jobs=2", "terminated"),
    ("volcano-1.7", "predicate_cache", "", "commit"),
    ("volcano-1.7", V1_7, "capacity=5 namespace_weight=1,2 quota_changes=2", "change_quota"),
    ("volcano-1.7", V1_7, "queues=1 size=4 preempt=true", "commit"),
]
RUNS = {
    "no-annotation": ("volcano-1.7", "predicate_cache", "no_suitable_node_is_refused"),
    "namespace-first": ("volcano-1.7", "volcano", "took pop_job"),
    "capped-at-deserved": ("volcano-1.7", "volcano", "took discard"),
    "ready-job-does-not-preempt": ("volcano-1.7", "volcano", "bound["),
    "one-role": ("volcano", "predicate_cache", "no_suitable_node_is_refused"),
    "failed-bind": ("volcano", "volcano", "no_partial_gang_is_bound"),
    "needless-eviction": ("volcano", "volcano_reclaim", "no_eviction_while_a_node_fits"),
}


@pytest.mark.parametrize(("program", "spec", "parameters", "action"), SCOPES, ids=lambda text: text.split("/")[-1])
def test_a_scope_passes(program, spec, parameters, action):
    options = program_options(program)
    scope = Instance.parse(spec, parameters.split())
    result = gangproof.fuzz_driver(scope, DRIVERS[spec], inputs=300 * SCALE, draws=0, seed=SEED, options=options)
    assert result, result
    assert result.covered[action]


@pytest.mark.parametrize("run", sorted((EXAMPLE / "runs").iterdir()), ids=lambda run: run.stem)
def test_a_saved_run_fails(run):
    program, spec, message = RUNS[run.stem]
    assert message in replayed(spec, DRIVERS[spec], program, run).failure.message
