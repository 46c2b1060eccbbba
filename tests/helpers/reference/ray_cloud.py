"""Applies the requests that Ray's autoscaler has made of a fake cloud."""

from collections.abc import Mapping
from dataclasses import replace

from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.fake import FakeCloud, FakeGcs
from reference.schedulers.ray.instance_manager.observed import RayNode, RayNodeStatus


def carry_out(cloud: FakeCloud, gcs: FakeGcs, resources: Mapping[str, Mapping[str, Amount]]) -> None:
    """Apply all recorded drains, terminations and launches. A new node has the ``resources`` of its type, all free."""
    for name, _ in gcs.drained:
        if name in gcs.nodes and name not in gcs.refuses:
            gcs.nodes[name] = replace(gcs.nodes[name], status=RayNodeStatus.DEAD)
    for name in cloud.terminations:
        cloud.instances.pop(name, None)
        gcs.nodes = {key: node for key, node in gcs.nodes.items() if node.cloud_instance != name}
    for _, node_type, count in cloud.launches:
        for _ in range(count):
            made = cloud.start(node_type)
            total = resources[node_type]
            gcs.nodes[f"n-{made.id}"] = RayNode(f"n-{made.id}", made.id, node_type, total=total, available=total)
    gcs.drained, cloud.terminations, cloud.launches = [], [], []
