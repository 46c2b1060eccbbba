"""Released functions of ``reference.manifests``."""

from __future__ import annotations

import csv
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import InterPodConstraints, Requirement
from reference.manifests import collect
from reference.manifests.core.index import Index
from reference.manifests.core.pods import Pod
from reference.manifests.kueue.configuration import read_configuration
from reference.manifests.kueue.management import Management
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


def manages_unlabelled(index: Index) -> Callable[[Pod], bool]:
    collection = collect.Collection()
    collection.index = index
    config = read_configuration(collection)
    management = Management(index, config)
    return lambda pod: config.manages_unlabelled and management.unit(pod) is not None
