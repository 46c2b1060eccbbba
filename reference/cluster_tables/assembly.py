"""Builds the cluster of a table of jobs: some of them run on the nodes, and the others wait at once."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Application, Caveat, Cluster, Effect
from reference.cluster.distinct_nodes import HOSTNAME
from reference.cluster.gang import NOBODY
from reference.cluster.omissions import Omission, caveats_of
from reference.cluster.reasons import CaveatCode
from reference.cluster_tables.job_columns import ACTIVITY_FIELDS
from reference.cluster_tables.jobs import CurrentJobs, read_jobs
from reference.cluster_tables.node_table import NodeTable, Note
from reference.cluster_tables.running import with_running
from reference.cluster_tables.slurm_doubts import with_doubts
from reference.cluster_tables.slurm_fields import SQUEUE, IncompleteOutputError, refuse_other_output
from reference.cluster_tables.slurm_jobs import is_squeue, read_slurm_jobs
from reference.cluster_tables.table_doubts import doubts_about_tables
from reference.errors import InputCode, InputError, input_warning, sample, series
from reference.manifests.quantity import is_gpu
from reference.parsing.tables import TableText
from reference.parsing.unread_columns import mapped_fields
from reference.simulation import Settings, Workload
from reference.simulation.traces.fit import size_warnings, trace_warnings, with_cards
from reference.simulation.traces.machine import without_other_resources
from reference.simulation.traces.queues import with_queues_of
from reference.simulation.traces.read import harmless_in_logs, is_trace
from reference.simulation.traces.rows import UNREADABLE_ROWS
from reference.simulation.traces.slurm import is_sacct

_NOT_SLURM: Final = Caveat(
    "Slurm",
    "gangproof does not model Slurm's scheduler, so this answer ignores Slurm's limits and the nodes that it holds "
    "back for waiting jobs",
    effects=Effect.NONE,
)
_UNKNOWN_REQUEUE: Final = Caveat.of(
    CaveatCode.UNKNOWN_REQUEUE,
    "without squeue's fields BatchFlag and Requeue, it is unknown which running jobs can be moved",
    effects=Effect.NONE,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Assembled:
    """A cluster whose last gangs are the rows that are ``waiting``."""

    cluster: Cluster
    waiting: frozenset[str]
    warnings: tuple[Diagnostic, ...]
    is_slurm: bool


def assemble(cluster: Cluster, table: NodeTable, source: TableText, columns: Mapping[str, str]) -> Assembled:
    """Add the jobs of ``source`` to the cluster, whose nodes ``table`` describes. Raises InputError.

    A log that cannot be the present of these nodes is a list of jobs that all wait.
    """
    file, text = source.file, source.text
    fields = mapped_fields(columns)
    try:
        of_slurm = None if fields else read_slurm_jobs(file, text, cluster, table, harmless_in_logs(columns))
        return _with_jobs(cluster, of_slurm or read_jobs(file, text, cluster, table, columns), source)
    except InputError as error:
        if _may_be_log(table, text, fields):
            with suppress(InputError):  # if this fails too, the first error says more
                jobs = read_jobs(file, text, cluster, table, columns, all_wait=True)
                return _with_jobs(cluster, _as_log(jobs, error, file, is_accounting=is_sacct(text)), source)
        if not (fields or is_trace(text)):
            refuse_other_output(file, text, SQUEUE)
        raise


def _may_be_log(table: NodeTable, text: str, columns: Mapping[str, str]) -> bool:
    """Return False if the input plainly asks about the present, so that a mistake in it must stay an error."""
    if is_sacct(text) and not columns:
        shows_nodes = table.has_names and "NodeList" in text[:4096]
        return not (table.is_strict and (table.states_use or shows_nodes))
    return not (table.is_strict or columns.keys() & ACTIVITY_FIELDS or (is_squeue(text) and not columns))


def _as_log(jobs: CurrentJobs, error: InputError, file: str, *, is_accounting: bool) -> CurrentJobs:
    """An accounting is a log. Any other table may be about the present after all, and have a mistake."""
    rows = "every row waits" + " unless the nodes' usage already includes it" * jobs.table.states_use
    outcome = "only the ended jobs take part" if is_accounting else rows
    cause = error.problem if isinstance(error, IncompleteOutputError) else error.cause
    text = f"{outcome}, because the table does not show what runs on these nodes now: {cause}"
    warning = input_warning(text, file, error.line)
    if is_accounting:
        return replace(jobs, notes=(warning, *jobs.notes))
    gangs = dict.fromkeys((job.name for job in jobs.trace.workload.jobs), Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE)
    return replace(jobs, notes=(Omission("running jobs", str(warning), gangs), *jobs.notes))


def _with_jobs(cluster: Cluster, jobs: CurrentJobs, source: TableText) -> Assembled:
    table, trace, file = jobs.table, jobs.trace, source.file
    if not (trace.workload.jobs or jobs.slurm):
        raise InputError("the table has no jobs", "", file)
    is_slurm = bool(jobs.slurm or table.slurm.command)
    nodes = (replace(node, labels={HOSTNAME: node.name, **node.labels}) if is_slurm else node for node in table.nodes)
    cluster = with_queues_of(trace.workload, replace(cluster, nodes=tuple(nodes)))
    of_tables = list(doubts_about_tables(table, source, trace.workload))
    if not table.has_queues:
        trace = without_other_resources(trace, cluster, file, of_tables)
    cluster, workload, _, of_cards = with_cards(cluster, trace, Settings())

    gangs = _behind_known_gangs(workload, cluster, file)
    waiting = [gang for gang in gangs if gang.name not in jobs.running]
    running = [(gang, jobs.running[gang.name]) for gang in gangs if gang.name in jobs.running]
    misfits = _misfits(cluster, Workload(tuple(job for job in workload.jobs if job.name not in jobs.running)))
    cluster = replace(cluster, applications=(*cluster.applications, *waiting))
    cluster, of_use = with_running(cluster, table, running, file)

    notes = [*table.notes, *of_cards, *jobs.notes, *trace.warnings, *of_use]
    caveats = [*cluster.caveats, *trace.caveats, *of_tables, *_caveats(notes, cluster), *_of_owners(table, cluster)]
    if is_slurm:
        caveats.insert(0, _NOT_SLURM)
        if running and waiting and not (jobs.slurm and jobs.slurm.shows_requeue):
            caveats.append(_UNKNOWN_REQUEUE)
    unread = dict.fromkeys(caveat.subject for caveat in trace.caveats if caveat.subject == UNREADABLE_ROWS)
    cluster = replace(cluster, caveats=tuple(caveats), unread_work=(*cluster.unread_work, *unread))
    warnings = (note.as_warning() if isinstance(note, Omission) else note for note in notes)
    return Assembled(
        cluster=with_doubts(cluster, table, jobs.slurm) if jobs.slurm else cluster,
        waiting=frozenset(gang.name for gang in waiting),
        warnings=(*warnings, *dict.fromkeys(caveat.as_warning() for caveat in of_tables), *misfits),
        is_slurm=is_slurm,
    )


def _behind_known_gangs(workload: Workload, cluster: Cluster, file: str) -> list[Application]:
    known = cluster.gangs()
    if taken := sorted(known.keys() & {job.name for job in workload.jobs}):
        raise InputError(f"the cluster already has a gang named {taken[0]!r}; rename that job", "", file)
    first = 1 + max((status.definition.submitted for status in known.values()), default=-1)
    return [replace(job.application, submitted=first + row) for row, job in enumerate(workload.jobs)]


def _caveats(notes: Sequence[Note], cluster: Cluster) -> Iterator[Caveat]:
    return caveats_of([note for note in notes if isinstance(note, Omission)], cluster)


def _of_owners(table: NodeTable, cluster: Cluster) -> Iterator[Caveat]:
    """Such a node is closed, but it takes the jobs of its owner. squeue may cut off the name of a user."""
    for owner in sorted(set(table.owners.values())):
        nodes = [node for node, own in table.owners.items() if own == owner]
        gangs = (g for g in cluster.applications if not owner or g.user == NOBODY or owner.startswith(g.user.name))
        text = (
            f"only jobs of {owner or 'one user or group'} may use {sample(nodes, 3)}, so gangproof places no job there"
        )
        omission = Omission("exclusive nodes", text, withheld_nodes=set(nodes))
        yield from caveats_of([omission], replace(cluster, applications=tuple(gangs)))


def _misfits(cluster: Cluster, waiting: Workload) -> list[Diagnostic]:
    """Return warnings about jobs that cannot use the nodes. The column ``gpus`` means the GPUs of one vendor."""
    warnings = [*size_warnings(cluster, waiting), *trace_warnings(cluster, waiting, Settings())]
    offered = {name for node in cluster.nodes for name, amount in node.capacity.items() if amount and is_gpu(name)}
    asks = (gang.placeholder_ask for gang in waiting.gangs())
    asked = {name for ask in asks for name, amount in ask.items() if amount and is_gpu(name)}
    if asked and (unused := series(sorted(offered - asked))):
        text = f"the jobs ask for {series(sorted(asked))}, so they cannot use the nodes' {unused}"
        warnings.append(input_warning(text, code=InputCode.MISFIT))
    return warnings
