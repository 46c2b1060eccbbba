"""Released functions of ``reference.manifests``."""

from __future__ import annotations

import csv
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Application, InterPodConstraints, Requirement
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings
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
from reference.parsing import compression, tables
from reference.parsing.document import Field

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
