"""Remedies that change a gang's minimum, or let its controller create enough pods to reach it.

A minimum can be wrong in both directions. If it is 4 and only 3 pods can exist, the gang never starts, and the remedy
is to lower it. If it is 2 and the work needs all 4 pods, two such gangs can deadlock, and the remedy is to raise it.

Each kind states its minimum in another field, and some controllers copy it into a PodGroup. A change must reach every
copy, or the controller restores the old value.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

from gangproof.analysis.editing.edits import Edit, assign
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep
from gangproof.analysis.editing.work import Work, mappings
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, number, one_of
from reference.cluster import GangState, ReasonCode, total
from reference.cluster.amounts import exact
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.objects import Object, whole_number
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_KUBEFLOW_POLICY: Final = ("runPolicy", "schedulingPolicy")
_MINIMUM_KEYS: Final = (
    "minMember", "minAvailable", "minCount", "scheduling.volcano.sh/group-min-member",
    "kueue.x-k8s.io/pod-group-total-count",
)  # fmt: skip
_MAX_BLOCKERS: Final = 8
"""The most gangs whose minimum one remedy lowers. Each adds trials to the search."""


def minimum_fields(work: Work) -> tuple[Object | None, list[tuple[Field, str]]]:
    """Return the fields that state a gang's minimum, and the object to patch if the workload does not have them."""

    def inside(objects: Sequence[Object]) -> list[tuple[Field, str]]:
        found = []
        for mapping in (mapping for owner in objects for mapping in mappings(owner.field)):
            values = mapping.mapping()
            found += [(mapping, key) for key in _MINIMUM_KEYS if str(values.get(key)).isdecimal()]
        return found

    # The minCount of a Job's gang defaults to its parallelism.
    policies = (
        at(owner.spec, "scheduling", "schedulingPolicy", "gang") for owner in work.owners if owner.group == "batch"
    )
    own = inside(work.owners) or [(policy, "minCount") for policy in policies if policy is not None]
    if own or work.group is None or work.group in work.dependents:
        return None, own
    return work.group, inside([work.group])


def with_minimum(scope: Scope, work: Work, risk: Risk, text: str, value: int) -> SettingChange:
    """Return the change that sets a gang's minimum. A role's own minimum stays, unless it is higher."""
    group, fields = minimum_fields(work)
    depth = min(len(mapping.path) for mapping, _ in fields) if len(work.owners) == 1 or group else None
    edits = [
        assign(mapping, key, str(value) if isinstance(mapping.mapping().get(key), str) else value)
        for mapping, key in fields
        if depth in (None, len(mapping.path)) or int(str(mapping.mapping()[key])) > value
    ]
    own = work.group
    if own and own.group == "scheduling.k8s.io" and {key for _, key in fields} == {"minCount"}:
        if not text_at(own.field, "apiVersion").endswith(("v1alpha1", "v1alpha2")):  # it can be patched since 1.37
            follows = () if group else (assign(own.spec, ("schedulingPolicy", "gang", "minCount"), value),)
            return SettingChange(text, risk, tuple(edits), effects=follows)
    if group is None:
        return scope.resubmit(work, text, risk, edits)
    if group.group == "scheduling.k8s.io":  # its spec is immutable
        return recreated(f"{text}, by creating it and its pods again", risk, edits, work)
    return SettingChange(text, risk, tuple(edits))


def recreated(text: str, risk: Risk, edits: Sequence[Edit], work: Work | None = None) -> SettingChange:
    """Return a change that no command of ours can make. A finalizer keeps a PodGroup until its pods have ended."""
    evicts = (work.gang,) if work and work.running else ()
    return SettingChange(
        text, risk, steps=(ApplyStep(ApplyPhase.START, by_hand=text),), effects=tuple(edits), evicts=evicts
    )


def _minimum_name(work: Work) -> str:
    group, fields = minimum_fields(work)
    if not fields:
        return ""
    _, key = fields[0]
    holder = f"{group.kind} {group.full_name}" if group else work.title
    return f"{key} of {holder}"


def lower_minimum(scope: Scope) -> Iterator[Setting]:
    """Yield a minimum that the pods can reach, and parallel pod management for a StatefulSet.

    Other gangs get these too if they hold resources, because the alternative is to delete them.
    """
    causes = {gang.name: why for gang, why in scope.with_cause(ReasonCode.SHORT_OF_PODS)}
    for holder in scope.holders:
        if holder.hold and holder.hold.code is ReasonCode.SHORT_OF_PODS and len(causes) < _MAX_BLOCKERS:
            causes.setdefault(holder.name, holder.hold)
    for name, why in causes.items():
        work, old = scope.work(name), scope.statuses[name].minimum
        most = int(why.details.get("limit", why.details.get("available", 0)))
        sets = [owner for owner in work.owners if owner.kind == "StatefulSet"]
        edits = [
            assign(stateful_set.spec, "podManagementPolicy", "Parallel")
            for stateful_set in sets
            if text_at(stateful_set.spec, "podManagementPolicy") != "Parallel"
            and whole_number(stateful_set.spec.get("replicas"), 1) >= old
        ]
        if edits:
            yield one_of(
                scope.resubmit(work, f"set podManagementPolicy of {work.title} to Parallel", Risk.CAUSE, edits)
            )
        # Pods that are merely missing may be needed, so a lower minimum is then only the owner's choice.
        elif 0 < most < old:
            change = _lowered(scope, work, most, is_final="limit" in why.details)
            if change:
                yield one_of(change)


def _lowered(scope: Scope, work: Work, value: int, *, is_final: bool) -> SettingChange | None:
    """Return the change that lowers a minimum, if possible without ending a running pod."""
    risk, group = Risk.CAUSE if is_final else Risk.WORKLOAD, work.group
    amounts = f"from {scope.statuses[work.gang].minimum} to {value}"
    price = "" if is_final else f"{work.title} runs without its missing pods"
    holder, fields = minimum_fields(work)
    if group and group.spec.get("minMember") and (holder or work.running or not fields):
        text = f"lower minMember of {group.kind} {group.full_name} {amounts}"
        edits = [assign(group.spec, "minMember", value)]
        smaller = list(_within_pods(scope, work, group.spec))
        if smaller:
            text += ", with its other minimums"
        caution = ""
        if group in work.dependents:
            # A change of a pod template would replace the pods.
            own = [
                (mapping, key)
                for mapping, key in fields
                if "template" not in mapping.path and int(str(mapping.mapping()[key])) > value
            ]
            edits += [
                assign(mapping, key, str(value) if isinstance(mapping.mapping()[key], str) else value)
                for mapping, key in own
            ]
            # Kubeflow's operators and KubeRay rewrite their PodGroups from the workload.
            job = next((owner for owner in work.owners if owner.group == "kubeflow.org"), None)
            if job:
                edits += [] if own else [assign(job.spec, (*_KUBEFLOW_POLICY, "minAvailable"), value)]
                smaller += _within_pods(scope, work, section(job.spec, *_KUBEFLOW_POLICY))
                text += f", and minAvailable of {work.title}"
            elif any(owner.group == "ray.io" for owner in work.owners):
                return None
            elif own:
                text += f", and {own[0][1]} of {work.title}"
            else:
                caution = f"{work.title} owns this PodGroup. Check that its controller does not restore the old value."
        return SettingChange(text, risk, (*edits, *smaller), caution=caution, price=price)
    what = _minimum_name(work)
    if what:
        return replace(with_minimum(scope, work, risk, f"lower {what} {amounts}", value), price=price)
    return None


def _within_pods(scope: Scope, work: Work, spec: Field) -> Iterator[Edit]:
    """Yield the edits after which a PodGroup reserves no more than its pods request, and needs no missing pod."""
    groups = scope.statuses[work.gang].definition.task_groups
    asked, stated = total(group.pod_resource * group.max_pods for group in groups), section(spec, "minResources")
    for key, field in stated.members():
        name = base_name(key)
        amount = asked.amount(name)
        if 0 < amount < amount_of(field, key):
            yield assign(stated, key, exact(name, amount))
    for role, field in section(spec, "minTaskMember").members():
        count = sum(pod.count for pod in work.pods if pod.role == role)
        if 0 < count < whole_number(field, 0):
            yield assign(spec, ("minTaskMember", role), count)


def rollouts(scope: Scope) -> Iterator[Setting]:
    """Yield a surge that lets a Deployment create all pods of its new revision, which must start together."""
    for gang, _ in scope.with_cause(ReasonCode.SHORT_OF_PODS):
        work, missing = scope.work(gang.name), scope.statuses[gang.name].minimum
        pods = [pod for pod in work.pods if pod.is_waiting and pod.troubles.is_rolling_out]
        if len(work.owners) == 1 and work.owners[0].kind == "Deployment" and pods and len(pods) == len(work.pods):
            model: Any = pods[0].source.value
            names = (f"{pods[0].name}-surge-{i}" for i in range(missing - len(pods)))
            copies = ({**model, "metadata": {**model["metadata"], "name": name, "uid": name}} for name in names)
            edit = assign(work.owners[0].spec, ("strategy", "rollingUpdate", "maxSurge"), "100%")
            additions = tuple(scope.source.addition({"apiVersion": "v1", "kind": "Pod", **pod}) for pod in copies)
            yield one_of(SettingChange(f"set maxSurge of {work.title} to 100%", Risk.CAUSE, (edit,), additions))


def whole_gangs(scope: Scope) -> Iterator[Setting]:
    """Yield a minimum that covers all pods, for each gang that may start with a part of them."""
    for gang in scope.with_rivals:
        old, size = scope.statuses[gang.name].minimum, sum(group.max_pods for group in gang.task_groups)
        if old < size and scope.statuses[gang.name].state is not GangState.RUNNING:
            work = scope.work(gang.name)
            what = _minimum_name(work)
            if what:
                yield from number(what, old, size, size, partial(with_minimum, scope, work, Risk.CAUSE))
