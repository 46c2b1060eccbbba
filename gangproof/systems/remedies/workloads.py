"""Remedies for gangs that no scheduler considers: they name something that does not exist, or are held back.

For example, a Job has ``priorityClassName: hihg``, so the API server refuses its pods. If a class ``high`` exists, the
remedy corrects the name. Otherwise it creates the class.

`references` and `releases` yield settings, which the search for fixes tries and verifies. The other functions are
helpers, which the remedies of single systems use too. ``minimums.py`` and ``deletions.py`` have the other remedies
about workloads.

A *gang* is a group of pods that must start together. A `Scope` is one problem: its gangs, each with the cause for which
it waits. A `Work` has the objects of one gang: the ``owners`` that the user has submitted, and the ``dependents`` that
controllers have made from them. A `Setting` offers changes to try; `one_of` and `switch` build one, here always with a
single change. Fixes are ranked by their `Risk`: CAUSE only removes the cause, and ranks before WORKLOAD.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Final

from gangproof.analysis.editing.edits import Edit, assign, remove
from gangproof.analysis.editing.steps import Phase, create
from gangproof.analysis.editing.work import Work, mappings
from gangproof.systems.remedies.pods import closest, intended
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Change, Risk, Setting, one_of, switch
from reference.cluster import ReasonCode
from reference.manifests.core.pods import SCHEDULER_NAMES
from reference.manifests.core.templates import text_at
from reference.manifests.kueue.management import QUEUE_NAME

SPARK_FLAG: Final = " (the Spark operator needs --enable-batch-scheduler)"
"""Follows the text of a change that gives a Spark application a batch scheduler."""


def creation(scope: Scope, text: str, manifest: dict[str, Any], effects: Sequence[Edit] = ()) -> Setting:
    """Return the setting that creates a missing object. ``effects`` are the fields that change as a result."""
    addition, step = scope.source.addition(manifest), create(Phase.CREATE, manifest)
    return one_of(Change(text, Risk.CAUSE, additions=(addition,), steps=(step,), effects=tuple(effects)))


def renamed(work: Work, keys: Sequence[str], old: str, new: str) -> list[Edit]:
    """Return the edits that replace a name wherever the workload states it under one of ``keys``."""
    found = (mapping for owner in work.owners for mapping in mappings(owner.field))
    return [assign(mapping, key, new) for mapping in found for key in keys if mapping.mapping().get(key) == old]


def missing_names(scope: Scope, kind: str) -> list[str]:
    """Return the names of the objects of one kind that the gangs refer to, and that do not exist."""
    causes = (why.details for _, why in scope.with_cause(ReasonCode.MISSING_OBJECT))
    return list(dict.fromkeys(str(details["name"]) for details in causes if details.get("kind") == kind))


def references(scope: Scope) -> Iterator[Setting]:
    """Yield the names of PriorityClasses and schedulers to correct, or else the PriorityClasses to create."""
    classes = [priority_class.name for priority_class in scope.index.of("scheduling.k8s.io", "PriorityClass")]
    for name in missing_names(scope, "PriorityClass"):
        if intended(name, classes):  # a misspelling, which is corrected below
            continue
        manifest = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}}
        yield creation(scope, f"create PriorityClass {name} with the value 0", {**manifest, "value": 0})
    for gang, why in scope.with_cause(ReasonCode.MISSING_OBJECT):
        work, old = scope.work(gang.name), str(why.details.get("name"))
        # kube-scheduler is called "default-scheduler" in a pod. `closest` gives a name however unlike it is, and
        # `intended` only for a likely misspelling. Only the field that has the missing name gets an edit.
        scheduler = closest(old.replace("kube-", "default-"), SCHEDULER_NAMES)
        for key, new in (("schedulerName", scheduler), ("priorityClassName", intended(old, classes))):
            edits = renamed(work, [key], old, new) if new else []
            if edits:
                yield one_of(scope.resubmit(work, f"set {key} of {work.title} to {new}", Risk.CAUSE, edits))


def releases(scope: Scope) -> Iterator[Setting]:
    """Yield the workloads to resume and the scheduling gates to remove."""
    for gang, _ in scope.with_cause(ReasonCode.SUSPENDED):
        work = scope.work(gang.name)
        specs = (mapping for owner in work.owners for mapping in mappings(owner.spec))
        edits = [assign(spec, "suspend", False) for spec in specs if spec.mapping().get("suspend") is True]
        if edits:
            # Kueue resumes a job of its queues when it admits it. Resuming such a job by hand skips the admission.
            is_queued = any(QUEUE_NAME in owner.labels() for owner in work.owners)
            text = f"resume {work.title}"
            if is_queued:
                text += ", which bypasses its queue"
            yield switch(text, Risk.WORKLOAD if is_queued else Risk.CAUSE, *edits)
    for gang, why in scope.with_cause(ReasonCode.GATED):
        work, gate = scope.work(gang.name), why.details.get("gate")
        pods = [dependent.spec for dependent in work.dependents if dependent.kind == "Pod"]
        edits = []
        # Edit the pods if they exist, and otherwise the templates from which they will be made.
        for spec in pods or [template.spec for template in work.templates()]:
            gates = spec.list_of("schedulingGates")
            kept = [other.value for other in gates if text_at(other, "name") != gate]
            if len(kept) < len(gates):
                edits.append(assign(spec, "schedulingGates", kept) if kept else remove(spec, "schedulingGates"))
        if edits:
            text = f"remove the scheduling gate {gate} from the pods of {work.title}, which bypasses its controller"
            yield switch(text, Risk.WORKLOAD, *edits)
