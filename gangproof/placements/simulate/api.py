"""Simulates jobs that arrive, run and finish on a cluster."""

from __future__ import annotations

import itertools
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from pathlib import Path
from typing import Final, Literal

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.analysis.profiles.registry import default_policy, installation_caveats, stand_in_caveats, system_of
from gangproof.analysis.support import Support
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.inputs.about import AboutCluster
from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import Input, policy_name
from gangproof.inputs.node_reading import file_of
from gangproof.inputs.setups import unread_settings, without_config
from gangproof.inputs.simulation_input import Jobs, SimulationInput, input_files, read_input
from gangproof.output.answer import Json
from gangproof.output.rows import Row
from gangproof.output.spreadsheet import csv_lines
from gangproof.placements.policy_grid import one_setting
from gangproof.placements.simulate.answer import simulation_document
from gangproof.placements.simulate.json import SIMULATION
from gangproof.placements.simulate.rows import rows_of_jobs, rows_of_queues
from gangproof.runtime.arguments import StrPath, value_text, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import counting, shows_progress
from reference.cluster import Caveat, Cluster
from reference.cluster.cards import device_resources, with_whole_cards
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.features import RULES, Feature, features, reduce_to
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings
from reference.cluster.status import Lifetime
from reference.errors import InputError, sample
from reference.external.runs import monitored
from reference.framework import Policy, PolicyLike, get_policy, policy_names
from reference.framework.findings import as_caveats
from reference.framework.policy import PolicyName
from reference.framework.registry import is_external
from reference.framework.seeded_ties import SeededTies
from reference.schedulers.packing.heuristic import HeuristicScheduler
from reference.simulation import OnlineScheduler, Run, Settings, Workload, make, simulate
from reference.simulation.caveats import run_caveats
from reference.simulation.default_quota import needs_default_quota
from reference.simulation.impossible import impossible_jobs
from reference.simulation.job_table import JobRow, job_rows
from reference.simulation.log import lines
from reference.simulation.ray_autoscaler import RayAutoscaler
from reference.simulation.schedulers import simulated_features
from reference.simulation.schedulers.baselines import BASELINES, BaselineScheduler
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.settings_file import SettingsFile
from reference.simulation.snapshot import SnapshotRun, from_snapshot
from reference.simulation.templates import Templates, WorkloadKind, split_kind
from reference.simulation.traces import generate
from reference.simulation.traces.fit import trace_warnings
from reference.simulation.waits import explain_waits

OPTIMAL: Final = "optimal"
OVER_TIME: Final = (*BASELINES, OPTIMAL)
"""The policies that need durations, and so have no answer for a snapshot."""
_TIME_LIMIT: Final = 60
_PRESENT_SECONDS = 10


@dataclass(frozen=True, slots=True)
class Simulated(AboutCluster):
    """``run`` has the metrics, the jobs and the event log."""

    run: Run = field(repr=False)
    cluster: Cluster = field(repr=False)
    policy: str
    order: str
    strict: bool
    seed: int
    seconds: float
    caveats: tuple[Caveat, ...]
    warnings: tuple[str, ...]
    skipped_rows: int = 0
    """The rows of the trace that cannot be jobs."""
    completion_bound: Fraction | None = None
    """Under ``optimal``, a proved lower bound on the mean completion time in milliseconds."""
    violations: tuple[str, ...] = ()
    """The checks that a user's policy has failed."""
    options: Mapping[str, str] = field(default_factory=dict)
    """The options that the policy was given, as on the command line."""
    has_drawn_ties: bool = False
    """Whether the scheduler had a random choice, so that another seed may give another run of the same jobs."""

    document = simulation_document
    json_format = Json("simulate_cluster", SIMULATION)

    @property
    def exit_status(self) -> int:
        """1 if a user's policy fails a check, and 3 if ``optimal`` is not proved or the input is in doubt."""
        if self.violations:
            return 1
        return 3 if self.status == "feasible" or self.doubts else 0

    @property
    def rows(self) -> list[Row]:
        """One row for each job, for ``pandas.DataFrame``. The columns are those of ``jobs_csv``."""
        return list(rows_of_jobs(self.label, self.seed, self.run))

    @property
    def queue_rows(self) -> list[Row]:
        """One row for each queue, with its waits."""
        return list(rows_of_queues(self.label, self.seed, self.run.metrics))

    @property
    def label(self) -> str:
        """The policy with its options and its flags."""
        return self.label_with(self.options)

    def label_with(self, options: Iterable[str]) -> str:
        """Return the policy with these of its options, and with its flags."""
        text = ":".join([self.policy, *(f"{name}={self.options[name]}" for name in options)])
        if self.order != "fifo":
            text += f" by {self.order}"
        return f"{text}, strict" if self.strict else text

    @property
    def snapshot(self) -> Cluster:  # type: ignore[override]
        """The same as ``cluster``."""
        return self.cluster

    @property
    def doubts(self) -> dict[str, str]:
        """The jobs or parts of the input that we could not read in full, each with the reason."""
        return doubts_over_time(self.caveats)

    @property
    def gap(self) -> Fraction | None:
        """The excess: how far the mean completion time is above ``completion_bound``, as a share of that."""
        times, bound = self.run.metrics.completion, self.completion_bound
        return times.mean / bound - 1 if times and bound else None

    @property
    def status(self) -> Literal["optimal", "feasible"] | None:
        """Under ``optimal``, whether the schedule is proved to be the best."""
        return None if self.run.policy != OPTIMAL else "feasible" if self.gap else "optimal"


@dataclass(frozen=True, slots=True)
class Choice:
    """A policy with its options and flags. ``policy`` is None for the cluster's own scheduler."""

    policy: str | None
    options: Mapping[str, object] | None = None
    order: str = "fifo"
    strict: bool = False
    time_limit: float | None = None


@with_checked_limits
@shows_progress(counting("jobs"))
def simulate_cluster(
    cluster: Input | Table | None = None,
    policy: PolicyLike | None = None,
    *,
    options: Mapping[str, object] | None = None,
    trace: Jobs | None = None,
    order: str = "fifo",
    strict: bool = False,
    seed: int = 0,
    settings: StrPath | None = None,
    steps_per_second: int = 10,
    log: StrPath | None = None,
    system: str | None = None,
    throughputs: StrPath | Table | None = None,
    gpu_type: str | None = None,
    time_limit: float | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    jobs_csv: StrPath | None = None,
    gantt: StrPath | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Simulated:
    """Simulate the jobs of ``trace``, by default random ones, under a policy or the cluster's own scheduler.

    The policy ``optimal`` searches for the least mean completion time, for ``time_limit`` seconds (60 by default).
    A trace needs no cluster if it states its machine, or with ``nodes`` such as ``16:gpu=8``. ``columns`` maps the
    fields of a job to ``COLUMN[:UNIT]`` of any table. ``log``, ``jobs_csv`` and ``gantt`` are files to write.
    ``progress`` gets the number of ended jobs and of all jobs.
    """
    if isinstance(policy, list | tuple):
        raise UsageError("simulate_cluster runs one policy; use compare_over_time for several")
    policy, options = one_setting(policy, options)
    policy = policy_name(policy, *OVER_TIME)
    if time_limit is not None and policy != OPTIMAL:
        raise UsageError("`time_limit` applies only to the policy optimal")
    inputs = input_files(cluster, trace, settings, throughputs, file_of(nodes))
    check_outputs(
        (log, OutputKind.EVENT_LOG), (jobs_csv, OutputKind.JOB_RESULTS), (gantt, OutputKind.PLOT), taken=inputs
    )
    files = cluster, system, trace, settings, steps_per_second, throughputs, gpu_type, nodes, columns
    read = read_input(*files, policy=policy, options=options)
    result = run_policy(read, Choice(policy, options, order, strict, time_limit), seed, progress=progress)
    if log is not None:
        head = {"policy": result.policy, "order": order, "strict": strict, "seed": seed}
        write_text(Path(log), (line + "\n" for line in lines(head, result.run.log)), OutputKind.EVENT_LOG)
    if jobs_csv is not None:
        write_jobs(jobs_csv, job_rows(result.label, seed, result.run))
    if gantt is not None:
        from gangproof.placements.figures.gantt import gantt as gantt_chart

        write_text(Path(gantt), gantt_chart(result.run), OutputKind.PLOT)
    return result


def write_jobs(path: StrPath, jobs: Iterable[JobRow]) -> None:
    """Write the file of ``--jobs-csv``."""
    write_text(Path(path), csv_lines(itertools.chain([JobRow._fields], jobs)), OutputKind.JOB_RESULTS)


@dataclass(frozen=True, slots=True)
class _Start:
    """The arguments of ``simulate``, and the input without the rules that the policy lacks."""

    reduced: Cluster
    cluster: Cluster
    workload: Workload
    scheduler: OnlineScheduler
    caveats: list[Caveat]
    dropped: Sequence[str] = ()
    bound: Fraction | None = None


def run_policy(
    read: SimulationInput,
    choice: Choice,
    seed: int,
    is_live: bool | None = None,
    *,
    progress: Callable[[int, int], None] | None = None,
) -> Simulated:
    """Run one policy. ``is_live`` overrides ``starts_from_snapshot``, so that several policies get the same jobs."""
    settings, started = replace(read.given.settings, seed=seed), time.monotonic()
    policy = default_policy(read.cluster) if choice.policy is None else choice.policy
    options = {name: value_text(value) for name, value in (choice.options or {}).items()}
    choice = replace(choice, options=without_config(policy, choice.options))
    is_live = starts_from_snapshot(read, choice) if is_live is None else is_live
    if not knows_durations(policy):
        start = _start_policy(read, choice, get_policy(policy), settings, is_live=is_live)
        started = time.monotonic()
    elif is_live:
        what = f"{policy} needs the duration of every job, and cannot start from a snapshot's running work or rules"
        raise InputError(f"{what}; give it only nodes, queues and services, and a trace or gangs that wait", "")
    else:
        start = _start_with_durations(read, choice, policy, settings)
    warnings = (*read.warnings, *start.dropped, *trace_warnings(start.reduced, start.workload, settings))
    autoscaler = RayAutoscaler(settings.autoscaler) if settings.autoscaler else None
    if withheld := _impossible_jobs(read, start):
        text = f"{len(withheld):,} of {len(start.workload.jobs):,} jobs do not fit even on the idle nodes"
        warnings += (f"{text}, and are kept from the policy so that they block no other: {sample(withheld, 3)}",)
    ties = SeededTies(seed)
    with monitored(start.scheduler, choice.options, start.cluster) as checked:
        run = simulate(
            start.cluster,
            start.workload,
            checked.scheduler,
            settings,
            autoscaler,
            withheld=withheld,
            ties=ties,
            progress=progress,
        )
    seconds = time.monotonic() - started
    explain_waits(run, start.cluster, start.scheduler, *_snapshot_policy(policy, choice.options))
    own = (
        *run_caveats(start.cluster, start.workload, start.scheduler),
        *unread_settings(read.cluster, read.other_systems, policy),
    )
    caveats = (*start.caveats, *own, *as_caveats([each for each in checked.findings if not each.is_violation]))
    return Simulated(
        run=run,
        cluster=start.reduced,
        policy=policy,
        order=choice.order,
        strict=choice.strict,
        seed=seed,
        seconds=seconds,
        caveats=caveats,
        warnings=warnings,
        skipped_rows=read.skipped_rows,
        completion_bound=start.bound,
        violations=tuple(str(finding) for finding in checked.findings if finding.is_violation),
        options=options,
        has_drawn_ties=ties.has_drawn,
    )


def _snapshot_policy(policy: str, options: Mapping[str, object] | None) -> tuple[Policy, Mapping[str, object]]:
    """Return a policy that can say why a job does not fit. Baselines and users' classes decide only over time."""
    if knows_durations(policy) or is_external(policy):
        return get_policy("first-fit"), {}
    _, own_options = split_kind(policy, options)
    return get_policy(policy), own_options


def _impossible_jobs(read: SimulationInput, start: _Start) -> list[str]:
    """Return the jobs of the trace that can never start. What a snapshot's own gangs block is part of the answer."""
    if read.trace is None or read.trace.node_changes or read.given.settings.autoscaler:
        return []
    room = {node.name: node.capacity for node in start.cluster.nodes}
    if isinstance(start.scheduler, HeuristicScheduler):  # it evicts no pod of the input
        room = start.cluster.free_by_node()
    names = {job.name for job in read.trace.jobs}
    return [name for name in impossible_jobs(start.cluster, start.workload, room) if name in names]


def knows_durations(policy: str | None) -> bool:
    """Return whether a policy exists only over time: a baseline, or the optimum."""
    return policy in OVER_TIME and not isinstance(policy, PolicyName)


def starts_from_snapshot(read: SimulationInput, choice: Choice, *, may_replay: bool = True) -> bool:
    """Return whether the snapshot's work is there at time 0. A cluster's own scheduler ``may_replay`` its gangs so."""
    if knows_durations(choice.policy):
        return _has_live_work(read.cluster, replays=read.replays)
    chosen = get_policy(default_policy(read.cluster) if choice.policy is None else choice.policy)
    _, options = split_kind(chosen.name, without_config(chosen.name, choice.options))
    if _with_flags(chosen, options, choice.order, strict=choice.strict) is None:
        return False
    is_own = bool(read.cluster.system) and chosen.name == default_policy(read.cluster)
    rules = features(read.cluster) & RULES & chosen.supported(options) - {Feature.COMPOSITE}
    lacks_rules = not rules <= simulated_features(chosen, options)
    return _has_live_work(read.cluster, replays=read.replays) or (is_own and read.replays and may_replay) or lacks_rules


def _start_with_durations(read: SimulationInput, choice: Choice, policy: str, settings: Settings) -> _Start:
    cluster = read.cluster if read.trace is None else replace(read.cluster, applications=(), statuses=())
    if policy == OPTIMAL:
        _refuse_for_optimum(cluster, choice)
    reduced, dropped = reduce_to(cluster, BaselineScheduler.knows, f"the simulation of {policy}")
    caveats = [*_caveats(reduced, dropped, has_gangs=read.trace is None), *_adapter_caveats(reduced, policy)]
    workload = generate(reduced, read.given.generator, settings.seed) if read.trace is None else read.trace
    if policy != OPTIMAL:
        scheduler = make(policy, reduced, choice.order, strict=choice.strict, options=choice.options)
        return _Start(reduced, reduced, workload, scheduler, caveats, dropped)
    from solver_placement.over_time import PlannedScheduler, best_schedule

    best = best_schedule(reduced, workload, settings, _TIME_LIMIT if choice.time_limit is None else choice.time_limit)
    return _Start(reduced, reduced, workload, PlannedScheduler(best.schedule), caveats, dropped, best.mean_bound)


def _refuse_for_optimum(cluster: Cluster, choice: Choice) -> None:
    """A policy may drop a rule with a caveat. The optimum would then be that of another problem."""
    for flag, is_given in (("order", choice.order != "fifo"), ("strict", choice.strict), ("option", choice.options)):
        if is_given:
            raise InputError(f"optimal does not support --{flag}", "")
    if unknown := sorted(each.value for each in features(cluster) & RULES - BaselineScheduler.knows):
        raise InputError(f"optimal does not support {', '.join(unknown)}", "")


def _start_policy(
    read: SimulationInput, choice: Choice, chosen: Policy, settings: Settings, *, is_live: bool
) -> _Start:
    policy, given = chosen.name if choice.policy is None else choice.policy, read.given
    kind, options = split_kind(chosen.name, choice.options)
    in_model = _with_flags(chosen, options, choice.order, strict=choice.strict)
    if is_live and in_model is None:
        raise InputError(f"with these flags, {policy} cannot start from the snapshot as the other policies do", "")
    known = chosen.supported(options) - {Feature.COMPOSITE} if is_live else simulated_features(chosen, options)
    reduced, dropped = reduce_to(read.cluster, known, f"the simulation of {policy}")
    stand_in = stand_in_caveats(read.cluster, policy) if choice.policy is None else ()
    caveats = _caveats(reduced, dropped, stand_in, has_gangs=is_live or read.trace is None)
    caveats += installation_caveats(reduced, policy, lambda: chosen.run(reduced, options).placement)
    if read.trace is None:
        workload = Workload(()) if is_live and read.replays else generate(reduced, given.generator, settings.seed)
    else:
        workload = read.trace if Feature.DEVICES in known else _with_whole_cards(read.trace, read.cluster)
    templates = _templates(reduced, policy, kind, is_live=is_live)
    if not in_model or not (
        is_live
        or _adapter_differs(reduced, chosen, options, workload)
        or _controllers_differ(templates, chosen, options, workload, settings)
    ):
        flags = {"strict": choice.strict, "release_ms": given.release_ms, "options": choice.options}
        scheduler = make(policy, reduced, choice.order, **flags)  # type: ignore[arg-type]
        if needs_default_quota(reduced, chosen.name):
            scheduler = _quickest(scheduler, _without_waiting(reduced), workload)
        return _Start(reduced, reduced, workload, scheduler, [*caveats, *_adapter_caveats(reduced, policy)], dropped)
    analysis = Analysis(reduced if is_live else _without_waiting(reduced), *in_model)
    if policy == default_policy(reduced) and not options:
        caveats += analysis.contradictions(Budget(_PRESENT_SECONDS, sys.maxsize))
    may_evict = _may_lose_services(analysis, workload, settings)
    start = from_snapshot(
        analysis.model, given.generator.duration_ms, settings.seed, may_evict=may_evict, templates=templates
    )
    if not start.jobs and not workload.jobs and read.trace is None:
        others = [*start.held, *(f"{name} never ends" for name in start.staying)]
        what = f"no gang that can start and finish ({sample(others, 3)})" if others else "no gang"
        raise InputError(what, "batch work in the cluster, or a trace", where="trace")
    caveats += _assumptions(start, chosen, given)
    workload = replace(workload, jobs=(*start.jobs, *workload.jobs))
    scheduler = start.scheduler if options else _quickest(start.scheduler, analysis.cluster, workload)
    return _Start(reduced, start.cluster, workload, scheduler, caveats, dropped)


def _quickest(scheduler: OnlineScheduler, cluster: Cluster, workload: Workload) -> OnlineScheduler:
    """Put Kueue's adapter in front of its transition model."""
    if not isinstance(scheduler, DynamicsScheduler) or scheduler.name != "kueue" or is_external(scheduler.name):
        return scheduler
    from gangproof.systems.kueue.simulation import with_adapter  # other policies start faster without it

    return with_adapter(scheduler, cluster, workload)


def _caveats(cluster: Cluster, dropped: Sequence[str], more: Sequence[Caveat] = (), *, has_gangs: bool) -> list[Caveat]:
    """``has_gangs`` says that the cluster's gangs are the jobs, or their models."""
    caveats = [
        *(each for each in cluster.caveats if not each.gang),
        *(Caveat("policy", text) for text in dropped),
        *more,
    ]
    if has_gangs:
        support, gangs = Support(cluster, cluster.caveats), cluster.gangs()
        caveats += (each for each in cluster.caveats if each.gang in gangs and support.may_block(each, each.gang))
    return caveats


def _adapter_caveats(cluster: Cluster, policy: str) -> Iterator[Caveat]:
    if cluster.running:
        yield Caveat("running pods", "the pods that run in the input are assumed never to end")
    if cluster.settings.kueue is not None and policy != "kueue":
        yield Caveat(
            "kueue", f"{policy} adds up the quotas of all flavors, and ignores their nodes and the queue policies"
        )


def _with_whole_cards(workload: Workload, cluster: Cluster) -> Workload:
    if not (names := device_resources(cluster.nodes)):
        return workload
    jobs = (replace(job, application=with_whole_cards(job.application, names)) for job in workload.jobs)
    return replace(workload, jobs=tuple(jobs))


def _with_flags(
    policy: Policy, options: Mapping[str, object] | None, order: str, *, strict: bool
) -> tuple[str, Mapping[str, object] | None] | None:
    """Return the policy and options that do in the model what the flags do in an adapter, or None if there are none."""
    flags = {name for name, is_given in (("order", order != "fifo"), ("strict", strict)) if is_given}
    if not flags:
        return policy.name, options
    name = f"{policy.name}-by-{order}" if "order" in flags else policy.name
    if is_external(policy.name) or not flags <= policy.simulator_flags or name not in policy_names():
        return None
    return name, {"strict": strict, **(options or {})}


def _has_live_work(cluster: Cluster, *, replays: bool) -> bool:
    """Return whether the run needs the model. An adapter is faster, but starts from an idle cluster.

    With ``replays``, the jobs are the cluster's own gangs.
    """
    if any(pod.lifetime is not Lifetime.SERVICE for pod in cluster.running):
        if cluster.system or cluster.statuses or replays:  # otherwise they are the background load of a trace
            return True
    return any(map(is_expected_to_finish, cluster.foreign)) or bool(cluster.resource_quotas)


def _adapter_differs(
    cluster: Cluster, policy: Policy, options: Mapping[str, object] | None, workload: Workload
) -> bool:
    """Return whether a policy's adapter could contradict the model on a cluster that has only services.

    No adapter evicts them. That of kube-scheduler also counts pending pods against a queue, unlike an ElasticQuota.
    """
    if policy.name == "kueue" and cluster.settings.kueue is not None:
        return True
    if not cluster.system or policy.name != default_policy(cluster):
        return False
    if not policy.simulator or (policy.name == "kubernetes" and any(queue.maximum for queue in cluster.queues)):
        return True
    highest = max((job.application.priority for job in workload.jobs), default=0)
    is_outranked = any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign))
    if not is_outranked and (policy.name == "kubernetes" or not cluster.running):
        return False
    rules = Analysis(cluster, policy.name, options).rules
    return rules is None or rules.evicts()


def _templates(cluster: Cluster, policy: str, kind: WorkloadKind, *, is_live: bool) -> Templates:
    """Jobs follow their controllers under the cluster's own scheduler. To any other policy they are plain gangs."""
    if policy != "volcano":
        kind = WorkloadKind.PLAIN
    elif kind is WorkloadKind.VOLCANO_JOB and is_live and cluster.settings.volcano is None:
        raise InputError("workload=volcano-job cannot start from the running work of a cluster without Volcano", "")
    is_own = bool(cluster.system) and policy == default_policy(cluster)
    return Templates(cluster if is_own else replace(cluster, applications=(), statuses=()), kind)


def _controllers_differ(
    templates: Templates, policy: Policy, options: Mapping[str, object], workload: Workload, settings: Settings
) -> bool:
    """Return whether a job's controller may do something that only the model has, such as react to a lost pod."""
    copies = [job for job in workload.jobs if templates.workload(job)]
    if not copies:
        return False
    if settings.node_mtbf_ms or any(map(templates.needs_model, copies)):
        return True
    rules = Analysis(templates.cluster, policy.name, options).rules
    return rules is None or rules.evicts()


def _may_lose_services(analysis: Analysis, workload: Workload, settings: Settings) -> bool:
    """Return whether a service may be evicted or lose its node, so that a job can take its room."""
    rules, cluster = analysis.rules, analysis.cluster
    if rules is None or rules.evicts():
        return True
    # A node returns with the pods that are outside the queues, unless their controller has given up the workload.
    loses_nodes = settings.node_mtbf_ms or any(not change.node for change in workload.node_changes)
    fragile = (*cluster.running, *(pod for pod in cluster.foreign if pod.controller))
    if loses_nodes and any(pod.lifetime is not Lifetime.BATCH for pod in fragile):
        return True
    if (kueue := cluster.settings.kueue) is None or not rules.evicts_outside_queues:
        return False
    return _may_evict_services(cluster, kueue, workload)


def _may_evict_services(cluster: Cluster, kueue: KueueSettings, workload: Workload) -> bool:
    """Kueue's rules ask only whether a gang of the snapshot can lose a part of its pods, so check the services here."""
    services = [pod for pod in (*cluster.running, *cluster.foreign) if pod.lifetime is not Lifetime.BATCH]
    names, flavors = {pod.application for pod in services}, Flavors(kueue)
    queued = [each for each in kueue.workloads if each.name in names]
    if any(kueue.preempts or each.is_evicted for each in queued):
        return True
    new = map(flavors.workload, (*cluster.applications, *(job.application for job in workload.jobs)))
    highest = max((own.pod_priority for each in (*kueue.workloads, *new) for own in each.pod_sets), default=0)
    victims = (*(pod.priority for pod in services), *(own.pod_priority for each in queued for own in each.pod_sets))
    return any(priority < highest for priority in victims)


def _without_waiting(cluster: Cluster) -> Cluster:
    """The waiting gangs are only the models of generated jobs."""
    bound = {pod.application for pod in cluster.running}
    return replace(cluster, applications=(), statuses=tuple(each for each in cluster.statuses if each.name in bound))


def _assumptions(start: SnapshotRun, policy: Policy, given: SettingsFile) -> Iterator[Caveat]:
    if start.jobs:
        text = f"the input has no durations, so they are drawn with a mean of {given.generator.duration_ms // 1000} s"
        yield Caveat("durations", f"{text} (the setting generator.duration_ms)")
    if start.held:
        yield Caveat("on hold", f"not counted as jobs: {sample(list(start.held), 3)}")
    if start.staying:
        yield Caveat("services", f"assumed never to end, and not counted as jobs: {sample(list(start.staying))}")
    is_reference = system_of(policy.name) is not None
    if "release_ms" in policy.simulator_flags and (given.release_ms or not is_reference):
        what = "the release of a placeholder" if is_reference else f"a placeholder timeout of {policy.name}"
        yield Caveat("policy", f"in a run that starts from the snapshot, {what} takes no time")
