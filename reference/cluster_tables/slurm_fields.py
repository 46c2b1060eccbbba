"""What Slurm's outputs of nodes and of jobs share: lists of GRES, and the commands that print every field we need."""

import re
from collections import Counter
from collections.abc import Collection
from typing import Final

from reference.cluster_tables.states import job_state
from reference.errors import InputError
from reference.parsing.sheets import Sheet, read_sheet
from reference.simulation.traces.values import NoJob

SCONTROL: Final = "scontrol -a -d show nodes"
"""Like that of squeue, its option -a shows hidden partitions too."""
SQUEUE: Final = (
    "squeue -a -O 'JobArrayID:|,Partition:|,State:|,Reason:|,PriorityLong:|,NumNodes:|,NumTasks:|,tres-alloc:|,"
    "tres-per-node:|,tres-per-job:|,tres-per-task:|,OverSubscribe:|,Reservation:|,ReqNodes:|,BatchFlag:|,"
    "Requeue:|,NodeList:|,Feature:'"
)
"""A field with a suffix and no width is never cut. A feature may contain a bar, so it comes last.

We also read ExcNodes, Exclusive and UserName. squeue has the first only from release 24.05, and the second from 26.05.
"""

GRES_PREFIX: Final = "gres/"
PER_UNIT: Final = ("TRES_PER_NODE", "TRES_PER_JOB", "TRES_PER_TASK")
GPU_SHARES: Final = ("shard", "mps")
"""These take parts of GPUs, without being counted as GPUs."""

_SERIALISED: Final = re.compile(r"\b(data_parser|openapi)\\?/(v0\.0\.|slurm)")
"""The plugin that has written it, which the part ``meta`` names."""
_GRES: Final = re.compile(
    r"(?:gres[:/])?(?P<name>[a-z][\w.-]*)(?::(?P<type>[\w.+-]*?))??(?::no_consume)?"
    r"(?:[:=](?P<count>[0-9]{1,18})(?P<suffix>[kmgtp](?:i?b)?)?)?"
)
_MULTIPLES: Final = {
    prefix + unit: base**power
    for power, prefix in enumerate("kmgtp", 1)
    for unit, base in (("", 1024), ("ib", 1024), ("b", 1000))
}


def is_empty(cell: str) -> bool:
    """Return whether Slurm has printed its mark for no value."""
    return cell.lower() in ("", "n/a", "(null)", "none", "none assigned")


def gres_of(text: str) -> Counter[tuple[str, str]]:
    """Return the counts by name and type of a list such as ``gpu:a100:4(S:0-1),shard:16``. Raises NoJob."""
    counts = Counter[tuple[str, str]]()
    if is_empty(text):
        return counts
    for entry in re.sub(r"\([^()]*\)", "", text.lower()).split(","):
        if (found := _GRES.fullmatch(entry)) is None:
            raise NoJob("a list of GRES is cut off or not understood", text)
        counts[found["name"], found["type"] or ""] += int(found["count"] or 1) * _MULTIPLES.get(found["suffix"], 1)
    return +counts  # a count of 0 asks for nothing


def gpus_in(gres: Counter[tuple[str, str]]) -> int:
    """Return the GPUs of all types."""
    return sum(count for (name, _), count in gres.items() if name == "gpu")


def slurm_sheet(file: str, text: str, names: Collection[str], command: str) -> Sheet:
    """Return a table whose header has one of ``names``. Raises InputError."""
    try:
        sheet = read_sheet(file, text, names.__contains__, may_cut=True)
    except InputError as error:
        raise lacking(error.found, command, file, error.line) from None
    if sheet is None:
        raise lacking("the names of the columns are missing or run together", command, file, 1)
    for line, cells in sheet.rows.items():
        if len(cells) != len(sheet.head.columns):
            raise lacking("the row has another number of values than the header", command, file, line)
    return sheet


def refuse_other_output(file: str, text: str, command: str) -> None:
    """Raise InputError for what Slurm prints with --json, --yaml or --noheader. ``command`` prints what we read."""
    if _SERIALISED.search(text[:4096] + text[-4096:]):
        raise lacking("Slurm's JSON and YAML are not read", command, file, None)
    first_row = re.split(r"[\s|]+", text[:4096].strip().partition("\n")[0])
    if command == SQUEUE:
        has_id = any(re.fullmatch(r"[0-9]+([_+]\S+)?", cell) for cell in first_row)
        is_row = has_id and any(cell.isupper() and job_state(cell) for cell in first_row)
    else:
        is_row = any(re.fullmatch(r"gpu:\S+|\(null\)|infinite|(idle|mix(ed)?|alloc(ated)?)\W?", c) for c in first_row)
    if is_row:
        raise lacking("this looks like Slurm's output without its header", command, file, 1)


class IncompleteOutputError(InputError):
    """An output of Slurm does not say enough."""

    problem: str = ""
    """The cause without the advice."""


def lacking(problem: str, command: str, file: str, line: int | None) -> IncompleteOutputError:
    """Return the error for an output that does not say enough, and name the ``command`` whose output does."""
    error = IncompleteOutputError(f"{problem}; use the output of `{command}`", "", file, line)
    error.problem = problem
    return error
