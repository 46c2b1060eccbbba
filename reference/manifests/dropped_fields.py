"""Recognises the fields of a manifest that the API server drops, because they are misplaced or misspelled.

Such a gang is refused, or runs without what its author meant, so we cannot say whether it starts.
A name that means nothing anywhere may belong to a newer release, so it is not assumed to be dropped.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator, Mapping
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
_AFFINITIES: Final = frozenset({"nodeAffinity", "podAffinity", "podAntiAffinity"})
_TERMS: Final = frozenset(
    {"requiredDuringSchedulingIgnoredDuringExecution", "preferredDuringSchedulingIgnoredDuringExecution"}
)
_METADATA: Final = frozenset({"namespace", "labels", "annotations"})
_OF_A_ROLE: Final = frozenset({"replicas", "minReplicas", "maxReplicas", "minAvailable", "numOfHosts"})
_NODE: Final = frozenset({"taints", "unschedulable"})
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
    | {"metadata", "minMember", "parallelism", "priorityClassName", "queue", "spec", "tolerations"}
)
"""With one of these, a gang that waits might start."""
_SIMILAR: Final = 0.85  # float: a similarity of names


def dropped(path: str, key: str, valid: Collection[str]) -> Caveat:
    """Return the caveat about a field that has no effect."""
    hint = f" (did you mean {meant}?)" if (meant := likely_meant(key, valid)) else ""
    text = f"{path}.{key} is no field there{hint}: the API server drops it, or refuses it under strict validation"
    effects = Effect.BLOCKS | Effect.ADMITS if (meant or key) in _MAY_HELP else Effect.BLOCKS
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
    places = [("pod", pod.mapping(), _OBJECT), *_rules_in(spec)]
    yield from _misspelt("metadata", mapping_at(pod, "metadata"), _METADATA)
    for container in (*spec.list_of("initContainers"), *spec.list_of("containers")):
        places.append(("container", container.mapping(), _CONTAINER))
        places.append(("resources", mapping_at(container, "resources"), _RESOURCES))
    for path, keys, valid in places:
        for key in (each for each in keys if each not in valid):
            if valid is _RESOURCES or is_mistake(key, valid, elsewhere):
                yield dropped(path, key, valid)


def misspelt_in_object(obj: Field) -> Iterator[Caveat]:
    """Yield the misspellings at the top of an object, and in its metadata."""
    yield from _misspelt("object", obj.mapping(), _OBJECT)
    yield from _misspelt("metadata", mapping_at(obj, "metadata"), _METADATA)


def misspelt_in_roles(obj: Field) -> Iterator[Caveat]:
    """Yield the misspellings beside each pod template of a workload."""
    for key, role in _roles_in(mapping_at(obj, "spec")):
        if isinstance(role, dict):
            yield from _misspelt(key, role, _OF_A_ROLE)


def _misspelt(path: str, keys: Collection[str], valid: Collection[str]) -> Iterator[Caveat]:
    """``valid`` has only the fields that matter, so other names are no mistake."""
    return (dropped(path, key, valid) for key in keys if key not in valid and likely_meant(key, valid))


def refuse_misspelt_node(node: Field) -> None:
    """Raise ManifestError. Nobody applies a hand-written Node, so nothing else would notice a lost taint or label."""
    for holder, valid in ((node, _OBJECT), (section(node, "metadata"), _METADATA), (section(node, "spec"), _NODE)):
        for key, value in holder.members():
            if key not in valid and (meant := likely_meant(key, valid)):
                raise value.invalid(f"a Node has no field {key}; did you mean {meant}?")


def _roles_in(spec: Mapping[str, object]) -> Iterator[tuple[str, object]]:
    for key, value in spec.items():
        if key in ("tasks", "replicatedJobs", "workerGroupSpecs") and isinstance(value, list):
            yield from ((key, role) for role in value)
        elif key.endswith("ReplicaSpecs") and isinstance(value, dict):
            yield from ((key, role) for role in value.values())
        elif key in ("rayClusterSpec", "rayClusterConfig") and isinstance(value, dict):
            yield from _roles_in(value)


def _rules_in(spec: Field) -> Iterator[tuple[str, Mapping[str, object], frozenset[str]]]:
    if affinity := mapping_at(spec, "affinity"):
        yield "affinity", affinity, _AFFINITIES
        yield from ((kind, mapping_at(spec, "affinity", kind), _TERMS) for kind in sorted(_AFFINITIES))
