"""Reads Kueue's Configuration from its ConfigMap."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from reference.cluster import Caveat, Operator, Requirement
from reference.cluster.settings.kueue import FairStrategy, KueueSettings
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import NAMESPACE_NAME, read_label_selector
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import section
from reference.manifests.quantity import base_name
from reference.manifests.workloads.cron import RUN_KINDS
from reference.parsing.document import Field, embedded_yaml

_NOT_MODELLED: Final = {
    "waitForPodsReady": "a Workload whose pods do not start keeps its quota and blocks no other admission",
    "resources.transformations": "quota is charged for the resources that the pods request",
    "resources.deviceClassMappings": "claimed devices need no quota",
    "featureGates": "the defaults of Kueue 0.17 apply",
}
_NOT_SYSTEM: Final = Requirement(NAMESPACE_NAME, Operator.NOT_IN, ("kube-system", "kueue-system"))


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


def manages_unlabelled(index: Index) -> Callable[[Pod], bool]:
    """Return a test for the pods that Kueue holds without a queue label, under ``manageJobsWithoutQueueName``."""
    config = next(_documents(index), None)
    if config is None or not config.optional("manageJobsWithoutQueueName", Field.boolean, False):
        return lambda pod: False
    frameworks = section(config, "integrations").list_of("frameworks")
    kinds = {each.string().rpartition("/")[2].lower() for each in frameworks} or {"job"}
    stated = config.get("managedJobsNamespaceSelector")
    selector = read_label_selector(stated) if stated else (_NOT_SYSTEM,)

    def manages(pod: Pod) -> bool:
        kind = pod.workload.source.kind if pod.workload else "Pod"
        known = index.find(CORE, "Namespace", pod.namespace)
        labels = {**(known.labels().raw if known else {}), NAMESPACE_NAME: pod.namespace}
        return RUN_KINDS.get(kind, kind).lower() in kinds and all(each.matches(labels) for each in selector)

    return manages


def _is_enabled(config: Field, key: str) -> bool:
    """v1beta1 has a field ``enable``. In later versions, the presence of the section enables it."""
    stated, is_old = config.get(key), config.optional("apiVersion", Field.string, "").endswith("/v1beta1")
    return stated is not None and stated.optional("enable", Field.boolean, not is_old)


def _documents(index: Index) -> Iterator[Field]:
    for each in index.of(CORE, "ConfigMap"):
        text = section(each.field, "data").get("controller_manager_config.yaml")
        if text is not None and "config.kueue.x-k8s.io" in text.string():
            yield from embedded_yaml(text)
