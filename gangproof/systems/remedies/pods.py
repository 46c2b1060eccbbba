"""Remedies that change where a workload's pods may run, or how large they are."""

import difflib
from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.analysis.editing.edits import END, Edit, assign, remove
from gangproof.analysis.editing.work import Work, mappings
from gangproof.analysis.slots import slots
from gangproof.systems.remedies.nodes import HOSTNAME, unmet_labels, untolerated
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of
from reference.cluster import Application, Node, Taint, TaskGroup
from reference.cluster.amounts import exact, resource_name, show
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.templates import at, section
from reference.manifests.quantity import base_name
from reference.manifests.yunikorn.labels import TASK_GROUPS
from reference.parsing.document import Field
from reference.parsing.roots import embedded_json

_REQUIRED: Final = "requiredDuringSchedulingIgnoredDuringExecution"
Groups = Sequence[tuple[Application, TaskGroup]]


def task_groups(work: Work) -> list[Field]:
    """Return the entries of a workload's task-groups annotations, which are the specs of YuniKorn's placeholders."""
    stated = (at(each.metadata, "annotations", TASK_GROUPS) for each in work.templates())
    return [group for text in stated if text is not None for group in embedded_json(text).elements()]


def _specs(work: Work) -> list[Field]:
    return [*(each.spec for each in work.templates()), *task_groups(work)]


def closest(name: str, known: Sequence[str]) -> str:
    """Return the known name that is most like ``name``, or "" if there is none."""
    return next(iter(difflib.get_close_matches(name, known, 1, 0)), "")


def intended(name: str, known: Sequence[str]) -> str:
    """Return the known name of which ``name`` is probably a misspelling, or ""."""
    return next(iter(difflib.get_close_matches(name, known, 1, 0.8)), "")  # float: a similarity of names


def toleration(taint: Taint) -> dict[str, str]:
    """Return the toleration of exactly this taint."""
    match = {"operator": "Equal", "value": taint.value} if taint.value else {"operator": "Exists"}
    return {"key": taint.key, **match, "effect": taint.effect.value}


def blocking_taints(nodes: Sequence[Node], group: TaskGroup) -> list[Taint]:
    """Return the taints of the nodes that could otherwise run a group's pods."""
    suitable = (node for node in nodes if slots(node, group) and not unmet_labels(node, group))
    return list(dict.fromkeys(taint for node in suitable for taint in untolerated(node, group)))


def tolerations(scope: Scope, groups: Groups) -> Iterator[Setting]:
    """Yield a toleration of each taint that keeps a gang off its nodes."""
    for name, taint in dict.fromkeys(
        (g.name, t) for g, own in groups for t in blocking_taints(scope.cluster.nodes, own)
    ):
        if (change := tolerating(scope, name, taint)).edits:
            yield one_of(change)


def tolerating(scope: Scope, gang: str, taint: Taint) -> SettingChange:
    """Return the change that lets all pods of a gang's workload tolerate a taint."""
    work, new = scope.work(gang), toleration(taint)
    edits = [assign(each, ("tolerations", END), new) for each in _specs(work)]
    return scope.resubmit(work, f"let {work.title} tolerate the taint {taint.key}", Risk.CAUSE, edits)


def selectors(scope: Scope, groups: Groups) -> Iterator[Setting]:
    """Yield the correction or removal of each label that a gang asks for in vain."""
    wanted: dict[tuple[str, str, str], dict[str, None]] = {}
    for gang, group in groups:
        for node in (each for each in scope.cluster.nodes if slots(each, group)):
            for key, value in unmet_labels(node, group).items():
                wanted.setdefault((gang.name, key, value), {}).update(
                    dict.fromkeys(filter(None, [node.labels.get(key)]))
                )
    # Kueue copies these into the jobs that it admits, so the cause is in the flavor.
    kueue = scope.cluster.settings.kueue
    of_flavors = {label for each in kueue.flavors for label in each.node_labels} if kueue else set()
    for (name, key, value), others in wanted.items():
        work, changes = scope.work(name), []
        is_unknown = not any(node.labels.get(key) == value for node in scope.cluster.nodes)
        if others and is_unknown and key != HOSTNAME:
            new = closest(value, list(others))
            text = f"let {work.title} select the nodes with {key}={new} instead of {value}"
            risk = Risk.WORKLOAD if (key, value) in of_flavors else Risk.CAUSE
            changes.append(scope.resubmit(work, text, risk, _reselected(work, key, value, new)))
        text = f"remove the selector {key}={value} from {work.title}"
        changes.append(
            scope.resubmit(
                work, text, Risk.WORKLOAD, _reselected(work, key, value, None), "its pods can get any type of node"
            )
        )
        if changes[0].edits:
            yield one_of(*changes)


def _reselected(work: Work, key: str, old: str, new: str | None) -> Iterator[Edit]:
    for spec in _specs(work):
        if section(spec, "nodeSelector").mapping().get(key) == old:
            yield assign(spec, ("nodeSelector", key), new) if new else remove(spec, "nodeSelector", key)
        for rule in mappings(section(spec, "affinity", "nodeAffinity", _REQUIRED)):
            if rule.mapping().get("key") == key:
                if new:
                    yield assign(rule, "values", [new])
                else:
                    yield remove(spec, "affinity", "nodeAffinity", _REQUIRED)


def rules_between_pods(scope: Scope) -> Iterator[Setting]:
    """Yield the removal of each required anti-affinity, affinity and topology spread."""
    for gang in scope.gangs:
        if not any(
            group.neighbours.anti_affinity or group.neighbours.affinity or group.neighbours.spread
            for group in gang.task_groups
        ):
            continue
        work = scope.work(gang.name)
        specs = _specs(work)
        for kind in ("podAntiAffinity", "podAffinity"):
            if edits := [
                remove(each, "affinity", kind, _REQUIRED) for each in specs if at(each, "affinity", kind, _REQUIRED)
            ]:
                yield one_of(
                    scope.resubmit(work, f"remove the required {kind} from {work.title}", Risk.WORKLOAD, edits)
                )
        spreads = [rule for each in specs for rule in each.list_of("topologySpreadConstraints")]
        if edits := [assign(rule, "whenUnsatisfiable", "ScheduleAnyway") for rule in spreads]:
            edits += [remove(rule, "minDomains") for rule in spreads]  # it is valid only with DoNotSchedule
            text = f"set whenUnsatisfiable of the topology spread of {work.title} to ScheduleAnyway"
            yield one_of(scope.resubmit(work, text, Risk.WORKLOAD, edits))


def smaller_pods(scope: Scope, groups: Groups) -> Iterator[Setting]:
    """Yield a lower request for each resource of which a pod asks more than any of its nodes has."""
    limits: dict[tuple[str, str], int] = {}
    for gang, group in groups:
        nodes = [node for node in scope.cluster.nodes if node.admits(group.constraints)]
        for name, amount in group.min_resource.items():
            if 0 < (most := max((node.available.amount(name) for node in nodes), default=0)) < amount:
                limits[gang.name, name] = most - most % 2**20 if name == "memory" else most
    for (gang_name, name), most in limits.items():
        work = scope.work(gang_name)
        containers = (c for each in work.templates() for c in each.spec.list_of("containers"))
        stated = [section(each, "resources", key) for each in containers for key in ("requests", "limits")]
        stated += [section(each, "minResource") for each in task_groups(work)]
        edits = [
            assign(mapping, key, exact(name, most))
            for mapping in stated
            for key, each in mapping.members()
            if base_name(key) == name and amount_of(each, key) > most
        ]
        if edits:
            text = f"lower the request of {work.title} for {resource_name(name)} to {show(name, most)} per pod"
            yield one_of(
                scope.resubmit(
                    work, f"{text}, the most that a node offers", Risk.WORKLOAD, edits, "its pods must work with less"
                )
            )
