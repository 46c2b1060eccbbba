"""SparkApplication: the driver and executor pods that Spark and its operator derive from it."""

import contextlib
import re
from collections.abc import Iterator
from dataclasses import replace
from fractions import Fraction
from typing import Final

from reference.cluster import Caveat, Resources, total
from reference.cluster.controller import Controller
from reference.cluster.loss_rules import LossRules, PodLoss
from reference.manifests.core.amounts import amount_of, kubernetes_resources
from reference.manifests.core.index import Index
from reference.manifests.core.objects import Object, texts, whole_number
from reference.manifests.core.templates import (
    at,
    extended,
    merged,
    section,
    text_at,
    with_labels,
)
from reference.manifests.quantity import QuantityError, kubernetes_amount
from reference.manifests.workloads.base import GangRequest, PodSet, VolcanoGroup, Workload
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED

_MIB: Final = 2**20
_MIN_OVERHEAD: Final = 384 * _MIB
_SYSTEMS: Final = {"volcano": "volcano", "yunikorn": "yunikorn", "kube-scheduler": "coscheduling"}
_POD_FIELDS: Final = ("affinity", "nodeSelector", "schedulerName", "priorityClassName", "hostNetwork")
_CLAIM_OPTIONS: Final = ("claimName", "storageClass", "sizeLimit")
_POD_LISTS: Final = {"sidecars": "containers", "initContainers": "initContainers", "tolerations": "tolerations"}


def application(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the driver and the initial executors, which the driver creates once it runs."""
    spec, options = obj.spec, section(obj.spec, "batchSchedulerOptions")
    system, selector = _SYSTEMS.get(text_at(spec, "batchScheduler"), ""), {"sparkoperator.k8s.io/app-name": obj.name}
    labels = obj.labels().raw | selector
    if system == "yunikorn" and (queue := text_at(options, "queue")):
        labels["queue"] = queue
    has_driver = text_at(spec, "mode") != "client"
    is_dynamic = _is_on(_setting(spec, "dynamicAllocation", "enabled"))
    pod_sets: list[PodSet] = []
    for name, count in (("driver", int(has_driver)), ("executor", _executors(spec, is_dynamic=is_dynamic))):
        role, is_late = {"spark-role": name}, name == "executor"
        template = with_labels(_template(spec, name), labels | role)
        minimum = 0 if is_late and system in ("volcano", "coscheduling") else None
        pod_sets.append(
            PodSet(name, count, template, minimum, role, starts_late=is_late and has_driver, may_have_ended=is_dynamic)
        )
    resources = kubernetes_resources(options.get("resources")) or total(
        _declared(spec, each.name) * each.count for each in pod_sets
    )
    if is_dynamic and has_driver and not pod_sets[1].count:  # it asks for an executor with its first task
        pod_sets[1] = replace(pod_sets[1], count=1, minimum=0)
    volcano = VolcanoGroup(options.get("queue"), "batchSchedulerOptions.queue", needs_driver=True)
    priority = options.get("priorityClassName")
    gang = GangRequest(system, None, volcano.queue, priority, resources, volcano=volcano) if system else None
    suspended = spec.optional("suspend", Field.boolean, False)
    finished = text_at(obj.status, "applicationState", "state") in ("COMPLETED", "FAILED", "SUCCEEDING", "FAILING")
    caveats = tuple(
        Caveat(key, f"the file that {key} names is not read", is_about_input=True)
        for key in section(spec, "sparkConf").mapping()
        if key.endswith((".podTemplateFile", ".podGroupTemplateFile"))
    )
    workload = Workload(
        obj, obj.name, tuple(pod_sets), gang, selector, caveats=caveats, controller=Controller(losses=_loss_rules(obj))
    )
    repeats = text_at(spec, "restartPolicy", "type") == "Always"
    yield replace(workload, suspended=suspended, finished=finished, is_open_ended=repeats)


def _loss_rules(obj: Object) -> LossRules:
    """The operator submits an application again after the loss of its driver, if the restart policy says so."""
    policy = section(obj.spec, "restartPolicy")
    kind, attempts = text_at(policy, "type"), whole_number(obj.status.get("executionAttempts"), 1) or 1
    if kind not in ("Always", "OnFailure"):
        return LossRules(by_task_group=(("driver", PodLoss.ABORT, "the loss of the driver"),))
    left = None if kind == "Always" else max(whole_number(policy.get("onFailureRetries"), 0) + 1 - attempts, 0)
    return LossRules(by_task_group=(("driver", PodLoss.RESTART, f"restartPolicy: {kind}"),), restarts_left=left)


def _setting(spec: Field, part: str, key: str) -> Field | None:
    """Return ``spec.PART.KEY``, or else ``spark.PART.KEY`` of sparkConf."""
    return at(spec, part, key) or at(spec, "sparkConf", f"spark.{part}.{key}")


def _is_on(flag: Field | None) -> bool:
    return flag is not None and flag.scalar().lower() == "true"


def _executors(spec: Field, *, is_dynamic: bool) -> int:
    counts = [_setting(spec, "executor", "instances")]
    if is_dynamic:
        counts += [_setting(spec, "dynamicAllocation", key) for key in ("initialExecutors", "minExecutors")]
    return max(
        (int(_matching(each, "[0-9]{1,9}", "a whole number")[0]) for each in counts if each),
        default=int(not is_dynamic),
    )


def _template(spec: Field, role: str) -> Field:
    own = section(spec, role)
    template = Field(own.document, own.path, section(own, "template").mapping())
    names = [text_at(each, "name") for each in section(template, "spec").list_of("containers")]
    main = names[0] if names and f"spark-kubernetes-{role}" not in names else f"spark-kubernetes-{role}"
    selector = _prefixed(spec, "node.selector.") | _prefixed(spec, f"{role}.node.selector.")
    scheduler = _prefixed(spec, "scheduler.") | _prefixed(spec, f"{role}.scheduler.")
    common = {
        "containers": [{"name": main, "resources": _resources(spec, role)}],
        "schedulerName": scheduler.get("name"),
        "nodeSelector": selector | texts(spec, "nodeSelector").raw,
    }
    metadata = {
        f"{key}s": _prefixed(spec, f"{role}.{key}.") | texts(own, f"{key}s").raw for key in ("label", "annotation")
    }
    template = merged(template, {"metadata": metadata, "spec": common})
    template = merged(template, {"spec": {key: own.mapping().get(key) for key in _POD_FIELDS}})
    for key, target in _POD_LISTS.items():
        template = extended(template, ("spec", target), [each.value for each in own.list_of(key)])
    return extended(template, ("spec", "volumes"), list(_volumes(spec, role)))


def _volumes(spec: Field, role: str) -> Iterator[object]:
    """Yield the volumes that a role mounts, and the claims that sparkConf gives it."""
    own = section(spec, role)
    if own.peek("volumeMounts") == REMOVED:  # an older snapshot
        claims = (each for each in spec.mappings_of("volumes") if each.keys() & {"persistentVolumeClaim", "ephemeral"})
        yield from ({"name": each.get("name"), "ephemeral": REMOVED} for each in claims)
    else:
        mounted = {text_at(each, "name") for each in own.list_of("volumeMounts")}
        yield from (each.value for each in spec.list_of("volumes") if text_at(each, "name") in mounted)
    settings = _prefixed(spec, f"{role}.volumes.persistentVolumeClaim.")
    for name in (key.removesuffix(".options.claimName") for key in settings if key.endswith(".options.claimName")):
        claim, storage_class, size = (settings.get(f"{name}.options.{key}") for key in _CLAIM_OPTIONS)
        if claim == "OnDemand" or "SPARK_EXECUTOR_ID" in str(claim):
            wanted = {"storageClassName": storage_class, "resources": {"requests": {"storage": size}}}
            template = {"spec": {**wanted, "accessModes": ["ReadWriteOnce"]}} if storage_class and size else None
            yield {"name": name, "ephemeral": {"volumeClaimTemplate": template}}
        else:
            yield {"name": name, "persistentVolumeClaim": {"claimName": claim}}


def _prefixed(spec: Field, prefix: str) -> dict[str, str]:
    """Return the settings of sparkConf below ``spark.kubernetes.PREFIX``."""
    prefix, settings = f"spark.kubernetes.{prefix}", section(spec, "sparkConf")
    keys = [key for key in settings.mapping() if key.startswith(prefix)]
    return {key.removeprefix(prefix): value.scalar() for key in keys if (value := settings.get(key))}


def _resources(spec: Field, role: str) -> dict[str, dict[str, str]]:
    limits = {"memory": f"{_memory(spec, role) // _MIB}Mi"}
    vendor, amount = (_setting(spec, role, f"resource.gpu.{key}") for key in ("vendor", "amount"))
    if vendor and amount:
        limits[f"{vendor.name()}/gpu"] = _matching(amount, "[0-9]{1,9}", "a whole number")[0]
    if (gpu := at(spec, role, "gpu")) is not None:
        limits[gpu.need("name", "a resource name").name()] = str(whole_number(gpu.get("quantity"), 0))
    if cores := at(spec, role, "coreLimit") or _setting(spec, "kubernetes", f"{role}.limit.cores"):
        limits["cpu"] = f"{amount_of(cores, 'cpu')}m"
    return {"requests": limits | {"cpu": _cpu(spec, role)}, "limits": limits}


def _cpu(spec: Field, role: str) -> str:
    stated = at(spec, role, "coreRequest") or at(spec, "sparkConf", f"spark.kubernetes.{role}.request.cores")
    stated = stated or _setting(spec, role, "cores")
    return f"{amount_of(stated, 'cpu')}m" if stated else "1"


def _memory(spec: Field, role: str) -> int:
    """Return the heap, the overhead, and an executor's Python and off-heap memory, in bytes."""
    heap, language = _size(_setting(spec, role, "memory"), 2**30), text_at(spec, "type")
    factor = Fraction(4 if language in ("Python", "R") else 1, 10)
    key = "memoryOverheadFactor"
    if stated := _setting(spec, role, key) or spec.get(key) or _setting(spec, "kubernetes", key):
        factor = Fraction(_matching(stated, r"[0-9]{0,3}\.?[0-9]{1,20}", "a factor such as 0.1")[0])
    least = _size(_setting(spec, role, "minMemoryOverhead"), _MIN_OVERHEAD)
    memory = heap + _size(_setting(spec, role, "memoryOverhead"), max(int(heap * factor), least))
    if role == "executor" and language == "Python":
        memory += _size(_setting(spec, role, "pyspark.memory"), 0)
    if role == "executor" and _is_on(_setting(spec, "memory", "offHeap.enabled")):
        memory += _size(_setting(spec, "memory", "offHeap.size"), 0, unit="b")
    return memory


def _declared(spec: Field, role: str) -> Resources:
    """The operator reads JVM sizes as Kubernetes quantities for minResources: 512m is one byte, and 1g is skipped."""
    memory = 0
    with contextlib.suppress(QuantityError):
        if at(spec, role, "memory"):
            for key in ("memory", "memoryOverhead"):
                if (stated := at(spec, role, key)) is not None:
                    memory += kubernetes_amount(stated.scalar(), "memory")
    cores = at(spec, role, "cores")  # the driver's coreRequest is not read
    cpu = _cpu(spec, role) if role == "executor" else str(whole_number(cores, 1))
    return Resources(vcore=kubernetes_amount(cpu, "cpu"), memory=memory)


def _size(field: Field | None, default: int, unit: str = "m") -> int:
    if field is None:
        return default
    found = _matching(field, "([0-9]{1,15})([kmgtp]b?|b|)", "a JVM size such as 512m or 4g")
    return int(found[1]) << 10 * "bkmgtp".index((found[2] or unit)[0])


def _matching(field: Field, pattern: str, expected: str) -> re.Match[str]:
    if (found := re.fullmatch(pattern, field.scalar().strip().lower())) is None:
        raise field.error(expected)
    return found
