"""Decides what a pod's ``schedulerName`` means. Only lists decide that, and never a likeness to a known name.

A name is valid if it is a usual one, if a profile of kube-scheduler in the input has it, or if a scheduler has bound or
reported on a pod that has it. The user can also state that a name stands for a usual one:

    kind: ConfigMap
    metadata: {name: gangproof-schedulers}
    data: {batch-scheduler: volcano}

Any other name, such as ``volcno``, may be a slip or a scheduler that we cannot see. It is a finding and a doubt.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from reference.cluster import Caveat, Reason, ReasonCode
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import COSCHEDULING_NAMES, DEFAULT_SCHEDULER, SCHEDULER_NAMES, Pod
from reference.manifests.core.templates import patched, section
from reference.manifests.kubernetes.configuration import profile_names
from reference.manifests.schemas.mistakes import suggestion
from reference.manifests.workloads import ADAPTERS, SUPPORTING_KINDS

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

CONFIG_MAP: Final = "gangproof-schedulers"
"""Its data maps each custom name to the usual one."""
HOW_TO_NAME: Final = f"If it is a known scheduler, name it in a ConfigMap {CONFIG_MAP}"
MISTAKES_FOR_DEFAULT: Final = ("default", "kube-scheduler")
"""What people write for ``default-scheduler``. No scheduler takes such a pod."""
UNMODELLED_NAMES: Final = ("gke.io/optimize-utilization-scheduler", "agent-scheduler")
"""GKE's packing scheduler and Volcano's scheduler for agents. Their pods are in doubt, but the names are no slips."""


def check_scheduler_names(contents: Contents, pods: Sequence[Pod], of_gang_scheduler: Sequence[Pod]) -> None:
    """Report the waiting pods whose ``schedulerName`` is not valid.

    ``of_gang_scheduler`` has the pods that YuniKorn, Volcano, KAI or Coscheduling is assumed to place, which get their
    doubt here. Those that plain kube-scheduler is assumed to place get theirs from ``ForeignPods``.
    """
    for name in _unknown_names(contents, pods):
        waiting = [pod for pod in pods if pod.scheduler == name and pod.is_waiting]
        unknown = f"no scheduler is known by the name {name}"
        if name in MISTAKES_FOR_DEFAULT:
            text = f"{unknown} (did you mean {DEFAULT_SCHEDULER}?)"
            for pod in waiting:
                pod.hold = Reason(text, ReasonCode.MISSING_OBJECT, name=name)
            continue
        if name not in UNMODELLED_NAMES:
            contents.diagnostics.finding(
                waiting[0].source, f"{unknown}{suggestion(name, SCHEDULER_NAMES)}. {HOW_TO_NAME}"
            )
        if not set(waiting).isdisjoint(of_gang_scheduler):
            text = f"pods name the scheduler {name}: it is assumed to be another name of the scheduler of their gang"
            contents.diagnostics.caveat(waiting[0].source, Caveat("spec.schedulerName", f"{text}. {HOW_TO_NAME}"))


def _unknown_names(contents: Contents, pods: Sequence[Pod]) -> list[str]:
    unusual = {pod.scheduler for pod in pods if pod.is_waiting} - {"", *SCHEDULER_NAMES, *COSCHEDULING_NAMES}
    if not unusual:
        return []
    seen_at_work = {pod.scheduler for pod in pods if pod.scheduler in unusual and (pod.node or pod.message)}
    return sorted(unusual - seen_at_work - profile_names(contents))


def rename_schedulers(index: Index) -> None:
    """Give pods and workloads the usual names of their schedulers. Raises ManifestError for an unknown one."""
    names = {}
    for config in (obj for obj in index.of(CORE, "ConfigMap") if obj.name == CONFIG_MAP):
        for custom, known in section(config.field, "data").members():
            if known.value not in SCHEDULER_NAMES:
                raise known.error(f"one of {', '.join(SCHEDULER_NAMES)}")
            names[custom] = known.string()
    if not names:
        return
    for kind in ((CORE, "Pod"), *ADAPTERS, *SUPPORTING_KINDS):
        for each in index.of(*kind):
            if (spec := _renamed(each.spec.value, names)) != each.spec.value:
                index.replace(replace(each, field=patched(each.field, spec=spec)))


def _renamed(value: object, names: Mapping[str, str], key: str = "") -> object:
    if isinstance(value, dict):
        return {own: _renamed(each, names, own) for own, each in value.items()}
    if isinstance(value, list):
        return [_renamed(each, names) for each in value]
    return names.get(value, value) if key == "schedulerName" and isinstance(value, str) else value
