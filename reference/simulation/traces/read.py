"""Reads a trace file, detecting the format from its content."""

import re
from collections.abc import Mapping, Set
from dataclasses import replace
from pathlib import Path

from reference.cluster import Cluster
from reference.errors import InputError, input_warning, sample
from reference.parsing import harmless_columns
from reference.parsing.archives import is_archive, members
from reference.parsing.document import ManifestError
from reference.parsing.files import decode, read_with_encoding
from reference.parsing.memory import collector_paused
from reference.parsing.roots import json_field
from reference.parsing.tables import TableText
from reference.parsing.unread_columns import ignored_columns, mapped_fields
from reference.simulation.traces.columns import AMOUNTS
from reference.simulation.traces.gavel import is_gavel, may_be_any_table, read_gavel_with
from reference.simulation.traces.gpu_logs import is_helios, is_openb, is_spot, read_helios, read_openb_pods, read_spot
from reference.simulation.traces.native import read_native_trace
from reference.simulation.traces.queues import leaves_by_name, new_leaf, with_queues_of
from reference.simulation.traces.rows import Trace
from reference.simulation.traces.slurm import is_sacct, is_sacct_without_header, missing_header, read_sacct
from reference.simulation.traces.swf import is_swf, read_swf
from reference.simulation.traces.tables import is_table, read_table
from reference.simulation.traces.throughputs import Throughputs
from reference.simulation.workload import Job, Workload

STEPS_PER_SECOND = 10


def read_trace(
    path: Path | str,
    cluster: Cluster,
    steps_per_second: int = STEPS_PER_SECOND,
    *,
    throughputs: Throughputs | None = None,
    columns: Mapping[str, str] | None = None,
) -> Trace:
    """Read a trace in one of the formats of ``docs/reference/tables.md``. ``throughputs`` are for Gavel's.

    ``columns`` maps the fields of a job to ``COLUMN[:UNIT]`` of any table. Raises InputError with the file and line.
    """
    table = text_of(path)
    return parse_trace(table.file, table.text, cluster, steps_per_second, throughputs, columns)


def parse_trace(
    file: str,
    text: str,
    cluster: Cluster,
    steps_per_second: int,
    throughputs: Throughputs | None,
    columns: Mapping[str, str] | None,
    *,
    reads_times: bool = True,
    has_queues: bool = True,
) -> Trace:
    """Like ``read_trace``, for a result of ``text_of``.

    Without ``reads_times``, a table in no public format needs no times, and any are ignored.
    Without ``has_queues``, the nodes come without a cluster that could declare a queue, so a table may name any.
    ``with_queues_of`` then adds those to the cluster.
    """
    mapping = columns or {}
    fields = mapped_fields(mapping)
    if throughputs is not None and (fields or not is_gavel(text)):
        raise InputError("throughputs apply only to a trace in Gavel's format", "", file)
    is_any_table = not reads_times and (not is_trace(text) or may_be_any_table(file, text))
    is_own = bool(fields) or (throughputs is None and not _is_json(text) and (is_table(text) or is_any_table))
    with collector_paused():
        if is_own:
            found = read_table(file, text, cluster, mapping, reads_times=reads_times, has_queues=has_queues)
            trace = replace(found, has_cards=not fields.keys().isdisjoint(AMOUNTS))
        elif throughputs is None:
            trace = _read_format(file, text, cluster, steps_per_second, harmless_in_logs(mapping))
        else:
            trace = read_gavel_with(file, text, cluster, throughputs)
    takes_any = is_own and not has_queues
    trace = replace(trace, workload=_in_leaf_queues(trace.workload, cluster, takes_any=takes_any))
    for problem in trace.workload.problems(with_queues_of(trace.workload, cluster) if takes_any else cluster):
        raise trace.error(problem, file)
    gangs = trace.workload.gangs() if any(node.taints for node in cluster.nodes) else ()
    pods = {(g.pod_resource, g.constraints): app for app in gangs for g in app.task_groups}
    for (request, rules), app in pods.items():
        large = [node for node in cluster.nodes if request.fits_in(node.capacity)]
        if large and not any(node.admits(rules) for node in large):
            text = f"{app.name} cannot start: its tolerations and selectors exclude every node that is large enough"
            return replace(trace, warnings=(*trace.warnings, input_warning(text, file)))
    return trace


def _in_leaf_queues(workload: Workload, cluster: Cluster, *, takes_any: bool) -> Workload:
    """Replace short names and LocalQueues, which gangproof's own formats may have, by leaf queues."""
    named = leaves_by_name(cluster)
    leaves = {queue.name for queue in cluster.queues.leaves()}

    def resolved(job: Job) -> Job:
        queue = job.application.queue
        if queue in leaves:
            return job
        leaf = named.get(queue.lower(), new_leaf(queue) if takes_any else queue)
        return replace(job, application=replace(job.application, queue=leaf))

    return replace(workload, jobs=tuple(map(resolved, workload.jobs)))


def text_of(source: Path | str) -> TableText:
    """Return the text of a file, or of the only file in an archive."""
    path, file = Path(source), str(source)
    if path.is_file() and is_archive(path):
        inside = members(path, lambda name: True)
        if len(inside) != 1:
            names = sample([str(each.relative_to(path)) for each in inside])
            raise InputError(f"the archive has {len(inside)} files ({names}); extract the trace first", "", file)
        path, file = inside[0], str(inside[0])
    data, encoding = read_with_encoding(path)
    if data.lstrip()[:1] == b";":  # the comments of old SWF files are in any encoding
        return TableText(file, decode(data.decode(errors="replace").encode(), file))
    return TableText(file, decode(data, file), encoding)


def harmless_in_logs(mapping: Mapping[str, str]) -> frozenset[str]:
    """Return the keys of the columns that anyone may add to a public format, and those that the user has listed."""
    return harmless_columns.OF_JOBS | harmless_columns.OF_TENANTS | harmless_columns.OF_LOGS | ignored_columns(mapping)


def _is_json(text: str) -> bool:
    return text.lstrip()[:1] == "{"


def is_trace(text: str) -> bool:
    """Return whether ``text`` has one of the formats that need no mapping."""
    if _is_json(text):
        return bool(re.search(r'"gangproof"\s*:\s*"trace/', text))
    formats = (is_openb, is_table, is_helios, is_spot, is_sacct, is_swf, is_gavel, is_sacct_without_header)
    return any(has(text) for has in formats)


def _read_format(file: str, text: str, cluster: Cluster, steps_per_second: int, harmless: Set[str]) -> Trace:
    if _is_json(text):
        root = json_field(text, file)
        return Trace(read_native_trace(root), root=root)
    if is_openb(text):
        return replace(read_openb_pods(file, text, cluster, harmless), has_cards=True)
    if is_helios(text):
        return read_helios(file, text, cluster, harmless)
    if is_spot(text):
        return replace(read_spot(file, text, cluster, harmless), has_cards=True)
    if is_sacct(text):
        return read_sacct(file, text, cluster, harmless)
    if is_swf(text):
        return read_swf(file, text, cluster, harmless)
    if is_gavel(text):
        assumed = f"every job is assumed to make {steps_per_second} steps a second, whatever its type"
        found = read_gavel_with(file, text, cluster, steps_per_second)
        return found.with_warning(assumed, file)
    if is_sacct_without_header(text):
        raise missing_header(file)
    error = ManifestError(f"a first line {text.partition(chr(10))[0][:60]!r}", "a trace of jobs", file, 1)
    error.message = (
        f"a simulation needs each job's arrival and duration, but the file has {error.found}. Add the columns "
        "arrival_s and duration_s, or name your own, as in --column arrival=submit:s,duration=run:s. "
        "docs/reference/tables.md lists the other formats, such as sacct and SWF"
    )
    raise error
