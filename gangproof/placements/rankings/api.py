"""Ranks policies against the optimum on random workloads, for ``compare --samples``."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from fractions import Fraction
from pathlib import Path

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.analysis.profiles.registry import default_policy
from gangproof.inputs.job_table import policy_for, with_table
from gangproof.inputs.kinds import Nodes, Table
from gangproof.inputs.loading import Input, reading
from gangproof.inputs.setups import Setups
from gangproof.inputs.simulation_input import input_files
from gangproof.placements.compare.chosen import chosen_policies
from gangproof.placements.policy_grid import PolicyWithOptions
from gangproof.placements.rankings.lineup import line_up
from gangproof.placements.rankings.record import Ending, RankedPolicy, SampleLoss
from gangproof.placements.rankings.result import Ranking, with_ranks
from gangproof.placements.rankings.rounds import played_rounds
from gangproof.placements.rankings.sampling import NO_TIME_LIMIT, Sampler, Stopped
from gangproof.placements.rankings.scoring import Disqualified, Scorer
from gangproof.placements.rankings.worst_inputs import search_worst, worst_files, write_worst
from gangproof.placements.real_scheduler import scheduler_doubts
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.files import OutputKind, check_outputs, make_directory, write_text
from gangproof.runtime.progress import Status, shows_progress
from reference.cluster import Caveat, Effect, Placement
from reference.parsing.pipes import pipes_read_once
from solver_placement.comparison.scarce_resource import checked_resource, scarce_resource
from solver_placement.effort import Watch

Progress = Callable[[int, int, str], None]


@with_checked_limits
@shows_progress(lambda done, total, things: Status(f"{done:,} of {total:,} {things}", done, total))
@pipes_read_once()
def rank(
    cluster: Input | Table,
    policies: PolicyWithOptions | Sequence[PolicyWithOptions] = (),
    *,
    samples: int = 100,
    resource: str | None = None,
    options: Mapping[str, object] | None = None,
    seed: int = 0,
    time_limit: float | None = None,
    worst_case: StrPath | None = None,
    steps: int = 500,
    plots: StrPath | None = None,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    progress: Progress | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> Ranking:
    """Rank policies on random workloads that are known to fit.

    gangproof gives each scheduling policy an empty copy of your cluster, and a random mix of your gangs that could all
    fit at once. It then measures the policy's *loss*, which is the share of the requested GPUs that the policy leaves
    waiting. For example, a policy that starts 48 of 64 requested GPUs has a loss of 25 %. Lower is better.

    If you pass no `policies`, gangproof ranks the cluster's own scheduler against the same scheduler with other
    placement settings, and against a few simple heuristics such as best-fit.

    Args:
        cluster: Paths of manifests, folders or snapshots, Kubernetes objects, a `Cluster`, or a table of jobs (a file,
            a DataFrame or a list of dictionaries).
        policies: One policy or several: a name, `"FILE.py:NAME"`, a function, or `"all"`. Options follow a colon, as in
            `"volcano:config=tuned.yaml"`, or come in a pair, as in `("volcano", {"config": [first, second]})`. Each
            combination of values gets a row.
        samples: The number of random workloads.
        resource: The resource in which amounts are measured, such as `"gpu"`. The default is GPUs, or else the scarcest
            resource.
        options: Options for all policies.
        seed: The seed of the workloads.
        time_limit: The seconds after which the result has the workloads so far. Ctrl-C does the same.
        worst_case: A folder that gets the worst input found for each policy.
        steps: The number of workloads that the search for each worst input tries.
        plots: A folder that gets an SVG plot.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        gang_seed: The seed that groups the pods of Alibaba's openb trace into gangs.
        shared_gpus: Whether the pods of an openb trace keep their fractions of a GPU. By default they are rounded up.
        progress: A function that is called with the number done, the total, and the name of what is counted.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column of a table that holds each field, such as `{"gpus": "num_gpus"}`.

    Returns:
        The ranking.

        - `policies`: The policies, best first, each with its `name`, `rank` and mean `loss`
        - `rows`: A dictionary for each policy and workload

    Example:
        >>> folder = gangproof.example("greedy-loses")
        >>> ranking = gangproof.rank(folder, ["best-fit"], samples=3)
        >>> [row["loss"] for row in ranking.rows]
        [0.0, 0.0, 0.0]
    """
    chosen = chosen_policies(policies)
    source = with_table(cluster, nodes, columns, system, gang_seed=gang_seed, shared_gpus=shared_gpus)
    with (
        _stopping_after(time_limit) as watch,
        reading(source, system, gang_seed, shared_gpus, uses_order=False) as loaded,
    ):
        lineup = line_up(
            chosen, options, loaded, Setups(source, loaded, system, gang_seed, shared_gpus), policy_for(source)
        )
        idle = lineup.rows[0].cluster
        resource = scarce_resource(idle, Placement((), ())) if resource is None else checked_resource(idle, resource)
        sampler = Sampler(lineup.rows, resource, watch)
        for folder in (plots, worst_case):
            if folder is not None:
                make_directory(Path(folder))
        files = {} if worst_case is None else worst_files(Path(worst_case), lineup.rows)
        plot = None if plots is None else Path(plots, "ranking.svg")
        check_outputs((plot, OutputKind.PLOT))
        check_outputs(*((file, OutputKind.FOUND_INPUT) for file in files.values()), taken=input_files(source))
        scorers = {row.label: Scorer(row, sampler) for row in lineup.rows}
        doubts = scheduler_doubts(lineup.rows)
        report = progress or (lambda *_: None)
        rounds, ended_by = _play(sampler, scorers, samples, steps, seed, report, keeps_worst=bool(files))
    unranked = [
        RankedPolicy(
            label,
            scorer.row.policy,
            samples=() if scorer.failure else tuple(losses[label] for losses in rounds),
            failure=scorer.failure,
            setting=lineup.settings.get(label),
            worst_case=write_worst(scorer, files[label], resource) if files else None,
            complexity=list(lineup.settings).index(label) if label in lineup.settings else 0,
            started=dict(scorer.started),
            held_back_example=scorer.held_back_example,
        )
        for label, scorer in scorers.items()
    ]
    requested = sum(next(iter(losses.values())).requested for losses in rounds)
    caveats = [
        Caveat(
            "not drawn", f"the random workloads leave it out, because it cannot start: {why}", gang, effects=Effect.NONE
        )
        for gang, why in sampler.left_out.items()
    ]
    caveats += (*lineup.caveats, *(caveat for scorer in scorers.values() for caveat in scorer.caveats.values()))
    ranking = Ranking(
        policies=tuple(with_ranks(unranked)),
        resource=resource,
        samples=len(rounds),
        seed=seed,
        fill=Fraction(requested, sampler.capacity * len(rounds) or 1),
        shapes=len(sampler.sizes),
        subject=default_policy(idle) if idle.system and default_policy(idle) in scorers else lineup.rows[0].label,
        ended_by=ended_by,
        snapshot=loaded.cluster,
        dropped_rules=lineup.dropped_rules,
        left_out=lineup.left_out,
        caveats=tuple(dict.fromkeys(caveats)),
        warnings=lineup.warnings,
        doubts=doubts_over_time(caveats) | doubts,
    )
    if plot is not None:
        from gangproof.placements.rankings.figure import dot_plot

        write_text(plot, dot_plot(ranking), OutputKind.PLOT)
    return ranking


def _play(
    sampler: Sampler,
    scorers: Mapping[str, Scorer],
    samples: int,
    steps: int,
    seed: int,
    progress: Progress,
    *,
    keeps_worst: bool,
) -> tuple[list[dict[str, SampleLoss]], Ending | None]:
    """Return the losses by sample and policy. A sample counts only once all policies have had it."""
    rounds = []
    try:
        with closing(played_rounds(sampler, scorers, samples, seed)) as played:
            for losses in played:
                rounds.append(losses)
                progress(len(rounds), samples, "workloads")
        for number, scorer in enumerate(scorers.values()):
            if keeps_worst and not scorer.failure:
                progress(number, len(scorers), "worst cases")
                with suppress(Disqualified):
                    search_worst(scorer, steps, seed)
    except Stopped:
        return rounds, "time limit"
    except KeyboardInterrupt:
        return rounds, "interrupt"
    return rounds, None


@contextmanager
def _stopping_after(seconds: float | None) -> Iterator[Watch]:
    """The solver never learns the time limit, because it would divide its work by it."""
    watch = Watch()
    timer = threading.Timer(NO_TIME_LIMIT if seconds is None else min(seconds, NO_TIME_LIMIT), watch.stop)
    timer.daemon = True
    timer.start()
    try:
        yield watch
    finally:
        timer.cancel()
