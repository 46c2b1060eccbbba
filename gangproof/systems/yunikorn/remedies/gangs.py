"""Remedies in the annotations of a workload: its task groups and its gang style."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.analysis.editing.edits import Edit, assign, remove
from gangproof.analysis.editing.steps import restart
from gangproof.analysis.editing.text import as_json
from gangproof.analysis.editing.work import Work
from gangproof.analysis.verification.results import Question
from gangproof.systems.remedies.pods import task_groups
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import SPARK_FLAG, Risk, Setting, SettingChange, one_of
from reference.cluster import GangStyle, Resources
from reference.cluster.amounts import exact, resource_name
from reference.manifests.core.amounts import kubernetes_resources, largest
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import Pod
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.yunikorn.labels import DOMAIN, POLICY, TASK_GROUPS, is_placeholder, task_group_name
from reference.parsing.document import Field

_GROUP_NAME: Final = DOMAIN + "task-group-name"


def corrected_task_groups(scope: Scope) -> Iterator[Setting]:
    """Make each task group describe its pods: their number, their requests and their nodes."""
    for gang in scope.with_rivals:
        work = scope.work(gang.name)
        real = [pod for pod in work.pods if not is_placeholder(pod)]
        if not any(pod.is_waiting for pod in real):
            continue
        stated = task_groups(work)
        names = list(dict.fromkeys(text_at(each, "name") for each in stated))
        unnamed = [pod for pod in real if task_group_name(pod) not in names]
        if len(names) == 1 and len(unnamed) == len(real):
            edits = [assign(each.metadata, ("annotations", _GROUP_NAME), names[0]) for each in work.templates()]
            text = f"set the annotation {_GROUP_NAME} of the pods of {work.title} to {names[0]}"
            yield one_of(scope.resubmit(work, text, Risk.CAUSE, edits))
        else:
            yield from _corrected_fields(scope, work, stated, real)


def _corrected_fields(scope: Scope, work: Work, stated: Sequence[Field], real: Sequence[Pod]) -> Iterator[Setting]:
    """A task group may be stated in several pod templates, which must stay equal."""
    for name in dict.fromkeys(text_at(each, "name") for each in stated):
        own = [pod for pod in real if task_group_name(pod) == name]
        entries = [each for each in stated if text_at(each, "name") == name]
        if own:
            for key, value, shown in _corrections(entries[0], own):
                edits = [assign(each, key, value) if value else remove(each, key) for each in entries]
                text = f"set {key} of task group {name} of {work.title} to {shown}"
                yield one_of(scope.resubmit(work, text, Risk.CAUSE, edits))


def missing_task_groups(scope: Scope) -> Iterator[Setting]:
    """Turn on gang scheduling for the workloads that run pod by pod."""
    for each in scope.index.of(CORE, "ConfigMap"):
        if text_at(each.field, "data", key := "service.disableGangScheduling").lower() == "true":
            text = f"remove {key} from ConfigMap {each.full_name}, and restart the scheduler"
            steps = restart("yunikorn-scheduler", each.namespace)
            yield one_of(SettingChange(text, Risk.CAUSE, (remove(each.field, "data", key),), steps=steps))
    if scope.question is Question.NEVER_STARTS:
        return
    works = {work.title: work for work in (scope.work(gang.name) for gang in scope.gangs)}
    for work in works.values():
        if not any(TASK_GROUPS in pod.annotations for pod in work.pods) and (edits := list(_as_gang(work))):
            text = f"turn on gang scheduling for {work.title}"
            if edits[0].keys == ("batchScheduler",):
                text += SPARK_FLAG
            yield one_of(scope.resubmit(work, text, Risk.CAUSE, edits))


def hard_styles(scope: Scope) -> Iterator[Setting]:
    """Yield the Hard style for each Soft gang that has not started, so that it cannot run below its minimum."""
    waiting = {gang.name: gang for gang in (*scope.with_rivals, *scope.cluster.applications)}
    for gang in (each for each in waiting.values() if each.style is GangStyle.SOFT):
        work, edits = scope.work(gang.name), []
        if work.running:
            continue
        for each in work.templates():
            if at(each.metadata, "annotations", TASK_GROUPS):
                others = re.sub(r"gangSchedulingStyle=\S*", "", text_at(each.metadata, "annotations", POLICY)).split()
                edits.append(
                    assign(each.metadata, ("annotations", POLICY), " ".join([*others, "gangSchedulingStyle=Hard"]))
                )
        if edits:
            text, price = (
                f"set gangSchedulingStyle=Hard in {work.title}",
                "a Hard gang fails at its placeholder timeout",
            )
            yield one_of(scope.resubmit(work, text, Risk.WORKLOAD, edits, price))


def _quantities(request: Resources) -> dict[str, str]:
    return {resource_name(name): exact(name, amount) for name, amount in request.items() if amount}


def _own_tolerations(pod: Pod) -> list[object]:
    """The API server adds the tolerations of node states to placeholders too."""
    stated = pod.spec.list_of("tolerations")
    return [each.value for each in stated if not text_at(each, "key").startswith("node.kubernetes.io/")]


def _corrected_size(group: Field, pods: list[Pod]) -> int | None:
    """Return the number of pods, if minMember should be that and is not."""
    first = pods[0]
    sets = [each for each in first.workload.pod_sets if each.name in {p.role for p in pods}] if first.workload else []
    count = max(sum(pod.count for pod in pods), sum(each.count for each in sets))
    stated = int(str(group.mapping().get("minMember", 0)))
    # More pods may follow those of an unknown controller, and a Spark driver adds its own.
    is_final = bool(sets) and first.workload is not None and first.workload.source.group != "sparkoperator.k8s.io"
    return count if stated < count or (stated > count and is_final) else None


def _corrections(group: Field, pods: list[Pod]) -> Iterator[tuple[str, object, str]]:
    """Yield each field in which a task group differs from its pods, with the right value and its description."""
    first = pods[0]
    if (count := _corrected_size(group, pods)) is not None:
        yield "minMember", count, f"{count}, the number of its pods"
    request = effective_request(first.spec)
    for pod in pods[1:]:
        request = largest(request, effective_request(pod.spec))
    if _quantities(request) != _quantities(kubernetes_resources(group.get("minResource"))) and not request.is_zero():
        shown = ", ".join(f"{key} {value}" for key, value in _quantities(request).items())
        yield "minResource", _quantities(request), f"the request of its pods ({shown})"
    wanted = {key: first.spec.mapping().get(key) for key in ("nodeSelector", "affinity")}
    for key, value in {**wanted, "tolerations": _own_tolerations(first)}.items():
        if (value or None) != (group.mapping().get(key) or None):
            yield key, value, "that of its pods"


def _as_gang(work: Work) -> Iterator[Edit]:
    """Yield the edits that give a workload a task group for each of its pod sets."""
    workload = work.pods[0].workload if work.pods else None
    if workload is None or len(work.owners) != 1:
        return
    if (owner := work.owners[0]).group == "sparkoperator.k8s.io":
        yield assign(owner.spec, "batchScheduler", "yunikorn")
        return
    sets = {each.template.path: each for each in workload.pod_sets if each.count}
    templates = [each for each in work.templates() if each.spec.path[:-1] in sets]
    if len(templates) != len(sets):
        return
    groups = [
        {
            "name": (own := sets[each.spec.path[:-1]]).name,
            "minMember": own.count,
            "minResource": _quantities(effective_request(section(own.template, "spec"))),
            **{
                key: each.spec.mapping()[key]
                for key in ("nodeSelector", "tolerations", "affinity")
                if each.spec.get(key)
            },
        }
        for each in templates
    ]
    for each, group in zip(templates, groups, strict=True):
        yield assign(each.metadata, ("annotations", TASK_GROUPS), as_json(groups))
        yield assign(each.metadata, ("annotations", _GROUP_NAME), group["name"])
        if not at(each.metadata, "labels", "applicationId"):
            yield assign(each.metadata, ("labels", "applicationId"), owner.name)
