"""Released functions of ``reference.manifests``, and released readers of traces."""

from __future__ import annotations

import csv
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Application, Cluster, InterPodConstraints, Requirement, TaskGroup
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings
from reference.errors import InputWarning
from reference.manifests import collect
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.expected import expected_gangs
from reference.manifests.core.index import Index
from reference.manifests.core.pods import Pod
from reference.manifests.kueue.configuration import Configuration, installed_configuration
from reference.manifests.kueue.gangs import WorkloadReader
from reference.manifests.kueue.management import Management, Unit
from reference.manifests.kueue.queues import KueueQueues
from reference.manifests.native.codec import codec_of
from reference.manifests.openb import Table, _constraints, _number, _pod_class, _rows
from reference.parsing import compression, tables
from reference.parsing.document import Field
from reference.simulation.traces.gavel import read_gavel_with
from reference.simulation.traces.gpu_logs import read_openb_pods
from reference.simulation.workload import Workload

MAX_BYTES: Final = dict.fromkeys(("yaml", "json", "csv"), compression.MAX_BYTES)


def header(file: str, text: str, known: Collection[str]) -> list[str]:
    # `tables.header` finds nothing in a table with fewer than three known columns.
    cells = [cell.strip() for cell in next(csv.reader(text.splitlines()[:1]), [])]
    return list(tables.header(text, known).columns) or [c.lower() if c.lower() in known else c for c in cells]


def rows(file: str, text: str, columns: list[str]) -> Iterator[Field]:
    return tables.rows(file, text, replace(tables.header(text, columns), columns=tuple(columns)), columns)


def read_native_neighbours(field: Field) -> object:
    return codec_of(InterPodConstraints).read(field)


def neighbours_json(neighbours: InterPodConstraints) -> object:
    return codec_of(InterPodConstraints).write(neighbours)


def read_native_requirement(field: Field) -> object:
    return codec_of(Requirement).read(field)


def requirement_json(requirement: Requirement) -> object:
    return codec_of(Requirement).write(requirement)


def _configuration(index: Index) -> Configuration:
    collection = collect.Collection()
    collection.index = index
    return installed_configuration(collection)


def read_configuration(index: Index) -> KueueSettings:
    return _configuration(index).settings


class KueueGangs:
    def __init__(
        self,
        builder: ClusterBuilder,
        queues: KueueQueues,
        flavors: Flavors,
        uncovered: dict[str, set[str]] | None = None,
    ) -> None:
        self.builder, self.queues, self.flavors = builder, queues, flavors
        self.uncovered = {} if uncovered is None else uncovered
        self._reader = WorkloadReader(builder, queues, flavors, _configuration(builder.index), self.uncovered)
        self.workloads = self._reader.workloads

    def read(self, pods: Iterable[Pod]) -> None:
        management = Management(self.builder.index, self._reader.config)
        self._reader.read({pod: management.unit(pod) or Unit.JOB for pod in pods})


def manages_unlabelled(index: Index) -> Callable[[Pod], bool]:
    config = _configuration(index)
    management = Management(index, config)
    return lambda pod: config.manages_unlabelled and management.unit(pod) is not None


def expected_pods(builder: ClusterBuilder) -> tuple[Application, ...]:
    return expected_gangs(builder.pods, builder.shapes, builder.running, builder.priorities, builder.notices)


@dataclass(frozen=True, slots=True)
class TimedPod:
    """A pod as a task group of one, with its times in seconds. ``scheduled`` is None if it never ran."""

    name: str
    group: TaskGroup
    created: int
    scheduled: int | None
    deleted: int


def read_timed_pods(table: Table) -> list[TimedPod]:
    """Read a pod list with the columns ``creation_time`` and ``deletion_time``, in file order."""
    pods: list[TimedPod] = []
    names: set[str] = set()
    for row in _rows(table):
        name = row.need("name", "a name").name("the pod's name")
        if name in names:
            raise row.invalid(f"pod {name!r} is listed twice")
        names.add(name)
        kind, _ = _pod_class(row, shared_gpus=True)
        created, deleted = _number(row, "creation_time"), _number(row, "deletion_time")
        scheduled = None if row.mapping().get("scheduled_time") == "" else _number(row, "scheduled_time", created)
        if deleted < max(created, scheduled or 0):
            raise row.child("deletion_time", str(deleted)).error("a time at or after creation and scheduling")
        pods.append(TimedPod(name, TaskGroup("pods", 1, kind.request, _constraints(kind)), created, scheduled, deleted))
    return pods


def read_gavel(file: str, text: str, cluster: Cluster, steps_per_second: int) -> Workload:
    """Return only the workload of ``read_gavel_with``."""
    return read_gavel_with(file, text, cluster, steps_per_second).workload


def read_openb(table: Table, cluster: Cluster) -> tuple[Workload, tuple[InputWarning, ...]]:
    """Return the workload and the warnings of ``read_openb_pods``."""
    found = read_openb_pods(table.file, table.text, cluster)
    return found.workload, found.warnings
