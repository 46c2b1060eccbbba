"""Lists of Kubernetes objects that together use every reader."""

import functools
from dataclasses import replace
from pathlib import Path
from typing import Any

from reference.cluster import Cluster
from reference.manifests import System
from reference.manifests.cluster_reading import read_cluster
from reference.manifests.collect import Collection
from reference.parsing.roots import value_field, yaml_fields
from tests.helpers.gangproof.live_objects import live_objects
from tests.helpers.paths import ROOT

NODES = [
    {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "status": {"allocatable": {"cpu": 8}},
    }
    for name, labels in (("n1", {}), ("n2", {"disk": "ssd"}))
]


def _values(file: Path) -> list[Any]:
    return [each.value for each in yaml_fields(file.read_text(), "")]


def _flat(values: list[Any]) -> list[dict[str, Any]]:
    return [obj for each in values for obj in (_flat(each["items"]) if "items" in each else [each])]


@functools.cache
def samples() -> dict[str, tuple[list[dict[str, Any]], System | None]]:
    """Return objects as an API server lists them, with the scheduler to read them for."""
    every_kind = _values(ROOT / "tests/data/every_kind.yaml")[0]
    found = {
        f"every kind for {each}": (every_kind, System(each)) for each in ("yunikorn", "volcano", "kueue", "kubernetes")
    }
    found["live"] = live_objects(), None
    for case in _values(ROOT / "tests/reference/manifests/data/systems/cases.yaml")[0]:
        if all("apiVersion" in each for each in _flat(case["objects"])):
            found[case["id"]] = [*NODES, *_flat(case["objects"])], None
    return found


def read(objects: list[dict[str, Any]], system: System | None) -> Cluster:
    """Read objects without a file, so that no parser prunes them.

    They stand for those of a live cluster, even without a uid, so an unknown key is no mistake.
    """
    collection = Collection()
    collection.add_document(value_field({"kind": "List", "items": objects}), True)
    collection.finish()
    cluster = read_cluster(collection, system)
    mistakes = [caveat for caveat in cluster.caveats if " is no field of " in caveat.text]
    return replace(
        cluster,
        caveats=tuple(caveat for caveat in cluster.caveats if caveat not in mistakes),
        unread_work=tuple(sorted(set(cluster.unread_work) - {caveat.subject for caveat in mistakes})),
    )
