"""Applies the user's supposed changes to a snapshot."""

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from gangproof.analysis.editing.edits import Addition, Edit, assign, edited
from gangproof.analysis.editing.source import Documents, Source
from gangproof.review.fixes.forecast import Forecast, as_changed, remedies_of
from gangproof.review.whatif.coverage import unanswered, unread_kind
from gangproof.review.whatif.drains import Drain, drain_nodes
from gangproof.review.whatif.manifests import (
    objects_in,
    objects_like,
    objects_named,
    read_manifests,
    read_submitted,
    refuse_existing,
)
from gangproof.review.whatif.patches import blamed, patched, refuse_directives
from gangproof.review.whatif.scaling import follow_patches
from gangproof.runtime.errors import UsageError
from gangproof.systems.remedies.nodes import added_nodes
from gangproof.systems.remedies.scope import Scope
from reference.cluster import Cluster, Node
from reference.errors import InputError, sample
from reference.manifests import PlaceOf, System
from reference.manifests.core.nodes import read_node
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import text_at
from reference.manifests.helm.releases import RELEASE_KINDS
from reference.manifests.known_kinds import SERVICE
from reference.parsing.document import Field

MAX_NEW_NODES = 10_000
_PRESENT_SECONDS = 10


@dataclass(frozen=True, slots=True)
class Changed:
    """A snapshot before and after. ``cluster`` is that of ``after`` without the drained nodes."""

    given: Documents
    after: Source
    cluster: Cluster
    texts: tuple[str, ...]
    submitted: tuple[str, ...]
    """The gangs of the submitted manifests."""
    unanswered: tuple[str, ...]
    """The new objects that may have pods outside these gangs."""
    requeued: tuple[str, ...] = ()
    """The gangs that lose pods with a node, and whose controllers create them again."""
    lost: tuple[str, ...] = ()
    """The gangs and pods that lose pods with a node, and do not get them back."""
    drained: tuple[str, ...] = ()
    racing: tuple[frozenset[str], ...] = ()
    """The gangs and single pods of each job that has failed in ``cluster``, but may get its pods back instead."""
    may_be_lost: tuple[str, ...] = ()
    """The work that is lost in only some outcomes of those races."""

    @property
    def before(self) -> Source:
        """The input without the changes, for the same scheduler."""
        return self.given if isinstance(self.given, Source) else self.given.edited(()).assembled(self.after.system)


def changed(
    source: Documents,
    submit: Sequence[str],
    patches: Sequence[str],
    add_nodes: Mapping[str, int],
    drain: Sequence[str],
    named: System | None,
) -> Changed:
    """Apply all changes at once. All but ``submit`` need a ``Source``. Raises InputError and UsageError."""
    changes = _Changes(source)
    for each in patches:
        changes.patch(each)
    for like, count in add_nodes.items():
        changes.add_nodes(like, count)
    changes.submit(submit)
    source, after, submitted = changes.applied(named)
    if submit and not submitted:
        system = after.cluster.system or "a known scheduler"
        raise InputError(f"there is no workload for {system} to submit", "", submit[0])
    left_out = tuple(unanswered(after, changes.new_objects()))
    if changes.is_reconfiguring or drain:
        assert isinstance(source, Source)
        after = replace(after, cluster=remedies_of(source.cluster).remembering(source, as_changed(after.cluster), ()))
        after = Forecast(source, _PRESENT_SECONDS).with_doubts(after)
    nodes = list(dict.fromkeys(node.name for each in drain for node in _nodes(after.cluster, each)))
    drained = drain_nodes(after, nodes, submitted) if nodes else Drain(after.cluster, (), ())
    steps = {"drain": nodes, "submit": submitted}
    texts = (*changes.texts, *(f"{verb} {sample(names)}" for verb, names in steps.items() if names))
    found = Changed(source, after, drained.cluster, texts, tuple(submitted), left_out, drained.requeued, drained.lost)
    return replace(found, drained=tuple(nodes), racing=drained.racing)


class _Changes:
    """Collects the edits of a snapshot's documents, and the documents to add to it."""

    def __init__(self, source: Documents) -> None:
        self._source = source
        self.texts: list[str] = []
        self._edits: list[Edit] = []
        self._additions: list[Addition] = []
        self._created: list[Field] = []
        """The patches that match no object."""
        self._submitted: list[Field] = []
        self._targets: list[tuple[Field, Field]] = []
        """Each changed object with its patch."""

    @property
    def is_reconfiguring(self) -> bool:
        return bool(self._edits or self._additions or self._created)

    def new_objects(self) -> list[Field]:
        return [each for root in (*self._created, *self._submitted) for each in objects_in(root)]

    def patch(self, argument: str) -> None:
        """``argument`` is ``[KIND/NAME=]FILE``."""
        named, _, file = ("", "", argument) if Path(argument).exists() else argument.partition("=")
        file = file or named
        for patch in (each for root in read_manifests([file], are_patches=True) for each in objects_in(root)):
            if target := _target(self._source, patch, named if named != file else ""):
                self._edit(target, patch)
            elif isinstance(patch.value, list):
                raise patch.invalid(f"a JSON patch does not name its object: write KIND/NAME={file}")
            else:
                self._created.append(patch)
                what = f"{text_at(patch, 'kind')} {text_at(patch, 'metadata', 'name')}" if patch.get("kind") else file
                self.texts.append(f"apply {what}")

    def _edit(self, target: Object, patch: Field) -> None:
        old = _value_in(edited(self._source.collection.documents, self._edits), self._source, target)
        new = patched(old, patch)
        if not isinstance(new, dict) or _type_of(new, target) != _type_of(old, target):
            raise patch.invalid(f"a patch cannot change the kind of {target.kind} {target.display_name}")
        self._edits.append(assign(target.field, (), new))
        self._targets.append((target.field, patch))
        self.texts.append(f"patch {target.kind} {target.display_name}")

    def add_nodes(self, like: str, count: int) -> None:
        source = self._source
        assert isinstance(source, Source)
        if not 1 <= count <= MAX_NEW_NODES:
            raise UsageError(f"`add_nodes` takes 1 to {MAX_NEW_NODES:,} nodes like {like}, not {count}")
        scope, (model, manifest) = Scope(source, None, {}), _model_node(source, like)
        change = added_nodes(scope, model, remedies_of(source.cluster)(scope).join, count, manifest)
        self._edits += change.edits
        self._additions += change.additions
        self.texts.append(change.text)

    def submit(self, paths: Sequence[str]) -> None:
        self._submitted = read_submitted(paths)
        refuse_existing(self._source, self._submitted)

    def applied(self, named: System | None) -> tuple[Documents, Source, list[str]]:
        """Return the input and the result, both for the scheduler of the submitted gangs, and those gangs."""
        after = self._with_reactions(self._source) if isinstance(self._source, Source) else self._assembled(named)
        gangs = _gangs_of(after, self._submitted)
        if not self._submitted or gangs or named is not None:
            return self._source, after, gangs
        for system in System:
            with contextlib.suppress(InputError):  # the manifest may be for another of the cluster's schedulers
                if system is not System.RAY and (gangs := _gangs_of(other := self._assembled(system), self._submitted)):
                    return self._source.edited(()).assembled(system), other, gangs
        return self._source, after, gangs

    def _with_reactions(self, before: Source) -> Source:
        """Return the result after the controllers have deleted surplus pods and resized their PodGroups."""
        after = self._assembled(before.system) if self.is_reconfiguring or self._submitted else before
        if not self._edits:
            return after
        reactions, doubts = follow_patches(before, after, has_new_work=bool(self._submitted))
        self._edits += reactions
        after = self._assembled(before.system) if reactions else after
        return replace(after, cluster=replace(after.cluster, caveats=(*after.cluster.caveats, *doubts)))

    def _assembled(self, system: System | None) -> Source:
        with _blaming(self._targets):
            documents = self._source.edited(self._edits, self._additions, [*self._created, *self._submitted])
            result = documents.assembled(system)
        _refuse_skipped(self._source, result, self._targets)
        return result


@contextlib.contextmanager
def _blaming(targets: Sequence[tuple[Field, Field]]) -> Iterator[None]:
    try:
        yield
    except InputError as error:
        raise blamed(error, targets) or error from None


def _refuse_skipped(before: Documents, after: Source, targets: Sequence[tuple[Field, Field]]) -> None:
    """A live object that cannot be read is skipped. If a patch is the cause, the API server would refuse that."""
    known = {(each.where, each.cause) for each in before.collection.diagnostics.errors}
    for error in after.collection.diagnostics.errors:
        if (error.where, error.cause) not in known and (own := blamed(error, targets)):
            raise own


def _gangs_of(source: Source, manifests: Sequence[Field]) -> list[str]:
    documents, collection = {root.document for root in manifests}, source.collection

    def is_new(gang: str) -> bool:
        fields = (
            collection.diagnostics.source(PlaceOf.GANG, gang),
            *(pod.source for pod in collection.derived.members.get(gang, ())),
        )
        return any(each is not None and each.document in documents for each in fields)

    return list(filter(is_new, source.cluster.gangs())) if manifests else []


def _target(source: Documents, patch: Field, named: str) -> Object | None:
    """Return the object that a patch changes. ``named`` is ``KIND/[NAMESPACE/]NAME``, or "" if the patch names it."""
    refuse_directives(patch)
    if unread := unread_kind(patch):
        if unread in {kind for _, kind in (SERVICE, *RELEASE_KINDS)}:
            raise patch.need("kind", "a kind").invalid(f"a patch of the kind {unread} is not supported: edit the input")
        raise patch.need("kind", "a kind").invalid(f"the kind {unread} is not read, so its effect is unknown")
    found = objects_like(source, patch, None)
    if named:
        kind, *namespace, name = named.split("/") if "/" in named else ("", named)
        if not (found := objects_named(source, kind, name, namespace[0] if namespace else None)):
            raise InputError(f"the input has no object {named}; write it as KIND/NAME or KIND/NAMESPACE/NAME", "")
    if found[1:]:
        raise patch.invalid(f"the patch matches {sample([each.full_name for each in found])}: name the namespace")
    return found[0] if found else None


def _type_of(value: Mapping[str, Any], obj: Object) -> tuple[object, str]:
    """The items of a typed list have no kind and API group of their own."""
    return value.get("kind", obj.kind), str(value.get("apiVersion", f"{obj.group}/")).rpartition("/")[0]


def _value_in(documents: Sequence[Field], source: Documents, obj: Object) -> Any:
    position = next(i for i, root in enumerate(source.collection.documents) if root.document is obj.field.document)
    value: Any = documents[position].value
    for step in obj.field.path:
        value = value[step]
    return value


def _model_node(source: Source, like: str) -> tuple[Node, Field | None]:
    """Return a node of the input, or the one in a file together with its manifest."""
    if like in source.collection.nodes or not (like == "-" or Path(like).exists()):
        return _nodes(source.cluster, like)[0], None
    first, *others = (each for root in read_manifests([like]) for each in objects_in(root))
    if others:
        raise others[0].invalid("the file must have one Node and nothing else")
    if (kind := first.need("kind", "the kind Node")).value != "Node":
        raise kind.error("the kind Node")
    return read_node(first, source.collection.diagnostics), first


def _nodes(cluster: Cluster, name: str) -> list[Node]:
    """Return the node of this name, or the nodes with the label ``key=value``."""
    key, _, value = name.partition("=")
    if found := [node for node in cluster.nodes if node.name == name or (value and node.labels.get(key) == value)]:
        return found
    raise InputError(
        f"no node is named or labelled {name!r}; choose one of {sample([n.name for n in cluster.nodes])}", ""
    )
