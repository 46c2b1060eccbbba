"""A crashed autoscaler scales nothing, and a restarted one knows only what the cloud and the GCS list."""

import json

import pytest

from reference.parsing.roots import json_field
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.script import play

TYPES = {"head": {"resources": {}, "max": 1}, "A": {"resources": {"CPU": 1}, "max": 2}}
START = [
    {"op": "cloud_instance", "id": "c0", "type": "head", "kind": "HEAD"},
    {"op": "ray_node", "id": "n0", "cloud_instance": "c0", "type": "head", "head": True},
    {"op": "demand", "requests": [{"resources": {"CPU": 1}, "count": 1}]},
]
LOOP, CRASH, RESTART = ({"op": op} for op in ("loop", "crash", "restart"))
ARRIVAL = {"op": "cloud_instance", "id": "c1", "type": "A"}


@pytest.mark.parametrize("edition", Edition)
@pytest.mark.parametrize(
    ("steps", "launches", "worker"),
    [
        pytest.param([CRASH, LOOP, RESTART, LOOP], [0, 1], "REQUESTED", id="demand waits for the restart"),
        pytest.param([LOOP, CRASH, ARRIVAL, RESTART, LOOP], [1, 0], "ALLOCATED", id="an instance is adopted"),
        pytest.param([LOOP, CRASH, RESTART, LOOP], [1, 1], "REQUESTED", id="an unlisted launch is repeated"),
    ],
)
def test_a_restart(edition, steps, launches, worker):
    script = {"cluster": {"node_types": TYPES}, "steps": [*START, *steps]}
    loops = play(json_field(json.dumps(script), "script"), edition)
    assert [len(each["launches"]) for each in loops] == launches
    assert list(loops[-1]["instances"].values()) == ["RAY_RUNNING", worker]


@pytest.mark.parametrize(
    ("between", "terminations"), [([], ["worker"]), ([CRASH, RESTART], [])], ids=["runs", "restarts"]
)
def test_a_restart_forgets_how_long_a_pending_node_was_unneeded(between, terminations):
    types = {"head": {"resources": {"CPU": 1}, "max": 1}, "A": {"resources": {"CPU": 1}, "max": 5}}
    steps = [
        {"op": "cloud_instance", "id": "head", "type": "head", "kind": "HEAD"},
        {"op": "ray_node", "id": "n0", "cloud_instance": "head", "type": "head", "head": True},
        {"op": "cloud_instance", "id": "worker", "type": "A", "running": True, "kind": "WORKER"},
    ]
    script = {"cluster": {"node_types": types, "pending_idle_timeout_s": 3}, "steps": [*steps, LOOP, *between, LOOP]}
    loops = play(json_field(json.dumps(script), "script"), Edition.CURRENT)
    assert loops[-1]["terminations"] == terminations
