"""Makes one run of one policy, and collects what the answer must say about it."""

import time
from collections.abc import Callable, Mapping
from dataclasses import replace

from gangproof.analysis.profiles.registry import default_policy
from gangproof.inputs.setups import unread_settings, without_config
from gangproof.inputs.simulation_input import SimulationInput
from gangproof.placements.policy_grid import option_text
from gangproof.placements.simulate.choice import Choice, knows_durations
from gangproof.placements.simulate.needs_model import starts_from_snapshot
from gangproof.placements.simulate.result import Simulated
from gangproof.placements.simulate.start import Start, start_of
from reference.cluster.features import Feature
from reference.errors import InputCode, input_warning, sample
from reference.external.runs import monitored
from reference.framework import Policy, get_policy
from reference.framework.findings import as_caveats
from reference.framework.registry import is_external
from reference.framework.seeded_ties import SeededTies
from reference.schedulers.packing.heuristic import HeuristicScheduler
from reference.simulation import simulate
from reference.simulation.caveats import in_replay, run_caveats
from reference.simulation.impossible import impossible_jobs
from reference.simulation.ray_autoscaler import RayAutoscaler
from reference.simulation.templates import split_kind
from reference.simulation.traces.fit import trace_warnings
from reference.simulation.waits import explain_waits


def run_policy(
    read: SimulationInput,
    choice: Choice,
    seed: int,
    is_live: bool | None = None,
    *,
    progress: Callable[[int, int], None] | None = None,
) -> Simulated:
    """Run one policy. ``is_live`` overrides ``starts_from_snapshot``, so that several policies get the same jobs."""
    began = time.monotonic()
    settings = replace(read.given.settings, seed=seed)
    policy = default_policy(read.cluster) if choice.policy is None else choice.policy
    given_options = {name: option_text(name, value) for name, value in (choice.options or {}).items()}
    choice = replace(choice, options=without_config(policy, choice.options))  # ``read`` has that configuration
    if is_live is None:
        is_live = starts_from_snapshot(read, choice)
    start = start_of(read, choice, policy, settings, is_live=is_live)
    if not knows_durations(policy):  # for `optimal`, the start is the search, whose time must count
        began = time.monotonic()

    dropped = (input_warning(text, code=InputCode.CAVEAT, is_doubt=True) for text in start.dropped)
    warnings = [*read.warnings, *dropped, *trace_warnings(start.reduced, start.workload, settings)]
    withheld = _impossible_jobs(read, start)
    if withheld:
        text = f"{len(withheld):,} of {len(start.workload.jobs):,} jobs do not fit even on the idle nodes"
        text += f", so the policy never sees them and they block no other job: {sample(withheld, 3)}"
        warnings.append(input_warning(text, code=InputCode.MISFIT))

    autoscaler = RayAutoscaler(settings.autoscaler) if settings.autoscaler else None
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
    seconds = time.monotonic() - began
    explain_waits(run, start.cluster, start.scheduler, *_snapshot_policy(policy, choice.options))

    follows_priorities = _follows_priorities(policy, choice.options)
    caveats = (
        *(in_replay(caveat, follows_priorities=follows_priorities) for caveat in start.caveats),
        *run_caveats(start.cluster, start.workload, start.scheduler),
        *unread_settings(read.cluster, read.other_systems, policy),
        *as_caveats([finding for finding in checked.findings if not finding.is_violation]),
    )
    return Simulated(
        run=run,
        cluster=start.reduced,
        policy=policy,
        order=choice.order,
        strict=choice.strict,
        seed=seed,
        seconds=seconds,
        caveats=caveats,
        warnings=tuple(warnings),
        skipped_rows=read.skipped_rows,
        completion_bound=start.bound,
        violations=tuple(str(finding) for finding in checked.findings if finding.is_violation),
        options=given_options,
        has_drawn_ties=ties.has_drawn,
    )


def _follows_priorities(policy: str, options: Mapping[str, object] | None) -> bool:
    """Return whether the priorities of jobs can change a run. A user's policy gets them, whatever it declares."""
    if is_external(policy):
        return True
    if knows_durations(policy):
        return False
    _, own_options = split_kind(policy, options)
    return Feature.PRIORITY in get_policy(policy).supported(own_options)


def _snapshot_policy(policy: str, options: Mapping[str, object] | None) -> tuple[Policy, Mapping[str, object]]:
    """Return a policy that can say why a job does not fit. Baselines and users' classes decide only over time."""
    if knows_durations(policy) or is_external(policy):
        return get_policy("first-fit"), {}
    _, own_options = split_kind(policy, options)
    return get_policy(policy), own_options


def _impossible_jobs(read: SimulationInput, start: Start) -> list[str]:
    """Return the jobs of the trace that can never start. What a snapshot's own gangs block is part of the answer."""
    if read.trace is None or read.trace.node_changes or read.given.settings.autoscaler:
        return []
    room = {node.name: node.capacity for node in start.cluster.nodes}
    if isinstance(start.scheduler, HeuristicScheduler):  # it evicts no pod of the input
        room = start.cluster.free_by_node()
    names = {job.name for job in read.trace.jobs}
    return [name for name in impossible_jobs(start.cluster, start.workload, room) if name in names]
