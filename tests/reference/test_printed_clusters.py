"""Hypothesis prints a failing cluster as Python, without the defaults."""

import sys

from hypothesis import given, settings
from hypothesis.vendor.pretty import pretty

from reference.cluster import Cluster
from reference.cluster.features import Feature
from tests.helpers.reference.rich_clusters import rich_clusters


@settings(max_examples=15)
@given(rich_clusters(frozenset(Feature)))
def test_the_printed_cluster_is_the_same_without_its_defaults(cluster: Cluster) -> None:
    modules = [module for name, module in sys.modules.items() if name.startswith("reference.cluster.")]
    names = {name: value for module in modules for name, value in vars(module).items()}
    printed = pretty(cluster)
    assert eval(printed, names) == cluster  # noqa: S307 - our own output
    assert not any(f"{field}=" in printed for field in ("settings", "can_preempt", "host_ports", "node_pools"))
