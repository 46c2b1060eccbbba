"""Applies the user's supposed changes to a snapshot."""

from __future__ import annotations

import contextlib
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from gangproof.editing.edits import Addition, Edit, assign, edited
from gangproof.editing.source import Documents, Source
from gangproof.errors import UsageError
from gangproof.fixes.forecast import Forecast, as_changed, remedies_of
from gangproof.remedies.nodes import added_nodes
from gangproof.remedies.scope import Scope
from gangproof.systems import default_policy, scheduler_of
from gangproof.whatif.coverage import unanswered, unread_kind
from gangproof.whatif.patches import blamed, patched, refuse_directives
from gangproof.whatif.scaling import follow_patches
from reference.cluster import Cluster, Node
from reference.dynamics import Action, Event, Model, State
from reference.errors import InputError, sample
from reference.manifests import PlaceOf, System
from reference.manifests.core.nodes import read_node
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import text_at
from reference.parsing.document import Field
from reference.parsing.files import find_files, read_bytes
from reference.parsing.reading import read_documents

MAX_NEW_NODES = 10_000
_PRESENT_SECONDS = 10
_DIFF = re.compile(rb"^(diff --git |--- \S.*\n\+\+\+ |@@ -\d)", re.MULTILINE)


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
    edits, additions, more, texts = list[Edit](), list[Addition](), list[Field](), list[str]()
    targets = list[tuple[Field, Field]]()
    for each in patches:
        texts += _patch(source, each, edits, more, targets)
    for like, count in add_nodes.items():
        assert isinstance(source, Source)
        scope = Scope(source, None, {})
        if not 1 <= count <= MAX_NEW_NODES:
            raise UsageError(f"`add_nodes` takes 1 to {MAX_NEW_NODES:,} nodes like {like}, not {count}")
        model, manifest = _model_node(source, like)
        change = added_nodes(scope, model, remedies_of(source.cluster)(scope).join, count, manifest)
        edits, additions, texts = [*edits, *change.edits], [*additions, *change.additions], [*texts, change.text]
    is_reconfigured = bool(edits or additions or more or drain)
    manifests = _submitted(submit)
    _refuse_existing(source, manifests)

    def applied(system: System | None) -> Source:
        with _blaming(targets):
            result = source.edited(edits, additions, [*more, *manifests]).assembled(system)
        _refuse_skipped(source, result, targets)
        return result

    if not isinstance(source, Source):
        after = applied(named)
    else:
        after = applied(source.system) if is_reconfigured or manifests else source
    if edits and isinstance(source, Source):
        removed, doubts = follow_patches(source, after)
        edits += removed
        after = applied(source.system) if removed else after
        after = replace(after, cluster=replace(after.cluster, caveats=(*after.cluster.caveats, *doubts)))
    submitted = _gangs_of(after, manifests)
    for system in System if manifests and not submitted and named is None else ():
        with contextlib.suppress(InputError):  # the cluster runs several schedulers, and the manifest is for another
            if system is not System.RAY and (submitted := _gangs_of(found := applied(system), manifests)):
                source, after = source.edited(()).assembled(system), found
                break
    if manifests and not submitted:
        raise InputError(
            f"there is no workload for {after.cluster.system or 'a known scheduler'} to submit", "", submit[0]
        )
    texts += [f"submit {sample(submitted)}"] * bool(submitted)
    left_out = tuple(unanswered(after, [each for root in (*more, *manifests) for each in _objects(root)]))
    if is_reconfigured:
        assert isinstance(source, Source)
        after = replace(after, cluster=remedies_of(source.cluster).remembering(source, as_changed(after.cluster), ()))
        after = Forecast(source, _PRESENT_SECONDS).with_doubts(after)
    result = Changed(source, after, after.cluster, tuple(texts), tuple(submitted), left_out)
    names = list(dict.fromkeys(node.name for each in drain for node in _nodes(after.cluster, each)))
    return _drained(result, names) if names else result


@contextlib.contextmanager
def _blaming(targets: Sequence[tuple[Field, Field]]) -> Iterator[None]:
    try:
        yield
    except InputError as error:
        raise blamed(error, targets) or error from None


def _refuse_skipped(before: Documents, after: Source, targets: Sequence[tuple[Field, Field]]) -> None:
    """A live object that cannot be read is skipped. If a patch is the cause, the API server would refuse that."""
    known = {(each.where, each.cause) for each in before.collection.notices.errors}
    for error in after.collection.notices.errors:
        if (error.where, error.cause) not in known and (own := blamed(error, targets)):
            raise own


def _documents(paths: Sequence[str], *, are_patches: bool = False) -> list[Field]:
    found = []
    for path, _ in find_files(paths) if paths else ():
        data = read_bytes(path)
        if are_patches and _DIFF.search(data):
            raise UsageError(
                f"`patches` takes no diff: apply {path} to a copy, and run `gangproof review BEFORE AFTER`"
            )
        found += read_documents(path, data)
    if paths and not any(map(_objects, found)):
        raise InputError("there is no manifest or patch in it", "", paths[0])
    return found


def _submitted(paths: Sequence[str]) -> list[Field]:
    """A file that is given again creates another copy of each object with a ``generateName``, and of no other."""
    found, seen = _documents(paths), set[Path]()
    for path in (path for each in paths for path, _ in find_files([each])):
        if path.resolve() in seen:
            again = (each for root in read_documents(path, read_bytes(path)) for each in _objects(root))
            found += filter(_is_generated, again)
        seen.add(path.resolve())
    return found


def _is_generated(manifest: Field) -> bool:
    is_object = isinstance(manifest.value, dict) and not text_at(manifest, "metadata", "name")
    return is_object and bool(text_at(manifest, "metadata", "generateName"))


def _objects(root: Field) -> list[Field]:
    is_list = isinstance(root.value, dict) and str(root.value.get("kind")).endswith("List")
    return [each for item in root.list_of("items") for each in _objects(item)] if is_list else [root]


def _existing(source: Documents, kind: str, name: str, namespace: str | None) -> list[Object]:
    """``kind`` is written as for kubectl, such as ``job``, ``jobs`` or ``queue.scheduling.volcano.sh``."""
    own = (o for o in source.objects() if o.name == name and kind.lower() in _spellings(o))
    return [each for each in own if namespace is None or each.namespace == namespace or each.display_name == each.name]


def _spellings(obj: Object) -> list[str]:
    kind = obj.kind.lower()
    plural = f"{kind}es" if kind.endswith("s") else f"{kind[:-1]}ies" if kind.endswith("y") else f"{kind}s"
    return [each + group for each in (kind, plural) for group in ("", f".{obj.group}")]


def _named(source: Documents, manifest: Field, namespace: str | None) -> list[Object]:
    if not isinstance(manifest.value, dict) or "kind" not in manifest.value:
        return []
    group = text_at(manifest, "apiVersion").rpartition("/")[0]
    kind = text_at(manifest, "kind") + f".{group}" * bool(group)
    return _existing(
        source, kind, text_at(manifest, "metadata", "name"), text_at(manifest, "metadata", "namespace") or namespace
    )


def _refuse_existing(source: Documents, manifests: Sequence[Field]) -> None:
    for manifest in (each for root in manifests for each in _objects(root)):
        for each in _named(source, manifest, "default"):
            if each.kind not in ("Namespace", "PriorityClass", "ConfigMap"):
                raise manifest.invalid(f"{each.kind} {each.display_name} already exists: rename it, or use --patch")


def _gangs_of(source: Source, manifests: Sequence[Field]) -> list[str]:
    documents, collection = {root.document for root in manifests}, source.collection

    def is_new(gang: str) -> bool:
        fields = (
            collection.notices.source(PlaceOf.GANG, gang),
            *(pod.source for pod in collection.members.get(gang, ())),
        )
        return any(each is not None and each.document in documents for each in fields)

    return list(filter(is_new, source.cluster.gangs())) if manifests else []


def _patch(
    source: Documents, argument: str, edits: list[Edit], more: list[Field], targets: list[tuple[Field, Field]]
) -> Iterator[str]:
    """Add what ``[KIND/NAME=]FILE`` changes to ``edits``, and the objects that it creates to ``more``.

    ``targets`` gets each changed object with its patch.
    """
    named, _, file = ("", "", argument) if Path(argument).exists() else argument.partition("=")
    file = file or named
    for patch in (each for root in _documents([file], are_patches=True) for each in _objects(root)):
        refuse_directives(patch)
        if unread := unread_kind(patch):
            raise patch.need("kind", "a kind").invalid(f"the kind {unread} is not read, so its effect is unknown")
        found = _named(source, patch, None)
        if named and named != file:
            kind, *namespace, name = named.split("/") if "/" in named else ("", named)
            if not (found := _existing(source, kind, name, namespace[0] if namespace else None)):
                raise InputError(f"the input has no object {named}; write it as KIND/NAME or KIND/NAMESPACE/NAME", "")
        if found[1:]:
            raise patch.invalid(f"the patch matches {sample([each.full_name for each in found])}: name the namespace")
        if found:
            old = edited(source.collection.documents, edits)
            new = patched(value := _value_in(old, source, found[0]), patch)
            if not isinstance(new, dict) or _type_of(new, found[0]) != _type_of(value, found[0]):
                raise patch.invalid(f"a patch cannot change the kind of {found[0].kind} {found[0].display_name}")
            edits.append(assign(found[0].field, (), new))
            targets.append((found[0].field, patch))
            yield f"patch {found[0].kind} {found[0].display_name}"
        elif isinstance(patch.value, list):
            raise patch.invalid(f"a JSON patch does not name its object: write KIND/NAME={file}")
        else:
            more.append(patch)
            yield (
                f"apply {text_at(patch, 'kind')} {text_at(patch, 'metadata', 'name')}"
                if patch.get("kind")
                else f"apply {file}"
            )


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
    first, *others = (each for root in _documents([like]) for each in _objects(root))
    if others:
        raise others[0].invalid("the file must have one Node and nothing else")
    if (kind := first.need("kind", "the kind Node")).value != "Node":
        raise kind.error("the kind Node")
    return read_node(first, source.collection.notices), first


def _nodes(cluster: Cluster, name: str) -> list[Node]:
    """Return the node of this name, or the nodes with the label ``key=value``."""
    key, _, value = name.partition("=")
    if found := [node for node in cluster.nodes if node.name == name or (value and node.labels.get(key) == value)]:
        return found
    raise InputError(
        f"no node is named or labelled {name!r}; choose one of {sample([n.name for n in cluster.nodes])}", ""
    )


def _before_submission(model: Model, state: State, submitted: Sequence[str]) -> State:
    """The drain comes first: its replacement pods take the room that they find, and the new gangs are the youngest."""
    hit = (gang for gang in state.gangs.values() if gang.losses and gang.left and model.scheduler.places_singly(gang))
    if workloads := tuple(dict.fromkeys(gang.workload for gang in hit)):
        state = model.controllers.create(model.next_state(state, Action(Event.BIND, workloads, sys.maxsize)))
    new = sorted((state.gangs[name] for name in submitted if name in state.gangs), key=lambda g: g.definition.submitted)
    return state.with_gangs(gang.submitted_as(number) for number, gang in enumerate(new, state.next_submitted))


def _drained(result: Changed, nodes: Sequence[str]) -> Changed:
    """Let the controllers react to the loss of the nodes. DaemonSet pods go with their node."""
    cluster = result.cluster
    daemons = result.after.daemons | {pod.full_name for pod in result.after.collection.daemon_pods}
    model = Model(cluster, scheduler_of(default_policy(cluster), None))
    state = model.snapshot
    for name in nodes:
        state = model.leave(state, name)
    gone = [pod for pod in (*cluster.running, *cluster.foreign) if pod.node in nodes and not pod.is_terminating]
    state = state.without_workloads({f"pod {name}" for name in daemons}.intersection(state.members))
    state, gangs = model.controllers.create(state), cluster.gangs()
    waiting = {name for name, gang in state.gangs.items() if gang.left} | {pod.name for pod in state.base.foreign}
    owners = {pod.application if pod.application in gangs else pod.name for pod in gone if pod.name not in daemons}
    requeued = {name for name in owners if not waiting.isdisjoint((name, f"{name} (recreated)"))}
    if result.submitted:
        state = _before_submission(model, state, result.submitted)
    replaced = {pod.name for pod in gone}
    expected = tuple(each for each in cluster.expected if each.application_id not in replaced)
    caveats = tuple(each for each in cluster.caveats if expected or each.subject != "expected pods")
    caveats += tuple(each for each in model.caveats if each not in caveats)
    after = replace(model.cluster_of(state), caveats=caveats, expected=expected)
    first = len(result.texts) - bool(result.submitted)
    texts = (*result.texts[:first], f"drain {sample(list(nodes))}", *result.texts[first:])
    return replace(
        result, cluster=after, texts=texts, requeued=tuple(sorted(requeued)), lost=tuple(sorted(owners - requeued))
    )
