"""Recognises the fields of a manifest that the API server drops, because they are misplaced or misspelled.

Such a gang is refused, or runs without what its author meant, so we cannot say whether it starts.
A name that means nothing anywhere may belong to a newer release, so it is not assumed to be dropped.
"""

from __future__ import annotations

import difflib
import functools
from collections.abc import Collection, Iterator
from typing import Final

from reference.cluster import Caveat, Effect
from reference.errors import is_typo
from reference.manifests.core.templates import mapping_at, section
from reference.parsing.document import Field

_CONTAINER: Final = frozenset(
    """
    name image command args workingDir ports envFrom env resources resizePolicy restartPolicy restartPolicyRules
    volumeMounts volumeDevices livenessProbe readinessProbe startupProbe lifecycle terminationMessagePath
    terminationMessagePolicy imagePullPolicy securityContext stdin stdinOnce tty
    """.split()  # noqa: SIM905 - a table of words
)
_RESOURCES: Final = frozenset({"limits", "requests", "claims"})
_OBJECT: Final = frozenset({"apiVersion", "kind", "metadata", "spec", "status"})
_METADATA: Final = frozenset({"namespace", "labels", "annotations"})
_OF_A_ROLE: Final = frozenset({"count", "replicas", "minReplicas", "maxReplicas", "minAvailable", "numOfHosts"})
_MEMBERS: Final = {
    parent: frozenset(members.split())
    for parents, members in {
        "object pod": " ".join(_OBJECT),
        "metadata": " ".join(_METADATA),
        "ReplicaSpecs podSets replicatedJobs tasks workerGroupSpecs": " ".join({*_OF_A_ROLE, "topologyRequest"}),
        "spec": "completions hard parallelism taints unschedulable",
        "containers flavors initContainers": "resources",
        "leaderWorkerTemplate": "size leaderTemplate",
        "trainer": "numNodes resourcesPerNode",
        "driver executor": "instances cores memory memoryOverhead",
        "affinity": "nodeAffinity podAffinity podAntiAffinity",
        "nodeAffinity podAffinity podAntiAffinity": (
            "requiredDuringSchedulingIgnoredDuringExecution preferredDuringSchedulingIgnoredDuringExecution"
        ),
        "requiredDuringSchedulingIgnoredDuringExecution topologySpreadConstraints": "labelSelector minDomains",
        "labelSelector namespaceSelector nodeSelectorTerms": "matchLabels matchExpressions matchFields",
        "taints tolerations": "operator value effect",
        "ports": "hostPort",
        "runPolicy": "schedulingPolicy suspend",
        "schedulingPolicy": "minAvailable minResources priorityClass queue",
        "schedulingConstraints": "topology",
        "schedulingGroup": "podGroupName",
        "topologyRequest": "required preferred",
        "networkTopology": "highestTierAllowed",
        "resourceGroups": "flavors coveredResources",
        "resources": "limits requests nominalQuota borrowingLimit lendingLimit",
        "preemption": "withinClusterQueue reclaimWithinCohort borrowWithinCohort",
        "guarantee": "resource",
    }.items()
    for parent in parents.split()
}
"""By the name of a field, those of its members that can decide whether a gang starts. It may have others."""
_NESTED: Final = frozenset(
    """
    namespace labels annotations nodeAffinity podAffinity podAntiAffinity matchLabels privileged runAsUser runAsGroup
    fsGroup minAvailable minResources
    """.split()  # noqa: SIM905 - a table of words
)
"""Other members of metadata, affinity and the like, which a wrong indentation moves up."""
_MAY_HELP: Final = (
    _METADATA
    | _OF_A_ROLE
    | _MEMBERS["tolerations"]
    | _MEMBERS["preemption"]
    | {"flavors", "metadata", "minMember", "nominalQuota", "parallelism", "parentCompositePodGroupName", "podGroupName"}
    | {"namespaceSelector", "priorityClassName", "queue", "queueName", "resourceGroups", "spec", "tolerations"}
)
"""With one of these, a gang that waits might start."""
EITHER_WAY: Final = Effect.BLOCKS | Effect.ADMITS | Effect.LIFTS_HOLD
_SIMILAR: Final = 0.85  # float: a similarity of names


def dropped(path: str, key: str, valid: Collection[str]) -> Caveat:
    """Return the caveat about a field that has no effect."""
    hint = f" (did you mean {meant}?)" if (meant := likely_meant(key, valid)) else ""
    text = f"{path}.{key} is no field there{hint}: the API server drops it, or refuses it under strict validation"
    may_help = (meant or key) in _MAY_HELP or path == "flavors"
    effects = EITHER_WAY if may_help else Effect.BLOCKS
    return Caveat(f"{path}.{key}", text, effects=effects, is_about_input=True)


def is_mistake(key: str, valid: Collection[str], elsewhere: Collection[str]) -> bool:
    """Return whether a key that is not ``valid`` belongs in another place, or is a misspelling."""
    return any(key in each for each in (elsewhere, _CONTAINER, _RESOURCES, _OBJECT, _NESTED)) or bool(
        likely_meant(key, valid)
    )


def likely_meant(key: str, valid: Collection[str]) -> str:
    """Return the name that ``key`` misspells, or "". A longer name, such as ``priorityClassRef``, is how APIs grow."""
    names = {each.lower(): each for each in valid if each not in key or len(key) <= len(each) + 1}
    typos = [name for name in names if is_typo(key.lower(), name)]
    return next((names[each] for each in typos or difflib.get_close_matches(key.lower(), names, 1, _SIMILAR)), "")


def dropped_in_pod(pod: Field, elsewhere: Collection[str]) -> Iterator[Caveat]:
    """Yield the mistakes in a pod or a template, apart from the members of its spec."""
    spec = section(pod, "spec")
    places = [("pod", pod.mapping(), _OBJECT)]
    for container in (*spec.list_of("initContainers"), *spec.list_of("containers")):
        places.append(("containers", container.mapping(), _CONTAINER))
        places.append(("resources", mapping_at(container, "resources"), _RESOURCES))
    for path, keys, valid in places:
        for key in (each for each in keys if each not in valid):
            if valid is _RESOURCES or is_mistake(key, valid, elsewhere):
                yield dropped(path, key, valid)
    yield from misspelt_below("pod", pod.value)


def misspelt_below(name: str, value: object) -> Iterator[Caveat]:
    """Yield the misspellings in the value of a field, at any depth."""
    if isinstance(value, list):
        for element in value:
            yield from misspelt_below(name, element)
    elif isinstance(value, dict):
        for key, member in value.items():
            if name in _MEMBERS and _is_misspelt(name, str(key)):
                yield dropped(name, key, _MEMBERS[name])
            if isinstance(member, dict) and str(key).endswith("ReplicaSpecs"):  # its members are roles
                yield from misspelt_below("ReplicaSpecs", list(member.values()))
            elif isinstance(member, dict | list):
                yield from misspelt_below(key, member)


@functools.lru_cache(maxsize=1024)
def _is_misspelt(parent: str, key: str) -> bool:
    return key not in _MEMBERS[parent] and bool(likely_meant(key, _MEMBERS[parent]))


def refuse_misspelt(obj: Field, kind: str) -> None:
    """Raise ManifestError for a slip in a hand-written object that decides the room, and has no gang to doubt."""
    if kind in ("Node", "ResourceQuota") or (kind == "Pod" and obj.peek("spec", "nodeName")):
        for caveat in misspelt_below("object", obj.value):
            raise obj.invalid(caveat.text)
