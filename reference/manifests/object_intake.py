"""Files each Kubernetes object of the input where the readers look for it.

Most go into the *index*, by API group, kind and name. A few kinds have places of their own, and those that we do not
read are counted for a warning. A list is opened first, so a ``PodList`` of three items gives three pods.

Objects are numbered in reading order, which later breaks ties. ``is_named`` says that the user has named the object's
file, and not just a folder that has it. A *stored* object comes from an API server.
"""

import itertools
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.admission_policies import POLICY_KINDS
from reference.manifests.contents import Contents
from reference.manifests.copies import store
from reference.manifests.core import pod_security
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.templates import at, mapping_at, merged, text_at
from reference.manifests.helm.installations import Installations
from reference.manifests.helm.releases import RELEASE_KINDS
from reference.manifests.known_kinds import SCHEDULER_CONFIGURATION, SERVICE, known_kinds
from reference.manifests.schemas.table import is_unknown_kind
from reference.manifests.skipped_kinds import SkippedKinds, is_irrelevant
from reference.parsing.document import Field

_NESTED_LISTS: Final = 4
"""How deep Lists within Lists are opened. kubectl nests at most two."""


class ObjectIntake:
    """Adds objects to ``contents``, and Helm releases to ``helm``."""

    def __init__(self, contents: Contents, helm: Installations) -> None:
        self._contents = contents
        self._helm = helm
        self.count = 0
        """How many objects have been numbered."""
        self.skipped_kinds = SkippedKinds(contents.index)
        self._generated: dict[tuple[str, str, str], Iterator[int]] = {}
        """By kind, namespace and ``generateName``, the numbers that are still free."""
        self._groups: dict[str, list[str]] = {}
        """By kind, the API groups in which we read it."""
        for group, kind in known_kinds():
            self._groups.setdefault(kind, []).append(group)
        self._spellings = {kind.lower(): kind for kind in (*self._groups, "List")}

    def next_number(self) -> int:
        """Return the next position in reading order."""
        self.count += 1
        return self.count - 1

    def add_all(self, root: Field, kind: str, is_named: bool) -> None:
        """Add an object of this ``kind``, or its items if it is a list."""
        for obj, kind_of_item, version in _objects(root, kind, _version(root, ""), self._spellings):
            self.add(obj, kind_of_item, version.rpartition("/")[0], is_named)

    def add(self, field: Field, kind: str, group: str, is_named: bool) -> None:
        """Add one object. ``group`` is the API group that it states, which may be none."""
        number = self.next_number()
        if kind == SCHEDULER_CONFIGURATION:
            self._contents.config_files.of_schedulers.append(field)
            return
        if kind in pod_security.CONFIGURATION_KINDS and (defaults := pod_security.defaults_in(field)):
            self._contents.index.pod_security_defaults += defaults
            return
        known_groups = self._groups.get(kind, [])
        group = _api_group(field, kind, group, known_groups)
        unindexed = self._contents.unindexed
        if (group, kind) == ("apps", "DaemonSet") and not is_stored(field):  # a live one is known by its pods
            unindexed.daemon_sets.append(Object(field, kind, group, number))
        elif (group, kind) == SERVICE and is_irrelevant(field, kind):  # not Knative's, which has pods
            unindexed.services.append(Object(field, kind, group, number))
        elif kind in POLICY_KINDS:
            unindexed.admission_policies.append((field, kind))
        elif (group, kind) in RELEASE_KINDS:
            self._helm.add_release(field, group, kind)
        elif group in known_groups:
            self._add_to_index(field, kind, group, number, is_named)
        elif is_unknown_kind(group, kind) and "metadata" in field.mapping():  # its API group has no such kind
            of_group = [known for known, groups in self._groups.items() if group in groups]
            self.skipped_kinds.add_unknown(field, kind, of_group)
        else:
            self.skipped_kinds.add(field, f"{kind}.{group}" if known_groups else kind)

    def _add_to_index(self, field: Field, kind: str, group: str, number: int, is_named: bool) -> None:
        if kind == "Pod" and not is_named and not any(at(field, "metadata", key) for key in ("name", "generateName")):
            text = "skipping a Pod without a name, such as Spark's templates"
            self._contents.diagnostics.caveat(field, Caveat("pod template", text, effects=Effect.NONE))
            return
        obj = Object(field, kind, group, number)
        metadata = mapping_at(field, "metadata")
        if "resource_version" in metadata:
            raise field.invalid("the Python client's field names are not read: use sanitize_for_serialization")
        if metadata.get("name") is None and text_at(obj.metadata, "generateName"):
            obj = replace(obj, field=merged(field, {"metadata": {"name": self._generated_name(obj)}}))
        store(self._contents, obj, field, is_named)  # this also decides between two copies of one object

    def _generated_name(self, obj: Object) -> str:
        """Count from 1 for each prefix. The name must not depend on other objects, so that inputs can be compared."""
        prefix = text_at(obj.metadata, "generateName")
        numbers = self._generated.setdefault((obj.kind, obj.namespace, prefix), itertools.count(1))
        names = (f"{prefix}{number}" for number in numbers)
        return next(
            name for name in names if self._contents.index.find(obj.group, obj.kind, name, obj.namespace) is None
        )


def _api_group(field: Field, kind: str, group: str, groups: Sequence[str]) -> str:
    """Return the current name of a group, or the usual one of ``groups`` if none is stated."""
    if group == "scheduling.sigs.k8s.io":  # scheduler-plugins before 0.25, and Koordinator
        group = "scheduling.x-k8s.io"
    if not group and groups:
        if len(groups) > 1 and "batch" not in groups:
            raise field.invalid(f"apiVersion is missing, and {kind} exists in several API groups: {', '.join(groups)}")
        group = "batch" if "batch" in groups else groups[0]
    return group


def _objects(
    root: Field, kind: str, version: str, spellings: Mapping[str, str], depth: int = 0
) -> Iterator[tuple[Field, str, str]]:
    """Yield the items of a List or a typed list, or the object itself, each with its kind and API version."""
    # A kind that differs only in case or by a stray character is a slip. ``spellings`` has the kinds by lower case.
    meant = spellings.get(unicodedata.normalize("NFKC", kind).strip(" .").lower(), kind)
    if meant != kind:  # the API server refuses it; skipping it would lose a node or a pod
        raise (root.get("kind") or root).error(repr(meant))
    if not kind.endswith("List") or "items" not in root.mapping() or depth > _NESTED_LISTS:
        yield root, kind, version
        return
    single = set(spellings.values()) - {"List"}
    for item in root.list_of("items"):
        stated = item.value if type(item.value) is dict else {}
        own_kind, own_version = stated.get("kind"), stated.get("apiVersion")
        if type(own_kind) is str and own_kind in single and type(own_version) is str:
            yield item, own_kind, own_version  # the usual item, which needs no other check
            continue
        own = item.get("kind") if kind != "List" else item.need("kind", "the kind of object")
        name = own.name("the kind of object") if own else kind.removesuffix("List")
        # Only the items of a typed list inherit its version.
        yield from _objects(item, name, _version(item, "" if kind == "List" else version), spellings, depth + 1)


def _version(obj: Field, inherited: str) -> str:
    return obj.optional("apiVersion", Field.string, inherited)
