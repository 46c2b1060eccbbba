"""SparkApplication: the driver and executor pods that Spark and its operator derive from it."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from fractions import Fraction
from typing import Final

from reference.cluster import Resources, total
from reference.manifests.amounts import amount_of, kubernetes_resources
from reference.manifests.index import Index
from reference.manifests.metadata import texts
from reference.manifests.objects import Object, whole_number
from reference.manifests.quantity import QuantityError, kubernetes_amount
from reference.manifests.templates import (
    at,
    extended,
    merged,
    section,
    text_at,
    with_labels,
)
from reference.manifests.workloads.base import GangRequest, PodSet, Workload
from reference.parsing.document import Field

_MIB: Final = 2**20
_MIN_OVERHEAD: Final = 384 * _MIB
_SYSTEMS: Final = {"volcano": "volcano", "yunikorn": "yunikorn", "kube-scheduler": "coscheduling"}
_POD_FIELDS: Final = ("affinity", "nodeSelector", "schedulerName", "priorityClassName", "hostNetwork")
_POD_LISTS: Final = {"sidecars": "containers", "initContainers": "initContainers", "tolerations": "tolerations"}


def application(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the driver and the initial executors, which the driver creates once it runs."""
    spec, options = obj.spec, section(obj.spec, "batchSchedulerOptions")
    system, selector = _SYSTEMS.get(text_at(spec, "batchScheduler"), ""), {"sparkoperator.k8s.io/app-name": obj.name}
    labels = obj.labels().raw | selector
    if system == "yunikorn" and (queue := text_at(options, "queue")):
        labels["queue"] = queue
    pod_sets: list[PodSet] = []
    for name, count in (("driver", int(text_at(spec, "mode") != "client")), ("executor", _executors(spec))):
        role, is_late = {"spark-role": name}, name == "executor"
        template = with_labels(_template(spec, name), labels | role)
        minimum = 0 if is_late and system in ("volcano", "coscheduling") else None
        pod_sets.append(PodSet(name, count, template, minimum, role, starts_late=is_late))
    resources = kubernetes_resources(options.get("resources")) or total(
        _declared(spec, each.name) * each.count for each in pod_sets
    )
    gang = (
        GangRequest(system, None, options.get("queue"), options.get("priorityClassName"), resources) if system else None
    )
    suspended = spec.optional("suspend", Field.boolean, False)
    finished = text_at(obj.status, "applicationState", "state") in ("COMPLETED", "FAILED", "SUCCEEDING", "FAILING")
    yield Workload(obj, obj.name, tuple(pod_sets), gang, selector, suspended=suspended, finished=finished)


def _setting(spec: Field, part: str, key: str) -> Field | None:
    """Return ``spec.PART.KEY``, or else ``spark.PART.KEY`` of sparkConf."""
    return at(spec, part, key) or at(spec, "sparkConf", f"spark.{part}.{key}")


def _is_on(flag: Field | None) -> bool:
    return flag is not None and flag.scalar().lower() == "true"


def _executors(spec: Field) -> int:
    counts = [_setting(spec, "executor", "instances")]
    if is_dynamic := _is_on(_setting(spec, "dynamicAllocation", "enabled")):
        counts += [_setting(spec, "dynamicAllocation", key) for key in ("initialExecutors", "minExecutors")]
    return max(
        (int(_matching(each, "[0-9]{1,9}", "a whole number")[0]) for each in counts if each),
        default=int(not is_dynamic),
    )


def _template(spec: Field, role: str) -> Field:
    own = section(spec, role)
    requests = {"cpu": _cpu(spec, role), "memory": f"{_memory(spec, role) // _MIB}Mi"}
    if (gpu := own.get("gpu")) is not None:
        requests[gpu.need("name", "a resource name").name()] = str(whole_number(gpu.get("quantity"), 0))
    template = Field(own.document, own.path, section(own, "template").mapping())
    names = [text_at(each, "name") for each in section(template, "spec").list_of("containers")]
    main = names[0] if names and f"spark-kubernetes-{role}" not in names else f"spark-kubernetes-{role}"
    selector = {
        key.removeprefix(prefix): value.scalar()
        for prefix in ("spark.kubernetes.node.selector.", f"spark.kubernetes.{role}.node.selector.")
        for key, value in section(spec, "sparkConf").members()
        if key.startswith(prefix)
    }
    common = {
        "containers": [{"name": main, "resources": {"requests": requests}}],
        "nodeSelector": selector | texts(spec, "nodeSelector").raw,
        "volumes": spec.mapping().get("volumes"),
    }
    metadata = {key: texts(own, key).raw for key in ("labels", "annotations")}
    template = merged(template, {"metadata": metadata, "spec": common})
    template = merged(template, {"spec": {key: own.mapping().get(key) for key in _POD_FIELDS}})
    for key, target in _POD_LISTS.items():
        template = extended(template, ("spec", target), [each.value for each in own.list_of(key)])
    return template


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
    memory = heap + _size(_setting(spec, role, "memoryOverhead"), max(int(heap * factor), _MIN_OVERHEAD))
    if role == "executor" and language == "Python":
        memory += _size(_setting(spec, role, "pyspark.memory"), 0)
    if role == "executor" and _is_on(_setting(spec, "memory", "offHeap.enabled")):
        memory += _size(_setting(spec, "memory", "offHeap.size"), 0, unit="b")
    return memory


def _declared(spec: Field, role: str) -> Resources:
    """The operator reads JVM sizes as Kubernetes quantities for minResources: 512m is one byte, and 1g is skipped."""
    memory = 0
    for key in ("memory", "memoryOverhead"):
        if (stated := at(spec, role, key)) is not None:
            with contextlib.suppress(QuantityError):
                memory += kubernetes_amount(stated.scalar(), "memory")
    return Resources(vcore=kubernetes_amount(_cpu(spec, role), "cpu"), memory=memory)


def _size(field: Field | None, default: int, unit: str = "m") -> int:
    if field is None:
        return default
    found = _matching(field, "([0-9]{1,15})([kmgtp]b?|b|)", "a JVM size such as 512m or 4g")
    return int(found[1]) << 10 * "bkmgtp".index((found[2] or unit)[0])


def _matching(field: Field, pattern: str, expected: str) -> re.Match[str]:
    if (found := re.fullmatch(pattern, field.scalar().strip().lower())) is None:
        raise field.error(expected)
    return found
