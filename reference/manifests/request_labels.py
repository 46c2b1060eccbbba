"""The labels that the objects of a gang have, or may have once they are created.

An admission policy may apply only to objects with a label such as ``team=vision``. The labels of a pod are known from
its template. But controllers copy labels from any part of a workload to the objects that they make for it, such as its
PodGroup. So those may have any label whose key occurs somewhere in the workload.

Only the keys that some policy selects by are kept. Most gangs then have equal labels, which are matched only once.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass

from reference.cluster import GangStatus
from reference.manifests.core.objects import Object, texts
from reference.manifests.core.pods import Pod
from reference.parsing.document import Field


@dataclass(frozen=True, slots=True)
class ObjectLabels:
    """An object has the ``stated`` labels. It may or may not have those with the ``possible`` keys."""

    stated: frozenset[tuple[str, str]]
    possible: frozenset[str]


class GangLabels:
    """The labels of one gang's objects, limited to the ``selected_keys``. None stands for any labels at all."""

    def __init__(self, selected_keys: Set[str], inherited_keys: Iterable[str] | None) -> None:
        self._selected_keys = selected_keys
        self.inherited = None if inherited_keys is None else self._reduced({}, inherited_keys)
        """Those of an object that a controller makes for the gang."""

    def of_object(self, obj: Object) -> ObjectLabels:
        """Return those of an object of the input."""
        return self._reduced(obj.labels().raw, ())

    def of_pods(self, pods: Sequence[Pod]) -> set[ObjectLabels | None]:
        """Return the different labels of the pods, which may inherit more."""
        if self.inherited is None:
            return {None}
        return {self._reduced(pod.labels.raw, self.inherited.possible) for pod in pods}

    def _reduced(self, stated: Mapping[str, str], possible: Iterable[str]) -> ObjectLabels:
        return ObjectLabels(
            stated=frozenset((key, value) for key, value in stated.items() if key in self._selected_keys),
            possible=frozenset(key for key in possible if key in self._selected_keys),
        )


def inheritable_keys(gang: GangStatus, pods: Sequence[Pod], owners: Iterable[Object], source: Field | None) -> set[str]:
    """Return the label keys of a gang's pods, of their ``owners``, and of the ``source`` that defines the gang."""
    keys = {key for pod in pods for key in pod.labels.raw}
    keys.update(key for group in gang.definition.task_groups for key in group.neighbours.label_map)
    for owner in owners:
        keys.update(_label_keys(owner.field.value))
    if source is not None:
        keys.update(texts(source.get("metadata"), "labels").raw)
    return keys


def _label_keys(value: object) -> Iterator[str]:
    """Yield the keys of the labels of an object and of all its templates."""
    if isinstance(value, dict):
        labels = value.get("labels")
        if isinstance(labels, dict):
            yield from labels
        value = list(value.values())
    if isinstance(value, list):
        for member in value:
            yield from _label_keys(member)
