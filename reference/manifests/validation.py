"""The rules beyond the schemas by which the API server, a webhook or an operator refuses a new workload.

Such a workload fits a node in the model, so each rule is a caveat that keeps an answer from saying that its gang
starts. For example, a container that requests a GPU must have an equal limit. These are only the refusals that people
often meet. Those that a shortened manifest causes, such as that of a missing image, are left out.
"""

import re
from collections.abc import Iterator
from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.requests import is_pod_level
from reference.manifests.core.templates import at, mapping_at, section, text_at
from reference.manifests.quantity import is_fraction
from reference.manifests.workloads.base import Workload
from reference.manifests.workloads.kubeflow import REPLICA_SPECS
from reference.parsing.document import Field

_AMOUNTS: Final = ("requests", "limits")
_DNS_NAME: Final = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_LONGEST_DNS_NAME: Final = 253
_LONGEST_LABEL: Final = 63
_LONGEST_CRON_NAME: Final = 52
"""The name of each of its Jobs has 11 more characters."""
_NAME_A_SERVICE: Final = frozenset({"JobSet", "LeaderWorkerSet", "TrainJob", *REPLICA_SPECS})
"""The kinds whose operators name a Service after the workload, which is why they have its stricter rule."""
_REVISION_HASH: Final = "-0123456789"
"""The pods of a StatefulSet have its name and a hash in a label. Most hashes have ten characters, and none has more."""
_RANDOM_SUFFIX: Final = "abcde"
"""Stands for the five characters that the API server adds to a ``generateName``."""


def pod_refusals(pod: Field) -> Iterator[Caveat]:
    """Yield the refusals of a pod that does not exist yet, or of a pod template."""
    spec = section(pod, "spec")
    of_pod = {name for key in _AMOUNTS for name in mapping_at(spec, "resources", key)}
    for name in sorted(name for name in of_pod if not is_pod_level(name)):
        yield refusal(
            "spec.resources",
            f"{name} belongs in the resources of a container, not of the pod: "
            "the API server refuses the pod, or by default before 1.34 drops the request",
        )
    yield from _limit_refusals(spec, "a pod")
    for container in (*spec.list_of("initContainers"), *spec.list_of("containers")):
        yield from _limit_refusals(container, "a container")
        for key in _AMOUNTS:
            for name, quantity in section(container, "resources", key).members():
                if _is_extended(name) and is_fraction(quantity.scalar()):
                    text = f"the API server refuses a container that asks for a fraction of {name}"
                    yield refusal("resources", text)


def _limit_refusals(holder: Field, what: str) -> Iterator[Caveat]:
    """Only a resource that can be overcommitted may have a higher limit than its request, or none."""
    for name, request in section(holder, "resources", "requests").members():
        limit = at(holder, "resources", "limits", name)
        must_be_equal = _is_extended(name) or name.startswith("hugepages-")
        if limit is None:
            if must_be_equal:
                yield refusal("resources", f"the API server refuses {what} that requests {name} without a limit")
            continue
        excess = amount_of(request, name) - amount_of(limit, name, is_limit=True)
        if excess > 0 or (excess and must_be_equal):
            relation = "differs from" if must_be_equal else "exceeds"
            fault = f"{name} request of {request.scalar()} {relation} its limit of {limit.scalar()}"
            yield refusal("resources", f"the API server refuses {what} whose {fault}")


def workload_refusals(workload: Workload) -> Iterator[Caveat]:
    """Yield the refusals of a workload, and of the Jobs that its controller creates."""
    yield from workload.refusals
    if not is_stored(workload.source.field):
        yield from _spec_refusals(workload.source)
    policies = {pod_set.job_restart_policy for pod_set in workload.pod_sets}
    if "Always" in policies:
        yield refusal("restartPolicy", "the API server refuses a Job whose pods have restartPolicy: Always")
    elif "" in policies and not is_stored(workload.source.field):
        text = "the API server refuses a Job whose pods lack restartPolicy: Never or OnFailure"
        yield refusal("restartPolicy", text)


def _spec_refusals(obj: Object) -> Iterator[Caveat]:
    spec, opening = obj.spec, f"the API server refuses a {obj.kind}"
    if obj.group == "batch" and text_at(spec, "completionMode") == "Indexed":
        if spec.get("parallelism") is not None and spec.get("completions") is None:  # without either, both are 1
            yield refusal("spec.completions", f"{opening} that is Indexed and has parallelism but no completions")
    if obj.group == "apps":
        if text_at(spec, "template", "spec", "restartPolicy") not in ("", "Always"):
            yield refusal("restartPolicy", f"{opening} whose pods have a restartPolicy other than Always")
        labels = mapping_at(spec, "template", "metadata", "labels")
        if any(labels.get(key) != value for key, value in mapping_at(spec, "selector", "matchLabels").items()):
            yield refusal("spec.selector", f"{opening} whose selector does not match the labels of its pods")


def name_refusals(obj: Object) -> Iterator[str]:
    """Yield why the name of a new object is refused. Nodes exist already, whatever the input calls them."""
    if obj.kind == "Node":
        return
    name, prefix = obj.name, text_at(obj.metadata, "generateName")
    if prefix and name.startswith(prefix):  # the API server shortens the prefix so that the whole is a label
        name = prefix[: _LONGEST_LABEL - len(_RANDOM_SUFFIX)] + _RANDOM_SUFFIX
    longest = _longest_name(obj)
    subject = f"the name of {obj.kind} {obj.display_name}"
    if not _DNS_NAME.fullmatch(name):
        yield f"{subject} must be lower-case letters, digits, hyphens and dots, with a letter or digit at each end"
    elif len(name) > longest:
        yield f"{subject} must have at most {longest} characters"
    elif _names_a_service(obj) and ("." in name or name[0].isdigit()):
        yield f"{subject} must begin with a letter, and have no dot"
    elif obj.kind == "StatefulSet" and "." in name:
        yield f"{subject} must have no dot, because it is in the host names of its pods"
    else:
        excess = max((len(name + suffix) - _LONGEST_LABEL for suffix in _suffixes(obj)), default=0)
        if excess > 0:
            yield f"{subject} must have at most {len(name) - excess} characters, because longer names are made from it"


def _longest_name(obj: Object) -> int:
    if obj.kind == "CronJob":
        return _LONGEST_CRON_NAME
    has_own_selector = (obj.group, obj.kind) == ("batch", "Job") and obj.spec.peek("manualSelector") is True
    is_label_of_pods = obj.kind == "Job" and not has_own_selector
    return _LONGEST_LABEL if is_label_of_pods else _LONGEST_DNS_NAME


def _names_a_service(obj: Object) -> bool:
    """The launcher of an MPIJob of v1 reaches its workers through kubectl, so that job has no Service."""
    is_old_mpi_job = obj.kind == "MPIJob" and text_at(obj.field, "apiVersion").endswith("/v1")
    return obj.kind in _NAME_A_SERVICE and not is_old_mpi_job


def _suffixes(obj: Object) -> Iterator[str]:
    """Yield what is added to a workload's name to make names that must be labels, such as that of its last pod."""
    if _names_a_service(obj):
        yield ""
    if (obj.group, obj.kind) == ("batch", "Job") and text_at(obj.spec, "completionMode") == "Indexed":
        yield _last_index(obj.spec.get("completions"))
    elif (obj.group, obj.kind) == ("batch.volcano.sh", "Job"):
        yield from _volcano_suffixes(obj.spec)
    elif obj.kind == "StatefulSet":
        yield _REVISION_HASH
    elif obj.kind == "LeaderWorkerSet":  # one StatefulSet has the leaders, and one for each group has its workers
        has_workers = obj.spec.peek("leaderWorkerTemplate", "size") not in (None, 1)
        yield _last_index(obj.spec.get("replicas")) + _REVISION_HASH if has_workers else _REVISION_HASH
    elif obj.kind == "MPIJob" and _names_a_service(obj):
        for role, replicas in section(obj.spec, REPLICA_SPECS[obj.kind]).members():
            if role == "Worker":
                yield "-worker" + _last_index(replicas.get("replicas"))
    elif obj.kind == "JobSet":
        for replicated in obj.spec.list_of("replicatedJobs"):
            of_job = f"-{text_at(replicated, 'name')}{_last_index(replicated.get('replicas'))}"
            job_spec = section(replicated, "template", "spec")
            has_indexes = job_spec.get("completions") and text_at(job_spec, "completionMode") != "NonIndexed"
            yield f"{of_job}{_last_index(job_spec.get('completions'))}-{_RANDOM_SUFFIX}" if has_indexes else of_job


def _volcano_suffixes(spec: Field) -> Iterator[str]:
    """The webhook tries a pod's name with the position of its task. The plugin svc makes each name a host name too."""
    for position, task in enumerate(spec.list_of("tasks")):
        name = text_at(task, "name") or f"default{position}"
        yield f"-{name}-{position}"
        if "svc" in mapping_at(spec, "plugins"):
            yield f"-{name}{_last_index(task.get('replicas'))}"


def _last_index(count: Field | None) -> str:
    return f"-{count.value - 1}" if count and isinstance(count.value, int) and count.value > 0 else "-0"


def refusal(subject: str, text: str) -> Caveat:
    """Return the caveat of a gang whose pods are never created."""
    return Caveat(subject, text, is_about_input=True)


def _is_extended(resource: str) -> bool:
    """An extended resource has a domain other than that of Kubernetes."""
    return "/" in resource and "kubernetes.io/" not in resource
