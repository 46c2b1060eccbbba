"""The text of ``ray status -v``. The texts in ``tests/data`` are what Ray's own formatter makes of ``STATE``."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from gangproof.cli import run
from reference.errors import InputError
from reference.schedulers.ray.arithmetic import EXACT
from reference.schedulers.ray.request import NodeKind
from tests.helpers.paths import ROOT
from tests.helpers.reference.ray_files import load_files

CLUSTER = ROOT / "examples/raycluster/cluster.yaml"
TEXTS = {release: ROOT / f"tests/data/ray-status-{release}.txt" for release in ("2.48", "2.60")}
GIB, GROUP = 2**30, "ab" * 18


def node(name: str, kind: str, total: dict[str, float], free: dict[str, float], idle: int = 0) -> dict[str, Any]:
    status = {"status": "IDLE", "idle_duration_ms": idle} if idle else {"status": "RUNNING"}
    amounts = {"total_resources": total, "available_resources": free}
    return {"node_id": name, "instance_id": name, "ray_node_type_name": kind, **amounts, **status}


def asked(count: int, bundle: dict[str, float]) -> dict[str, Any]:
    return {"request": {"resources_bundle": bundle}, "count": count}


STATE = {
    "cluster_resource_state": {
        "node_states": [
            node("head", "headgroup", {"memory": 8 * GIB, "node:__internal_head__": 1}, {"memory": 7.5 * GIB}),
            node(
                "gpu1",
                "gpu",
                {"CPU": 16, "GPU": 4, f"GPU_group_{GROUP}": 3, f"GPU_group_0_{GROUP}": 3},
                {"CPU": 15.7, "GPU": 1, f"GPU_group_{GROUP}": 2, f"GPU_group_0_{GROUP}": 2},
            )
            | {"node_activity": ["Busy workers on node."]},
            node("cpu1", "cpu", {"CPU": 8}, {"CPU": 8}, idle=9000),
            node("cpu0", "cpu", {"CPU": 8}, {}) | {"status": "DEAD"},
        ],
        "pending_resource_requests": [asked(5, {"CPU": 8}), asked(2, {f"CPU_group_{GROUP}": 8})],
        "pending_gang_resource_requests": [
            {"details": "a:STRICT_SPREAD|PENDING", "requests": [{"resources_bundle": {"GPU": n}} for n in (2, 2, 1)]}
        ],
        "cluster_resource_constraints": [{"resource_requests": [asked(3, {"CPU": 2})]}],
    },
    "autoscaling_state": {
        "pending_instance_requests": [{"ray_node_type_name": "cpu", "count": 2}],
        "pending_instances": [{"ray_node_type_name": "cpu", "instance_id": "cpu2", "details": "Installing Ray"}],
    },
}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("release", TEXTS)
def test_the_text_is_what_ray_writes(ask_ray: Callable[..., list[dict[str, str]]], release: str) -> None:
    (theirs,) = ask_ray(release, "ray_peer.py", [{"status": STATE}])
    assert theirs["text"].splitlines()[1:] == TEXTS[release].read_text().splitlines()[1:]  # the first has the time


@pytest.mark.parametrize("release", TEXTS)
def test_nodes_and_demand_are_read(release: str) -> None:
    request, warnings = load_files([TEXTS[release], CLUSTER])
    assert [(i.name, i.status.value, i.available, i.idle_ms) for i in request.instances] == [
        ("cpu-launching-0", "REQUESTED", {}, 0),
        ("cpu2", "ALLOCATED", {}, 0),
        ("head", "RAY_RUNNING", {"memory": 7.5 * GIB}, 0),
        ("gpu1", "RAY_RUNNING", {"CPU": 15.7, "GPU": 1}, 0),
        ("cpu1", "RAY_RUNNING", {"CPU": 8}, 9000),
    ]
    assert [i.name for i in request.instances if i.kind is NodeKind.HEAD] == ["head"]
    assert [(dict(r.bundle), n) for r, n in request.requests] == [({"CPU": 8}, 5)]
    assert [(dict(r.bundle), n) for r, n in request.constraints] == [({"CPU": 2}, 3)]
    (gang,) = request.gangs
    assert [(dict(r.bundle), r.anti_affinity) for r in gang.requests] == [({"GPU": n}, "_PG_pg0") for n in (2, 2, 1)]
    for said in ("counts launch requests", "inside placement groups", "no labels"):
        assert any(said in each.message for each in warnings)
    assert load_files([CLUSTER, TEXTS[release]], EXACT)[0].instances[3].available["CPU"] == 157_000
    assert run(["schedule", "--policy", "ray", str(CLUSTER), str(TEXTS[release])]) == 0


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        (" 1 gpu", " 1 tpu", "a node type of the cluster"),
        ("/16.0 CPU\n", "/many CPU\n", "2.0/8.0 CPU"),
        ("STRICT_SPREAD", "NEAR", "STRICT_PACK"),
        ("7+ pending", "some pending", "tasks/actors"),
        ("* 2", "* 9999999", "1,000,000 bundles"),
        ("Node: cpu1", "Node: gpu1", "a unique id"),
    ],
)
def test_a_wrong_line_is_named(tmp_path: Path, old: str, new: str, said: str) -> None:
    text = TEXTS["2.60"].read_text()
    (tmp_path / "status").write_text(text.replace(old, new))
    with pytest.raises(InputError, match=said) as error:
        load_files([CLUSTER, tmp_path / "status"])
    assert error.value.line == text.partition(old)[0].count("\n") + 1


@pytest.mark.extended
def test_a_part_of_the_text_is_refused(tmp_path: Path) -> None:
    lines = TEXTS["2.60"].read_text().splitlines()
    for end in range(1, len(lines) - 1):
        (tmp_path / "status").write_text("\n".join(lines[:end]))
        with pytest.raises(InputError, match="ray status -v"):
            load_files([CLUSTER, tmp_path / "status"])


def test_it_needs_a_cluster_and_no_other_demand() -> None:
    with pytest.raises(InputError, match="beside it"):
        load_files([TEXTS["2.60"]])
    with pytest.raises(InputError, match="one request"):
        load_files([CLUSTER, *TEXTS.values()])
