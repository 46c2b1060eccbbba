"""`--anonymize` changes the names and nothing else."""

from __future__ import annotations

import json
import re
from typing import Any

from hypothesis import given
from hypothesis import strategies as st
from live_objects import make
from sample_clusters import read, samples

from gangproof.api.snapshot import Snapshot
from gangproof.api.snapshot.redact import redact
from reference.cluster import Cluster


def anonymized(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return Snapshot({"all": list(filter(None, map(redact, objects)))}).anonymized().objects["all"]


def outline(cluster: Cluster) -> list[Any]:
    """Describe a cluster by positions in the order of names."""
    queues, nodes = [each.name for each in cluster.queues], sorted(cluster.nodes, key=lambda node: node.name)
    gangs = [
        (
            (each.state, each.minimum, each.lifetime, each.hold and each.hold.code, each.definition.submitted),
            (each.definition.priority, each.definition.queue in queues and queues.index(each.definition.queue)),
            [
                (group.min_member, sorted(group.pod_resource.values()), [n.admits(group.constraints) for n in nodes])
                for group in each.definition.task_groups
            ],
        )
        for _, each in sorted(cluster.gangs().items())
    ]
    return [gangs, [sorted(each.maximum.values()) for each in cluster.queues], len(cluster.caveats)]


def test_the_cluster_is_the_same_but_for_its_names() -> None:
    for name, (objects, system) in samples().items():
        assert outline(read(anonymized(objects), system)) == outline(read(objects, system)), name


def test_no_name_survives() -> None:
    text = json.dumps(anonymized(samples()["every kind for kueue"][0]))
    names = "acme billing payroll finance alice analysts quants zurich cruncher gold blue ledger urgent 7700 20-30 fpga"
    assert re.findall(names.replace(" ", "|"), text, re.IGNORECASE) == []


words = st.sampled_from(["master", "mast", "masters", "default", "0", "12", "1a"]) | st.text(
    "amz09", min_size=1, max_size=4
)


@given(st.sets(st.lists(words, min_size=1, max_size=3).map("-".join), max_size=8))
def test_names_stay_distinct_and_in_order(names: set[str]) -> None:
    new = [each["metadata"]["name"] for each in anonymized([make("v1", "Node", name) for name in sorted(names)])]
    assert new == sorted(set(new))
