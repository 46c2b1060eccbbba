"""Reads Kueue's Configuration from its ConfigMap."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from reference.cluster import Caveat
from reference.cluster.settings.kueue import FairStrategy, KueueSettings
from reference.manifests.index import Index
from reference.manifests.objects import CORE
from reference.manifests.quantity import base_name
from reference.manifests.templates import section
from reference.parsing.document import Field, embedded_yaml

_NOT_MODELLED: Final = {
    "waitForPodsReady": "a Workload whose pods do not start keeps its quota and blocks no other admission",
    "manageJobsWithoutQueueName": "jobs without a queue label or a Workload need no quota",
    "resources.transformations": "quota is charged for the resources that the pods request",
    "resources.deviceClassMappings": "claimed devices need no quota",
    "featureGates": "the defaults of Kueue 0.17 apply",
}


def read_configuration(index: Index) -> KueueSettings:
    """Return the settings of the installation, without queues or Workloads."""
    config = next(_documents(index), None)
    if config is None:
        return KueueSettings()
    for path, consequence in _NOT_MODELLED.items():
        stated = section(config, *path.split("."))
        if stated.value and (path != "waitForPodsReady" or _is_enabled(config, path)):
            index.notices.caveat(stated, Caveat(path, f"Kueue's setting {path} is not modelled: {consequence}"))
    strategies = tuple(s.choice(FairStrategy) for s in section(config, "fairSharing").list_of("preemptionStrategies"))
    prefixes = section(config, "resources").list_of("excludeResourcePrefixes")
    return KueueSettings(
        fair_sharing=(strategies or tuple(FairStrategy)) if _is_enabled(config, "fairSharing") else (),
        excluded_prefixes=tuple(base_name(each.name()) for each in prefixes),
        is_configured=True,
    )


def _is_enabled(config: Field, key: str) -> bool:
    """v1beta1 has a field ``enable``. In later versions, the presence of the section enables it."""
    stated, is_old = config.get(key), config.optional("apiVersion", Field.string, "").endswith("/v1beta1")
    return stated is not None and stated.optional("enable", Field.boolean, not is_old)


def _documents(index: Index) -> Iterator[Field]:
    for each in index.of(CORE, "ConfigMap"):
        text = section(each.field, "data").get("controller_manager_config.yaml")
        if text is not None and "config.kueue.x-k8s.io" in text.string():
            yield from embedded_yaml(text)
