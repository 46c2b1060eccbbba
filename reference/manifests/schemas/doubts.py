"""Turns the mistakes of manifests and configurations that were never applied into doubts.

The API server refuses such an object, or drops the key and so does not do what its author meant. Either way the
answer about it is unknown. The doubt is for the gangs that the object belongs to, or else for all that it can affect:
those of its namespace if it is a ResourceQuota, and every gang if it is a Node.

An object that came from an API server was validated there. A key that our table lacks is then a newer field, and
no mistake, so such objects are not checked.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.templates import section, text_at
from reference.manifests.notices import Notices
from reference.manifests.schemas.mistakes import EITHER_WAY, Mistake, object_mistakes
from reference.manifests.validation import name_refusals
from reference.manifests.workloads import ADAPTERS
from reference.parsing.document import Field

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_OF_A_NAMESPACE: Final = frozenset(
    {
        "CompositePodGroup", "LimitRange", "LocalQueue", "PersistentVolumeClaim", "PodGroup", "ResourceClaim",
        "ResourceClaimTemplate", "ResourceQuota", "TrainingRuntime", "Workload",
    }
)  # fmt: skip
"""The kinds that only the gangs of their own namespace use."""
_GROUPS: Final = ("CompositePodGroup", "PodGroup", "Workload")
"""The kinds that give a gang their name."""


def note_manifests(contents: Contents) -> bool:
    """Report the mistakes of the objects that were never applied, once all gangs are read.

    Return whether there is such an object, other than a Node.
    """
    scopes = _Scopes(contents)
    manifests = [obj for obj in (*contents.index.objects(), *contents.daemon_sets) if not is_stored(obj.field)]
    for obj in manifests:
        for mistake in _mistakes(obj):
            scopes.note(obj, mistake.field, mistake.caveat())
    return any(obj.kind != "Node" for obj in manifests)


def _mistakes(obj: Object) -> Iterator[Mistake]:
    yield from object_mistakes(obj.field, obj.group, obj.kind)
    for text in name_refusals(obj):
        yield Mistake(field=obj.name_field(), subject="metadata.name", text=text)
    if obj.kind == "AppWrapper":  # its schema allows any components
        for component in obj.spec.list_of("components"):
            template = section(component, "template")
            group = text_at(template, "apiVersion").rpartition("/")[0]
            yield from object_mistakes(template, group, text_at(template, "kind"))


class _Scopes:
    """Knows the gangs that a mistake in an object concerns."""

    def __init__(self, contents: Contents) -> None:
        self._members = contents.members
        self._notices: Notices = contents.notices

    @cached_property
    def _gangs(self) -> dict[int, dict[str, None]]:
        """By the number of an object, the gangs whose waiting pods come from it."""
        found: dict[int, dict[str, None]] = {}
        for gang, pods in self._members.items():
            for pod in pods:
                if pod.is_waiting:
                    owners = (pod.workload.source, *pod.workload.embedded) if pod.workload else ()
                    for number in (pod.number, *(owner.number for owner in owners)):
                        found.setdefault(number, {})[gang] = None
        return found

    def note(self, obj: Object, field: Field, caveat: Caveat) -> None:
        """Attach the caveat to those gangs, and make it a finding."""
        is_group = obj.kind in _GROUPS and obj.full_name in self._members
        gangs = [obj.full_name] if is_group else self._gangs.get(obj.number, ())
        if gangs:
            self._notices.caveats.update({replace(caveat, gang=gang): None for gang in gangs})
        elif obj.kind in _OF_A_NAMESPACE:
            self._notices.namespace_caveats[obj.namespace, caveat] = None
        else:
            self._notices.caveats[caveat] = None
            if (obj.group, obj.kind) in ADAPTERS:  # the mistake may be why it has no waiting pods
                self._notices.unread_work.add(caveat.subject)
        self._notices.finding(field, caveat.text, of_key=True)


def note_configuration(config: Field, group: str, kind: str, index: Index) -> None:
    """Report the mistakes of a scheduler's configuration, unless it is in a ConfigMap of a live cluster."""
    if _is_in_use(config, index):
        return
    for mistake in object_mistakes(config, group, kind):
        caveat = Caveat(mistake.subject, mistake.text, effects=EITHER_WAY)
        index.notices.caveats[caveat] = None
        index.notices.finding(mistake.field, mistake.text, of_key=True)


def _is_in_use(config: Field, index: Index) -> bool:
    host = config.document.host
    if host is None:
        return False
    live = (config_map.field for config_map in index.of(CORE, "ConfigMap") if is_stored(config_map.field))
    return any(field.document is host.document and field.path == host.path[: len(field.path)] for field in live)
