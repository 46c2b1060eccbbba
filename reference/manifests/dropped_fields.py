"""Recognises the fields of a manifest that the API server drops, because they are misplaced or misspelled.

A name that means nothing anywhere may belong to a newer release, so it is not assumed to be dropped.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator
from typing import Final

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
_NESTED: Final = frozenset(
    """
    namespace labels annotations nodeAffinity podAffinity podAntiAffinity matchLabels privileged runAsUser runAsGroup
    fsGroup minAvailable minResources
    """.split()  # noqa: SIM905 - a table of words
)
"""Other members of metadata, affinity and the like, which a wrong indentation moves up."""
_SIMILAR: Final = 0.85  # float: a similarity of names


def dropped(path: str, key: str, valid: Collection[str]) -> str:
    """Return the warning about a field that has no effect."""
    hint = f" (did you mean {meant}?)" if (meant := _meant(key, valid)) else ""
    return f"{path}.{key} is no field there{hint}: the API server drops it, or refuses it under strict validation"


def is_mistake(key: str, valid: Collection[str], elsewhere: Collection[str]) -> bool:
    """Return whether a key that is not ``valid`` belongs in another place, or is a misspelling."""
    return any(key in each for each in (elsewhere, _CONTAINER, _RESOURCES, _OBJECT, _NESTED)) or bool(
        _meant(key, valid)
    )


def _meant(key: str, valid: Collection[str]) -> str:
    """A longer name that contains a valid one, such as ``priorityClassRef``, is how APIs grow."""
    names = {each.lower(): each for each in valid if each not in key or len(key) <= len(each) + 1}
    return next((names[each] for each in difflib.get_close_matches(key.lower(), names, 1, _SIMILAR)), "")


def dropped_in_pod(pod: Field, elsewhere: Collection[str]) -> Iterator[str]:
    """Yield the mistakes in a pod or a template, apart from the members of its spec."""
    places: list[tuple[str, Collection[str], frozenset[str]]] = [("pod", pod.mapping(), _OBJECT)]
    for container in section(pod, "spec").list_of("containers"):
        places.append(("container", container.mapping(), _CONTAINER))
        places.append(("resources", mapping_at(container, "resources"), _RESOURCES))
    for path, keys, valid in places:
        for key in (each for each in keys if each not in valid):
            if valid is _RESOURCES or is_mistake(key, valid, elsewhere):
                yield dropped(path, key, valid)
