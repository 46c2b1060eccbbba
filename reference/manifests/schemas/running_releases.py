"""Compares a manifest with the release that would get it. The table of keys alone merges all releases.

A ClusterQueue in kueue.x-k8s.io/v1beta1 is valid in general, for example, but Kueue 0.20 no longer serves that version.
"""

from collections.abc import Iterator

from reference.manifests.core.index import Index
from reference.manifests.core.release_table import SYSTEM_OF_GROUP, Since, is_beyond_compared, is_unserved
from reference.manifests.core.releases import Version, running_tag, version_of
from reference.manifests.schemas.mistakes import Mistake
from reference.manifests.schemas.table import table
from reference.parsing.document import Field


class RunningReleases:
    """The releases of Kubernetes and of its schedulers, as far as an input shows them."""

    def __init__(self, index: Index) -> None:
        self._index = index
        self._releases: dict[str, Version] = {}

    def _release(self, system: str) -> Version:
        if system not in self._releases:
            self._releases[system] = version_of(running_tag(self._index, system))
        return self._releases[system]

    def may_have_newer_keys(self, group: str) -> bool:
        """Return whether a key that the table lacks may be valid. Most kinds embed a pod, so Kubernetes counts too."""
        systems = {"kubernetes", SYSTEM_OF_GROUP.get(group, "kubernetes")}
        return any(is_beyond_compared(system, self._release(system)) for system in systems)

    def mistakes(self, obj: Field, group: str, kind: str) -> Iterator[Mistake]:
        """Yield the apiVersion and the keys of an object that other releases have, but not the one that runs."""
        system = SYSTEM_OF_GROUP.get(group)
        release = self._release(system) if system else ()
        if not system or not release:
            return
        title = f"{system.capitalize()} {'.'.join(map(str, release))}"
        stated = obj.mapping().get("apiVersion")
        if is_unserved(str(stated), kind, release):
            text = f"{title} does not accept a {kind} with the apiVersion {stated}"
            yield Mistake(field=obj.child("apiVersion", stated), subject="apiVersion", text=text)
        for path, first_release in table().added_keys.get(f"{group}/{kind}", {}).items():
            if Since(first_release).is_ahead_of(release):
                for field in _fields_at(obj, path.split(".")):
                    text = f"{path} is no field of {kind} in {title}, but only from {first_release}"
                    yield Mistake(field=field, subject=path, text=text, is_unknown_key=True)


def _fields_at(field: Field, path: list[str]) -> Iterator[Field]:
    """Yield the values that are set at a path, which passes through lists."""
    if not path:
        yield field
    elif isinstance(field.value, list):
        for element in field.elements():
            yield from _fields_at(element, path)
    elif isinstance(field.value, dict) and (member := field.get(path[0])):
        yield from _fields_at(member, path[1:])
