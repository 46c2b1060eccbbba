"""Remedies for jobs that name a PriorityClass or a scheduler that does not exist.

For example, a Job has ``priorityClassName: hihg``, so the API server refuses its pods. If a class ``high`` exists, the
remedy corrects the name. Otherwise it creates the class. The remedies of single systems use the last three functions to
do the same for their own objects, such as queues.

A remedy only proposes. It yields `Setting`s, here each with a single change, which the search for fixes tries and
verifies. Fixes are ranked by their `Risk`, and CAUSE, which only removes the cause, is the least.

A `Scope` is one problem: its gangs, each with the cause for which it waits. A `Work` has the Kubernetes objects of one
gang: the ``owners`` that the user has submitted, and the ``dependents`` that controllers have made from them.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from gangproof.analysis.editing.edits import Edit, assign
from gangproof.analysis.editing.steps import ApplyPhase, create
from gangproof.analysis.editing.work import Work, mappings
from gangproof.systems.remedies.pods import intended
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of
from reference.cluster import ReasonCode
from reference.manifests.core.pods import DEFAULT_SCHEDULER, SCHEDULER_NAMES


def references(scope: Scope) -> Iterator[Setting]:
    """Yield the PriorityClasses to create, and the names to correct."""
    classes = [priority_class.name for priority_class in scope.index.of("scheduling.k8s.io", "PriorityClass")]
    for name in missing_names(scope, "PriorityClass"):
        is_misspelt = bool(intended(name, classes))  # `intended` finds a very similar name, or returns ""
        if not is_misspelt:
            yield _new_priority_class(scope, name)

    for gang, cause in scope.with_cause(ReasonCode.MISSING_OBJECT):
        work = scope.work(gang.name)
        missing = str(cause.details.get("name"))
        for scheduler in _present_schedulers(scope):
            yield from _correction(scope, work, "schedulerName", missing, scheduler)
        yield from _correction(scope, work, "priorityClassName", missing, intended(missing, classes))


def _present_schedulers(scope: Scope) -> list[str]:
    """A pod that names ``kube-scheduler`` is meant for the default scheduler, or for the scheduler of its gang."""
    return [name for name in SCHEDULER_NAMES if name in (DEFAULT_SCHEDULER, scope.cluster.system)]


def _new_priority_class(scope: Scope, name: str) -> Setting:
    manifest = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": 0}
    return creation(scope, f"create PriorityClass {name} with the value 0", manifest)


def _correction(scope: Scope, work: Work, key: str, old: str, new: str) -> Iterator[Setting]:
    """Yield the change of a field from ``old`` to ``new``, if there is a new name and this field has the old one."""
    edits = renamed(work, [key], old, new) if new else []
    if edits:
        # A job that exists already is deleted and submitted again with the edits.
        yield one_of(scope.resubmit(work, f"set {key} of {work.title} to {new}", Risk.CAUSE, edits))


def creation(scope: Scope, text: str, manifest: dict[str, Any], effects: Sequence[Edit] = ()) -> Setting:
    """Return the setting that creates a missing object. ``effects`` are the fields that change as a result."""
    addition = scope.source.addition(manifest)  # for our copy of the input, on which the fix is verified
    step = create(ApplyPhase.CREATE, manifest)  # for the operator
    return one_of(SettingChange(text, Risk.CAUSE, additions=(addition,), steps=(step,), effects=tuple(effects)))


def renamed(work: Work, keys: Sequence[str], old: str, new: str) -> list[Edit]:
    """Return the edits that replace a name wherever the workload states it under one of ``keys``, at any depth."""
    edits = []
    for owner in work.owners:
        for section in mappings(owner.field):  # every mapping in its manifest
            edits += [assign(section, key, new) for key in keys if section.mapping().get(key) == old]
    return edits


def missing_names(scope: Scope, kind: str) -> list[str]:
    """Return the names of the objects of one kind that the gangs refer to, and that do not exist."""
    causes = (why.details for _, why in scope.with_cause(ReasonCode.MISSING_OBJECT))
    return list(dict.fromkeys(str(details["name"]) for details in causes if details.get("kind") == kind))
