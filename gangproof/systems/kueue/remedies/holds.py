"""Remedies for queues that admit nothing, and for Workloads that are not active."""

import re
from collections.abc import Iterator

from gangproof.analysis.editing.edits import assign, remove
from gangproof.systems.kueue.remedies.objects import KueueObjects, activated
from gangproof.systems.remedies.namespaces import selected_by
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of, switch
from reference.cluster import ReasonCode
from reference.errors import sample
from reference.manifests.core.templates import section, text_at
from reference.manifests.kueue import GROUP


def stop_policies(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield the removal of each stopPolicy from the gangs' queues."""
    namespaces, names = {gang.namespace for gang in kueue.scope.gangs}, {q.name for q in kueue.cluster_queues}
    local = (
        q
        for q in kueue.scope.index.of(GROUP, "LocalQueue")
        if q.namespace in namespaces and text_at(q.spec, "clusterQueue") in names
    )
    for each in (*kueue.cluster_queues, *local):
        if text_at(each.spec, "stopPolicy") not in ("", "None"):
            text = f"set stopPolicy of {each.kind} {each.display_name} to None"
            yield one_of(
                SettingChange(text, Risk.CAUSE, (assign(each.spec, "stopPolicy", "None"),), effects=(activated(each),))
            )


def admission_checks(kueue: KueueObjects) -> Iterator[Setting]:
    """An admission check that is missing or inactive stops its ClusterQueue."""
    for queue in kueue.cluster_queues:
        active = queue.condition("Active")
        if active is None or not text_at(active, "reason").startswith("AdmissionCheck"):
            continue
        named = set(re.findall(r"[\w.-]*\w", text_at(active, "message")))
        for key in ("admissionChecks", "admissionChecksStrategy"):
            holder = queue.spec if key == "admissionChecks" else section(queue.spec, key)
            stated = holder.list_of("admissionChecks")
            checks = {text_at(each, "name") if holder is not queue.spec else each.string(): each for each in stated}
            if faulty := [name for name in checks if name in named or len(checks) == 1]:
                kept = [each.value for name, each in checks.items() if name not in faulty]
                edit = assign(holder, "admissionChecks", kept) if kept else remove(queue.spec, key)
                text = f"remove admission check {sample(faulty)}, which is not active, from ClusterQueue {queue.name}"
                yield one_of(SettingChange(text, Risk.LIMIT, (edit,), effects=(activated(queue),)))


def inactive_workloads(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield the activation of each deactivated Workload."""
    for gang, _ in kueue.scope.with_cause(ReasonCode.SUSPENDED):
        if (own := kueue.scope.work(gang.name).group) and own.spec.mapping().get("active") is False:
            effects = () if own.status.get("admission") else (remove(own.field, "status"),)
            edit = assign(own.spec, "active", True)
            yield one_of(SettingChange(f"activate Workload {own.full_name}", Risk.CAUSE, (edit,), effects=effects))


def namespace_selectors(kueue: KueueObjects) -> Iterator[Setting]:
    """Yield the changes after which a ClusterQueue accepts the gangs' namespaces."""
    refused = {gang.namespace for gang, _ in kueue.scope.with_cause(ReasonCode.REJECTED)}
    if not refused:
        return
    for queue in kueue.cluster_queues:
        if (stated := queue.spec.get("namespaceSelector")) is None:
            yield switch(
                f"set namespaceSelector of ClusterQueue {queue.name} to {{}}",
                Risk.CAUSE,
                assign(queue.spec, "namespaceSelector", {}),
            )
        elif stated.value:
            yield from selected_by(kueue.scope, stated, refused)
            text = f"set namespaceSelector of ClusterQueue {queue.name} to {{}}, which admits every namespace"
            yield switch(text, Risk.LIMIT, assign(queue.spec, "namespaceSelector", {}))
