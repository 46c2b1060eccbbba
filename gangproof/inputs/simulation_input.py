"""Reads the cluster, the trace and the settings of a simulation, once for all its policies and seeds."""

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from gangproof.inputs.in_memory import is_given
from gangproof.inputs.kinds import Nodes, Table, cluster_in, parts_of, table_text
from gangproof.inputs.loading import Input, JobTable, Loaded, pieces_of, reading
from gangproof.inputs.node_reading import node_table, refuse_node_columns, split_columns
from gangproof.inputs.objects import name_of_objects
from gangproof.inputs.planned_nodes import with_planned_nodes
from gangproof.inputs.setups import Setups
from gangproof.inputs.table_folders import with_folder_opened
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UsageError
from reference.cluster import Caveat, Cluster
from reference.cluster.omissions import Omission
from reference.cluster_tables.node_table import NodeTable
from reference.cluster_tables.running import with_occupied
from reference.cluster_tables.table_doubts import doubts_about_tables
from reference.errors import InputError, input_warning, sample
from reference.manifests import System
from reference.manifests.native.read import MARK
from reference.parsing.files import find_files
from reference.parsing.pipes import pipes_read_once
from reference.parsing.tables import TableText
from reference.simulation import Workload
from reference.simulation.settings_file import FORMAT as SETTINGS_FORMAT
from reference.simulation.settings_file import SettingsFile, read_settings
from reference.simulation.traces import Trace
from reference.simulation.traces.fit import size_warnings, with_cards
from reference.simulation.traces.machine import EXAMPLE, cluster_of, cluster_with, without_other_resources
from reference.simulation.traces.queues import with_queues_of
from reference.simulation.traces.read import is_trace, parse_trace, text_of
from reference.simulation.traces.swf import processors_of
from reference.simulation.traces.throughputs import read_throughputs

type Jobs = StrPath | Table | Workload
"""The jobs of a simulation."""


@dataclass(frozen=True, slots=True)
class SimulationInput:
    """``trace`` is None if the jobs are generated. ``skipped_rows`` of its file cannot be jobs."""

    cluster: Cluster
    trace: Workload | None
    given: SettingsFile
    warnings: tuple[Diagnostic, ...]
    skipped_rows: int = 0
    other_systems: tuple[System, ...] = ()

    @property
    def replays(self) -> bool:
        """Whether the jobs are the cluster's own gangs."""
        return self.trace is None and not self.given.generator.jobs


def input_files(cluster: Input | Table | None, *others: object) -> Iterator[Path]:
    """Yield the files that these arguments name, also those in directories."""
    yield from (Path(each) for each in others if isinstance(each, str | os.PathLike) and each)
    given: Any = cluster.files if isinstance(cluster, JobTable) else cluster
    named = given if isinstance(given, list | tuple) else [given]
    if paths := [os.fspath(each) for each in named if isinstance(each, str | os.PathLike)]:
        yield from (file for file, _ in find_files(paths))


@pipes_read_once()
def read_inputs(
    policies: Sequence[tuple[str | None, Mapping[str, object] | None]],
    cluster: Input | Table | None,
    system: str | None,
    trace: Jobs | None,
    settings: StrPath | Mapping[str, object] | None,
    steps_per_second: int,
    throughputs: StrPath | Table | None,
    gpu_type: str | None,
    nodes: Nodes,
    columns: Mapping[str, str] | None,
) -> list[SimulationInput]:
    """Read all files of a simulation, for each policy with its options. Raises InputError.

    A trace may take the place of ``cluster``. Policies with the same input get the same object.
    """
    if gpu_type is not None and throughputs is None:
        raise UsageError("`gpu_type` needs `throughputs`")
    if isinstance(settings, Mapping):
        settings = name_of_objects([{MARK: SETTINGS_FORMAT, **settings}], "settings")
    given = read_settings(None if settings is None else os.fspath(settings), 0)
    if cluster is not None:
        cluster, nodes = with_folder_opened(cluster, nodes)
    of_cluster = cluster_in(nodes)
    if of_cluster is not None:
        cluster = pieces_of([of_cluster, cluster])
        nodes = ()
    has_nodes = is_given(nodes)
    columns, node_columns = split_columns(columns)
    if not has_nodes:
        refuse_node_columns(node_columns)
    source, jobs = _cluster_and_jobs(cluster, trace, columns, expects_trace=has_nodes or bool(columns))
    if source is not None and has_nodes:
        source = with_planned_nodes(source, nodes, node_columns, system)
        has_nodes = False  # they are now part of the cluster
    loaded = None if source is None else _loaded(source, system, has_trace=jobs is not None)
    if not loaded and system is not None:
        raise UsageError("`system` needs a cluster; for a trace alone, name a policy")
    if not isinstance(jobs, TableText):
        if throughputs is not None:
            raise UsageError("`throughputs` needs a Gavel file as `trace`")
        if columns:
            raise UsageError("`columns` needs a table as `trace`")
    if jobs is None and loaded is None:
        raise UsageError("there is no input; give a cluster, a trace of jobs, or both")
    of_jobs = jobs if isinstance(jobs, TableText) else TableText("", "")
    file, text = of_jobs.file, of_jobs.text
    of_nodes = node_table(nodes, node_columns) if has_nodes else None
    of_rates = None if throughputs is None else table_text(throughputs, None, name="<throughputs>")
    setups = Setups(source, loaded or _machine(of_nodes, file, text), system, shared_gpus=jobs is not None)

    def with_jobs(own: Loaded) -> SimulationInput:
        if jobs is None:
            return SimulationInput(own.cluster, None, given, own.warnings, other_systems=own.other_systems)
        if isinstance(jobs, Workload):
            found, cluster = Trace(jobs), own.cluster
        else:
            rates = None if of_rates is None else read_throughputs(of_rates.file, of_rates.text, own.cluster, gpu_type)
            with jobs.naming_the_encoding():
                found = parse_trace(file, text, own.cluster, steps_per_second, rates, columns, has_queues=bool(loaded))
            cluster = with_queues_of(found.workload, own.cluster)
        of_tables = list(doubts_about_tables(of_nodes, of_jobs, found.workload))
        if has_nodes and not given.settings.autoscaler:
            found = without_other_resources(found, cluster, file, of_tables)
        warnings = (*own.warnings, *found.warnings, *dict.fromkeys(caveat.as_warning() for caveat in of_tables))
        if not given.settings.autoscaler and not found.workload.node_changes:
            warnings += tuple(size_warnings(cluster, found.workload))
        of_trace = _about_all_jobs([*found.caveats, *of_tables])
        fitted = with_cards(replace(cluster, caveats=(*cluster.caveats, *of_trace)), found, given.settings)
        return SimulationInput(
            fitted.cluster,
            fitted.workload,
            replace(given, settings=fitted.settings),
            warnings=(*warnings, *fitted.warnings),
            skipped_rows=found.skipped,
            other_systems=own.other_systems,
        )

    clusters = [setups.of(policy, options) for policy, options in policies]
    inputs = {key: with_jobs(own) for key, own in {id(own): own for own in clusters}.items()}
    return [inputs[id(own)] for own in clusters]


def _about_all_jobs(caveats: Sequence[Caveat]) -> list[Caveat]:
    """Any job can delay any other, so a doubt about one is about the whole run. Of equal caveats, the last stays."""
    return list({(caveat.subject, caveat.text): replace(caveat, gang="") for caveat in caveats}.values())


def _cluster_and_jobs(
    source: Input | Table | None, trace: Jobs | None, columns: Mapping[str, str], *, expects_trace: bool
) -> tuple[Input | None, TableText | Workload | None]:
    """Without a ``trace``, a single table or file that is no cluster is the trace."""
    jobs = trace if isinstance(trace, Workload | None) else table_text(trace, columns)
    if source is None:
        return None, jobs
    parts = parts_of(source, columns, expects_jobs=expects_trace and jobs is None)
    if jobs is None and parts.jobs is None and len(parts.paths) == 1:
        if expects_trace or _is_trace_in_json(parts.paths[0]):
            return None, table_text(parts.paths[0], columns)
    if parts.jobs and jobs:
        raise UsageError(f"{parts.jobs.file} is a second trace; give only one")
    return parts.cluster, jobs or parts.jobs


def _is_trace_in_json(path: str) -> bool:
    """Its suffix is that of a manifest, so only its content tells."""
    with suppress(InputError):
        return not Path(path).is_dir() and is_trace(text_of(path).text)
    return False


def _loaded(source: Input, system: str | None, *, has_trace: bool) -> Loaded:
    """A job of a trace may ask for a share of a GPU, so files then keep their shares."""
    with reading(source, system, shared_gpus=has_trace and isinstance(source, list)) as loaded:
        return loaded


def _machine(table: NodeTable | None, file: str, text: str) -> Loaded:
    """Return the cluster of a trace that is given alone."""
    if table is not None:
        cluster, of_use = with_occupied(cluster_with(table.nodes), table)
        notes = (*table.notes, *of_use)
        omissions = [note for note in notes if isinstance(note, Omission)]
        # Over time, any job may come to use any node.
        caveats = [Caveat(omission.subject, omission.text, is_about_input=True) for omission in omissions]
        if table.owners:
            text = (
                f"gangproof places no job on {sample(list(table.owners), 3)}, which only one user or group may use now"
            )
            caveats.append(Caveat("exclusive nodes", text, is_about_input=True))
        warnings = tuple(note.as_warning() if isinstance(note, Omission) else note for note in notes)
        return Loaded(replace(cluster, caveats=tuple(caveats)), warnings)
    if (processors := processors_of(text)) is None:
        raise UsageError(
            f"{file or 'the trace'} does not say which nodes run its jobs; give a cluster, or add `nodes` {EXAMPLE}"
        )
    note = input_warning(
        f"no nodes were given, so the {processors:,} processors that the header states count as one node", file
    )
    return Loaded(cluster_of([f"1:cpu={processors}"]), (note,))
