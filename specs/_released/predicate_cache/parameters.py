"""The parameters of the predicate_cache spec, and the nodes and pods that they describe."""

from __future__ import annotations

from dataclasses import dataclass

from specs._released.predicate_cache.classes import Annotation, Constraint, Edition, First, Workload
from specs._released.predicate_cache.selectors import Labels, Operator, Requirement, Selection
from specs._support.parameters import check_size

MAX_JOBS = 4
MAX_PODS = 8


@dataclass(frozen=True)
class Machines:
    """A node with its name, labels and number of GPUs."""

    name: str
    labels: Labels
    gpus: int = 0


@dataclass(frozen=True)
class Template:
    """A pod template with its replica count and requirements."""

    name: str
    pods: int
    selection: Selection
    gpus: int = 0


@dataclass(frozen=True)
class Scope:
    """Validated parameters. ``group_of``: each template's cache key. ``may_fail``: a task can find no node."""

    nodes: tuple[Machines, ...]
    templates: tuple[Template, ...]
    group_of: tuple[int, ...]
    cached: bool
    may_fail: bool

    @property
    def groups(self) -> int:
        """How many keys a job has."""
        return max(self.group_of) + 1

    @property
    def some_error_is_read(self) -> bool:
        """Whether a cached error can be hit: two pods share a key, and a node rejects one of them."""
        pods = [0] * self.groups
        for template, group in zip(self.templates, self.group_of, strict=True):
            pods[group] += template.pods
        return self.cached and max(pods) > 1

    def fits(self, template: Template, node: Machines) -> bool:
        """Whether a pod of the template may ever run on the node: labels and GPUs."""
        return template.selection.matches(node.labels) and template.gpus <= node.gpus


_CPU: Labels = {"resType": "CPU"}
_GPU: Labels = {"nvidia-device-enable": "enable", "gpu-memory": "16"}
_BIG: Labels = {**_GPU, "gpu-memory": "80"}
_ON_CPU = (("resType", "CPU"),)
_OFF_GPU = ((Requirement("nvidia-device-enable", Operator.NOT_IN, ("enable",)),),)
_ON_BIG = ((Requirement("gpu-memory", Operator.GT, ("16",)),),)

_MASTER = {
    Constraint.SELECTOR: Selection(_ON_CPU),
    Constraint.AFFINITY: Selection(terms=_OFF_GPU),
    Constraint.BOTH: Selection(_ON_CPU, _OFF_GPU),
    Constraint.NONE: Selection(),
}


def scope(
    workload: Workload,
    constraint: Constraint,
    annotation: Annotation,
    edition: Edition,
    cache: bool,
    jobs: int,
    workers: int,
    room: int,
    first: First = First.ANY,
    repaired: bool = False,
) -> Scope:
    """Return the scope, or raise ValueError for an invalid parameter."""
    check_size("jobs", jobs, most=MAX_JOBS)
    check_size("workers", workers, most=MAX_PODS)
    check_size("room", room, most=MAX_PODS)
    if workload is not Workload.TRAINING:
        for name, value, usual in (("constraint", constraint, Constraint.SELECTOR), ("first", first, First.ANY)):
            if value is not usual:
                raise ValueError(
                    f"{name} requires workload=training: expected {usual.value} with workload={workload.value}, "
                    f"found {value.value}"
                )
    cpu, big = Machines("cpu1", _CPU), Machines("big1", _BIG, gpus=1)
    gpus = tuple(Machines(f"gpu{i + 1}", _GPU, gpus=1) for i in range(workers))
    nodes: tuple[Machines, ...] = (cpu, *gpus)
    workers_template = Template("worker", workers, Selection(), gpus=1)
    if workload is Workload.TRAINING:
        templates: tuple[Template, ...] = (Template("master", 1, _MASTER[constraint]), workers_template)
    elif workload is Workload.TFJOB:
        nodes = (cpu, *gpus, big)
        small = ((Requirement("gpu-memory", Operator.LT, ("80",)),),)
        templates = (
            Template("ps", 1, Selection(_ON_CPU)),
            Template("worker", workers, Selection(terms=small), gpus=1),
            Template("chief", 1, Selection(terms=_ON_BIG)),
        )
    else:
        nodes = tuple(Machines(n.name, {**n.labels, "metadata.name": n.name}, n.gpus) for n in nodes)
        templates = tuple(
            Template(f"pod_{n.name}", 1, Selection(terms=((Requirement("metadata.name", Operator.IN, (n.name,)),),)))
            for n in nodes
        )
    apart = annotation is Annotation.REPLICA_TYPE or repaired
    off = annotation is Annotation.NONE and edition is Edition.CURRENT and not repaired
    cached = cache and not off
    stray = workload is Workload.TRAINING and constraint is Constraint.NONE
    return Scope(
        nodes,
        templates,
        tuple(i if apart else 0 for i in range(len(templates))),
        cached,
        may_fail=jobs > room or (cached and not apart) or (stray and jobs >= room),
    )


# Released names.
MOST_JOBS = MAX_JOBS
MOST_PODS = MAX_PODS
