"""Finds the release and the start time of a scheduler that runs in the cluster."""

import re

from reference.manifests.core.images import scheduler_image
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, timestamp
from reference.manifests.core.templates import at, text_at
from reference.parsing.document import ManifestError

Version = tuple[int, ...]
"""Major, minor and patch number. Empty if unknown."""


def running_tag(index: Index, system: str) -> str:
    """Return the tag of the scheduler's image, or else the version label of its ConfigMap, or else its Helm release.

    It is empty if the input has none of them. During an upgrade, the oldest pod still leads.
    """
    found = [(0 if is_bound else 1, obj.created or 0, tag) for obj, is_bound, tag in _schedulers(index, system)]
    for labels in (each.labels().raw for each in index.of(CORE, "ConfigMap") if system and system in each.name):
        if labels.get("app.kubernetes.io/name") == system and (version := labels.get("app.kubernetes.io/version")):
            found.append((2, 0, version))
    return min(found)[2] if found else index.installed_tags.get(system, "")


def last_start(index: Index, system: str) -> int:
    """Return when a container of the scheduler last started, in microseconds since 1970, or 0 if that is unknown."""
    statuses = [obj.status for obj, is_bound, _ in _schedulers(index, system) if is_bound and obj.kind == "Pod"]
    times = [each.get("startTime") for each in statuses]
    times += (at(c, "state", "running", "startedAt") for each in statuses for c in each.list_of("containerStatuses"))
    return max((timestamp(each) or 0 for each in times), default=0)


def _schedulers(index: Index, system: str) -> list[tuple[Object, bool, str]]:
    """Return the scheduler's pods and workloads, each with whether it has a node and with the tag of its image."""
    if index.schedulers is not None:
        return index.schedulers.get(system, [])
    found = index.schedulers = {}
    for obj in (*index.of(CORE, "Pod"), *index.of("apps", "Deployment", "StatefulSet")):
        path = ("spec",) if obj.kind == "Pod" else ("spec", "template", "spec")
        try:
            containers = obj.field.peek(*path, "containers")
            if not isinstance(containers, list):
                continue
            for each in containers:
                image = scheduler_image(each.get("image")) if isinstance(each, dict) else None
                if image and text_at(obj.status, "phase") not in ("Succeeded", "Failed"):
                    is_bound = obj.field.peek(*path, "nodeName") is not None
                    found.setdefault(image.system, []).append((obj, is_bound, image.tag))
        except ManifestError:
            continue  # the object's own reader reports it
    return found.get(system, [])


def version_of(tag: str) -> Version:
    """Return the numbers in a tag such as ``v1.13.0-amd64``, or nothing for one such as ``latest``."""
    found = re.match(r"v?([0-9]{1,3})\.([0-9]{1,3})(?:\.([0-9]{1,3}))?(?![0-9])", tag)
    return tuple(int(each or 0) for each in found.groups()) if found else ()
