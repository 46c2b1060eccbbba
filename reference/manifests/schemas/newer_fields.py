"""The keys of a live object that no schema in our table has.

The API server has validated such an object, so the key is a newer field and no mistake. But the object may also be a
copy from ``kubectl get`` that someone has edited, or that what-if has patched. Nothing tells the two apart, and in both
we do not know what the key is meant to do. So it is a doubt, unless it lies in a part that no scheduler reads:

    spec.template.spec.containers.resource                  a doubt
    spec.template.spec.containers.securityContext.sandbox   harmless

An item of a dump is seldom edited, and must read the same as in a snapshot, which drops most of a container. So there
we look only where rules for scheduling are, and the first of these keys is no doubt either.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat
from reference.manifests.schemas.mistakes import EITHER_WAY, object_mistakes
from reference.parsing.document import Field
from reference.parsing.pruning import CONTAINER_RUNTIME_FIELDS

_HARMLESS_PARTS: Final = frozenset(
    {
        *CONTAINER_RUNTIME_FIELDS,
        # Of a pod.
        "dnsConfig", "ephemeralContainers", "hostAliases", "imagePullSecrets",
        # Of its volumes.
        "configMap", "downwardAPI", "emptyDir", "hostPath", "projected", "secret",
        # Of any object.
        "managedFields", "ownerReferences", "status",
        # Of the configuration of kube-scheduler or Kueue.
        "clientConnection", "health", "internalCertManagement", "leaderElection", "metrics", "tls", "webhook",
    }
)  # fmt: skip
"""Whatever is new below these keys changes how a program runs, or is only reported, and places no pod."""
_KINDS_OF_RULES: Final = frozenset(
    {
        "ClusterQueue", "Cohort", "CompositePodGroup", "ElasticQuota", "HyperNode", "LimitRange", "LocalQueue",
        "PodDisruptionBudget", "PodGroup", "Queue", "ResourceFlavor", "ResourceQuota", "Topology",
    }
)  # fmt: skip
"""The kinds whose whole spec is about scheduling."""
_PLACEMENT: Final = frozenset({"affinity", "tolerations", "topologySpreadConstraints"})
_HOLDERS_OF_RULES: Final = frozenset(
    {
        "spec", "resources", "driver", "executor", "headGroupSpec", "leaderWorkerTemplate", "podSets",
        "rayClusterConfig", "rayClusterSpec", "replicatedJobs", "runPolicy", "tasks", "workerGroupSpecs",
    }
)  # fmt: skip
"""In a pod or a workload, the keys directly below these say how many pods there are and what they need."""
_STORAGE: Final = frozenset({"volumes", "volumeClaimTemplates"})
_EMPTY: Final[tuple[object, ...]] = (None, "", [], {})
"""An API server prints these for a field that is not set. A 0 or a false may well be a setting."""


def newer_fields(obj: Field, group: str, kind: str, *, is_in_dump: bool) -> Iterator[Caveat]:
    """Yield a doubt for each unknown key of a live object that may change an answer."""
    whole = obj.mapping()
    checked = {key: whole[key] for key in ("apiVersion", "spec") if key in whole} if is_in_dump else whole
    for mistake in object_mistakes(replace(obj, value=checked), group, kind):
        if not mistake.is_unknown_key or mistake.field.value in _EMPTY:
            continue
        above = [step for step in mistake.field.path[len(obj.path) : -1] if isinstance(step, str)]
        if _HARMLESS_PARTS.isdisjoint(above) and (not is_in_dump or _has_rules(kind, above)):
            text = f"{mistake.subject} is a newer field or a slip in an edited copy, and is not modelled"
            yield Caveat(mistake.subject, text, effects=EITHER_WAY, is_about_input=True)


def _has_rules(kind: str, path: Sequence[str]) -> bool:
    """Return whether the mapping at a path, which begins with ``spec``, has rules for scheduling."""
    if kind in _KINDS_OF_RULES or not _PLACEMENT.isdisjoint(path):
        return True
    return path[-1] in _HOLDERS_OF_RULES and _STORAGE.isdisjoint(path)
