"""Turns the mistakes of manifests and configurations that were never applied into doubts.

The API server refuses such an object, or drops the key and so does not do what its author meant. Either way the
answer about it is unknown. The doubt is for the gangs that the object belongs to, or else for all that it can affect:
those of its namespace if it is a ResourceQuota, and every gang if it is a Node.

An object that came from an API server was validated there. A key that our table lacks is then a newer field, and
no mistake. It is a doubt all the same (see ``newer_fields``), but no finding. The same holds for any object under a
release that is newer than the table.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_dumped, is_stored
from reference.manifests.core.templates import section, text_at
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.schemas.mistakes import EITHER_WAY, Mistake, object_mistakes
from reference.manifests.schemas.newer_fields import newer_field_doubt, newer_fields, slips
from reference.manifests.schemas.running_releases import RunningReleases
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
_LIMITS_AND_RULES: Final = frozenset(
    {
        "LimitRange", "LocalQueue", "Namespace", "Node", "PodDisruptionBudget", "PriorityClass", "ResourceFlavor",
        "ResourceQuota", "RuntimeClass", "Topology", "WorkloadPriorityClass",
    }
)  # fmt: skip
"""The kinds whose newer fields are looked for here even in a dump.

Those of waiting work and of queues are found by their readers, and those of pods, storage and devices by ``slips``.
"""


def note_manifests(contents: Contents) -> bool:
    """Report the mistakes of the objects that were never applied, once all gangs are read.

    Return whether the API server may still refuse one of them.
    """
    scopes, releases = _Scopes(contents), RunningReleases(contents.index)
    manifests: list[Object] = []
    live: list[Object] = []
    for obj in contents.index.objects():
        (live if is_stored(obj.field) else manifests).append(obj)
    manifests += [obj for obj in contents.unindexed.daemon_sets if not is_stored(obj.field)]
    for obj in manifests:
        for mistake in _mistakes(obj, releases):
            if mistake.is_unknown_key and releases.may_have_newer_keys(obj.group):
                caveat = newer_field_doubt(mistake)
                contents.diagnostics.add(mistake.field, caveat.text, caveat.text, of_key=True)
            else:
                caveat = mistake.caveat()
                contents.diagnostics.finding(mistake.field, caveat.text, of_key=True)
            scopes.note(obj, caveat)
    for obj in live:
        find_doubts = newer_fields if obj.kind in _LIMITS_AND_RULES or scopes.may_be_edited(obj) else slips
        for caveat in find_doubts(obj.field, obj.group, obj.kind):
            scopes.note(obj, caveat)
            contents.diagnostics.add(obj.field, caveat.text, f"caveat {caveat.subject}")
    return any(map(_may_be_refused, manifests))


def _may_be_refused(obj: Object) -> bool:
    """Nobody applies a Node, and a ConfigMap may have any data. An object with a time of creation exists already."""
    return obj.kind not in ("Node", "ConfigMap") and not obj.field.peek("metadata", "creationTimestamp")


def _mistakes(obj: Object, releases: RunningReleases) -> Iterator[Mistake]:
    yield from object_mistakes(obj.field, obj.group, obj.kind)
    yield from releases.mistakes(obj.field, obj.group, obj.kind)
    for text in name_refusals(obj):
        yield Mistake(field=obj.name_field(), subject="metadata.name", text=text)
    if obj.kind == "AppWrapper":  # its schema allows any components
        for component in obj.spec.list_of("components"):
            template = section(component, "template")
            group = text_at(template, "apiVersion").rpartition("/")[0]
            yield from object_mistakes(template, group, text_at(template, "kind"))


def _holds_room(obj: Object) -> bool:
    """Return whether its status says so. The mistake may hide that room from any gang, as a misspelt nodeName does."""
    if obj.kind == "Pod":
        return obj.field.peek("status", "phase") == "Running"
    return obj.kind == "ResourceClaim" and bool(obj.field.peek("status"))


class _Scopes:
    """Knows the gangs that a mistake in an object concerns."""

    def __init__(self, contents: Contents) -> None:
        self._members = contents.derived.members
        self._diagnostics: Diagnostics = contents.diagnostics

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

    @cached_property
    def _workloads_with_pods(self) -> set[int]:
        return {pod.workload.source.number for pods in self._members.values() for pod in pods if pod.workload}

    def may_be_edited(self, obj: Object) -> bool:
        """Return whether a live object is a document of its own, other than work that has pods."""
        if obj.kind == "Pod" or is_dumped(obj.field):
            return False
        return obj.number not in self._workloads_with_pods

    def note(self, obj: Object, caveat: Caveat) -> None:
        """Attach the caveat to those gangs."""
        is_group = obj.kind in _GROUPS and obj.full_name in self._members
        gangs = [obj.full_name] if is_group else self._gangs.get(obj.number, ())
        if _holds_room(obj):
            self._diagnostics.caveats[caveat] = None
        elif gangs:
            self._diagnostics.caveats.update({replace(caveat, gang=gang): None for gang in gangs})
        elif obj.kind in _OF_A_NAMESPACE:
            self._diagnostics.namespace_caveats[obj.namespace, caveat] = None
        else:
            self._diagnostics.caveats[caveat] = None
            if (obj.group, obj.kind) in ADAPTERS:  # the mistake may be why it has no waiting pods
                self._diagnostics.unread_work.add(caveat.subject)


def note_configuration(config: Field, group: str, kind: str, index: Index) -> None:
    """Report the mistakes of a configuration of kube-scheduler or Kueue.

    Neither starts with an unknown key, so in a configuration that is in use, such a key is a newer field.
    """
    if is_in_use(config, index):
        for caveat in newer_fields(config, group, kind):
            index.diagnostics.caveat(config, replace(caveat, is_about_input=False))
    else:
        note_mistakes(config, group, kind, index)


def note_mistakes(config: Field, group: str, kind: str, index: Index) -> None:
    """Report the mistakes of a configuration that no scheduler has loaded yet."""
    diagnostics, releases = index.diagnostics, RunningReleases(index)
    for mistake in (*object_mistakes(config, group, kind), *releases.mistakes(config, group, kind)):
        if mistake.is_unknown_key and releases.may_have_newer_keys(group):
            diagnostics.caveat(mistake.field, replace(newer_field_doubt(mistake), is_about_input=False))
        else:
            diagnostics.caveats[Caveat(mistake.subject, mistake.text, effects=EITHER_WAY)] = None
            diagnostics.finding(mistake.field, mistake.text, of_key=True)


def is_in_use(config: Field, index: Index) -> bool:
    """Return whether a configuration is in a ConfigMap of a dump of a live cluster."""
    host = config.document.host
    if host is None:
        return False
    live = (config_map.field for config_map in index.of(CORE, "ConfigMap") if is_dumped(config_map.field))
    return any(field.document is host.document and field.path == host.path[: len(field.path)] for field in live)
