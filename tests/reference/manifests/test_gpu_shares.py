"""The share of a GPU that a running pod of KAI holds is not counted, so it must not pass for free room."""

from pathlib import Path
from typing import Any

import gangproof
from tests.helpers.gangproof.review_objects import obj, written

GPU = "nvidia.com/gpu"


def gpu_node(name: str) -> dict[str, Any]:
    return obj(
        "v1", "Node", name, {"labels": {"name": name}}, status={"allocatable": {"cpu": "8", "pods": "9", GPU: "1"}}
    )


def pod(name: str, limits: dict[str, int], annotations: dict[str, str], **spec: Any) -> dict[str, Any]:
    metadata = {"labels": {"kai.scheduler/queue": "team"}, "annotations": annotations}
    containers = [{"name": "main", "resources": {"limits": limits}}]
    return obj("v1", "Pod", name, metadata, spec={"schedulerName": "kai-scheduler", "containers": containers, **spec})


def in_doubt(folder: Path, gpu_limit: int) -> set[str]:
    unlimited = {"quota": -1, "limit": -1}
    resources = {"cpu": unlimited, "memory": unlimited, "gpu": {"quota": -1, "limit": gpu_limit}}
    objects = [
        gpu_node("shared"),
        gpu_node("free"),
        obj("scheduling.run.ai/v2", "Queue", "team", spec={"resources": resources}),
        pod("holder", {"cpu": 1}, {"gpu-fraction": "0.7"}, nodeName="shared"),
        pod("beside", {GPU: 1}, {}, nodeSelector={"name": "shared"}),
        pod("elsewhere", {GPU: 1}, {}, nodeSelector={"name": "free"}),
        pod("cpus", {"cpu": 1}, {}),
    ]
    doubts = gangproof.schedule(written(folder / "cluster.json", objects)).doubts
    return {gang for gang, doubt in doubts.items() if "gpu-fraction" in doubt}


def test_only_a_gang_that_may_need_that_gpu_is_in_doubt(tmp_path: Path) -> None:
    assert in_doubt(tmp_path, gpu_limit=-1) == {"default/beside"}


def test_the_share_also_counts_against_a_limit(tmp_path: Path) -> None:
    assert in_doubt(tmp_path, gpu_limit=2) == {"default/beside", "default/elsewhere"}
