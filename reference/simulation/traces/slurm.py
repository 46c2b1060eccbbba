"""The layout of Slurm's accounting, as ``sacct --parsable2`` prints it. A job has a pod for each of its nodes."""

from __future__ import annotations

import functools
import re
from typing import Final

from reference.cluster import Cluster
from reference.errors import InputError
from reference.parsing import tables
from reference.simulation.traces.columns import Column, Layout, find_header, read_layout
from reference.simulation.traces.rows import Converted, Row
from reference.simulation.traces.values import NoJob, amount, count

_COMMAND: Final = "sacct -a -X -S DATE --parsable2 -o JobID,Partition,Submit,Start,End,Elapsed,Timelimit,AllocTRES"
_CHOICES: Final = {
    "name": (Column("JobID"), Column("JobIDRaw")),
    "arrival": (Column("Submit"),),
    "start": (Column("Start"),),
    "end": (Column("End"),),
    "duration": (Column("ElapsedRaw", "s"), Column("Elapsed")),
    "requested": (Column("TimelimitRaw", "min"), Column("Timelimit")),
    "queue": (Column("Partition"),),
    "members": (Column("NNodes"), Column("AllocNodes"), Column("ReqNodes")),
    "total_cpus": (Column("NCPUS"), Column("AllocCPUS"), Column("ReqCPUS")),
}
"""The columns that can hold each field, the best first."""
_IN_TRES: Final = {
    "members": Column("node"),
    "total_cpus": Column("cpu"),
    "total_gpus": Column("gres/gpu"),
    "total_memory": Column("mem", "B"),
}
_TRES: Final = ("AllocTRES", "ReqTRES")
_NAMES: Final = (*(column.name for each in _CHOICES.values() for column in each), *_TRES, "State")
_FIXED_WIDTH: Final = re.compile(r".*\bJobID.*\n-+( -+)+ *\n")
_PREFIXES: Final = {prefix: 1024**power for power, prefix in enumerate("KMGTP", 1)}


def is_sacct(text: str) -> bool:
    """Return whether ``text`` has a header of sacct."""
    return bool({"JobID", "JobIDRaw"} & set(find_header(text, _NAMES).columns) or _FIXED_WIDTH.match(text[:4096]))


def read_sacct(file: str, text: str, cluster: Cluster) -> Converted:
    """Return the jobs that have ended, without their steps. Raises InputError."""
    head = find_header(text, _NAMES)
    columns = {field: each for field, some in _CHOICES.items() for each in reversed(some) if each.name in head.columns}
    tres = next((name for name in _TRES if name in head.columns), None)
    for lack, is_given in (
        ("columns of fixed width, which cut off values", head.columns),
        ("no column Submit", "arrival" in columns),
        ("no column Elapsed", "duration" in columns or {"start", "end"} <= columns.keys()),
        ("no column AllocTRES", tres or "total_cpus" in columns),
    ):
        if not is_given:
            raise InputError(lack, f"the output of {_COMMAND}", file, head.line)
    if head.delimiter == "|" and '"JobID' not in text[:4096]:
        text = text.replace('"', "'")  # sacct quotes nothing, but the name of a job may begin with a quote
    columns, seen = _IN_TRES | columns, set[object]()

    def prepare(row: Row) -> None:
        if "." in (name := row[columns["name"].name]):
            raise NoJob("it is a step of a job")
        if row.get("State", "").upper() in ("RUNNING", "SUSPENDED"):
            raise NoJob("it has not ended")
        if (key := (name, row["Submit"], row.get("Start"))) in seen:  # exports of adjacent periods overlap
            raise NoJob("it repeats an earlier row")
        seen.add(key)
        for column in ("Elapsed", "Timelimit"):
            if re.fullmatch("[0-9]{2}:[0-9]{2}", row.get(column, "")):
                row[column] = "00:" + row[column]
        if tres:
            row.update({columns[field].name: value for field, value in _tres(row[tres], tres).items()})

    found = read_layout(
        file, tables.records(file, text, head, _NAMES), Layout(columns, prepare), cluster, head.delimiter
    )
    return found if tres else found.with_warning("without the column AllocTRES, jobs ask for no GPUs or memory", file)


@functools.lru_cache(maxsize=4096)
def _tres(text: str, column: str) -> dict[str, str]:
    """Return the fields in a list such as ``cpu=8,gres/gpu:a100=2,mem=32G,node=1``."""
    if not text:
        raise NoJob("it never started")
    given = {
        name.strip(): value.strip() for name, _, value in (each.partition("=") for each in text.lower().split(","))
    }
    if not all(given.values()):
        raise NoJob(f"{column} is not a list such as cpu=8,node=1", text)
    # GPUs are listed in total, by type, or both.
    by_type = sum(count(value, name) for name, value in given.items() if name.startswith("gres/gpu:"))
    given.setdefault("gres/gpu", str(by_type))
    if memory := given.get("mem", "").upper():
        number, prefix = (memory[:-1], memory[-1]) if memory[-1] in _PREFIXES else (memory, "M")
        given["mem"] = str(amount(number, "mem", _PREFIXES[prefix]))
    return {field: given[each.name] for field, each in _IN_TRES.items() if each.name in given}
