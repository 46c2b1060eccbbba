"""One adapter per workload kind. To add a kind, write a module and register it in ``ADAPTERS``."""

from reference.manifests.workloads.base import Adapter, GangRequest, PodSet, Workload

ADAPTERS: dict[tuple[str, str], Adapter] = {}
"""Adapters by API group and kind."""

__all__ = ["ADAPTERS", "Adapter", "GangRequest", "PodSet", "Workload"]
