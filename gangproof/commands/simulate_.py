"""``gangproof simulate``: random walks over a spec that is too big to explore, or a run of a trace on a cluster."""

from __future__ import annotations

import click
from click.core import ParameterSource

from gangproof.commands.options import policy_options, system_option
from gangproof.commands.terminal import Bar, print_json
from gangproof.sizes import Seconds

_OF_WALKS = ("walks", "steps", "time_limit", "shown")
_OF_TRACES = ("trace", "order", "strict", "settings", "steps_per_second", "log", "system", "options")


@click.command("simulate")
@click.argument("target", metavar="SPEC|INPUT")
@click.argument("more", nargs=-1, metavar="[NAME=VALUE|INPUT]...")
@click.option("--seed", type=click.IntRange(0, 2**63), default=0, show_default=True, help="Random seed.")
@click.option("--walks", type=click.IntRange(1, 10**9), default=1_000, show_default=True, help="Number of walks.")
@click.option("--steps", type=click.IntRange(1, 10**6), default=100, show_default=True, help="Maximum steps per walk.")
@click.option("--time-limit", type=Seconds(), help="Stop the walks after this many seconds.")
@click.option("--property", "shown", metavar="NAME", help="Show the trace of this property.")
@click.option("--policy", metavar="NAME", help="Simulate a cluster under this policy, such as yunikorn or first-fit.")
@policy_options
@system_option
@click.option("--trace", metavar="FILE", help="Job trace: Gavel, openb, CSV or JSON.  [default: random jobs]")
@click.option(
    "--order", default="fifo", show_default=True, help="Order gangs by fifo, size or density (heuristics only)."
)
@click.option("--strict", is_flag=True, help="Let a gang that cannot start block those behind it.")
@click.option("--settings", metavar="FILE", help="JSON file with failures, prices, autoscaler and job generator.")
@click.option(
    "--steps-per-second",
    type=click.IntRange(1, 10**9),
    default=10,
    show_default=True,
    help="Job speed in a Gavel trace.",
)
@click.option("--log", metavar="FILE", help="Write all events to this file as JSON lines.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.pass_context
def command(
    ctx: click.Context,
    target: str,
    more: tuple[str, ...],
    seed: int,
    walks: int,
    steps: int,
    time_limit: float | None,
    shown: str | None,
    policy: str | None,
    options: dict[str, object],
    system: str | None,
    trace: str | None,
    order: str,
    strict: bool,
    settings: str | None,
    steps_per_second: int,
    log: str | None,
    as_json: bool,
) -> int:
    """Simulate jobs on a cluster (with --policy), or random runs of a spec.

    With --policy, jobs arrive, run and finish on the cluster of INPUT: manifests, queues, openb CSV or native JSON. The
    output has waiting times, utilisation, fragmentation, cost and fairness, as defined in docs/simulation.md.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. Each walk takes random steps from an initial state, and
    checks every step out of the states that it visits. The first violation ends the search; its trace may not be the
    shortest. Walks never prove a property.

    Exit status: 0 answered (with --policy), 1 violated, 2 bad input, 3 unknown (no violation was found).
    """
    foreign = _OF_TRACES if policy is None else _OF_WALKS
    given = [name for name in foreign if ctx.get_parameter_source(name) is ParameterSource.COMMANDLINE]
    if given:
        option = next(each.opts[0] for each in ctx.command.params if each.name == given[0])
        raise click.UsageError(f"{option} goes {'with' if policy is None else 'without'} --policy", ctx)
    if policy is not None:
        from gangproof.render.cluster_simulation import run_trace

        return run_trace(
            (target, *more),
            policy=policy,
            options=options,
            system=system,
            trace=trace,
            order=order,
            strict=strict,
            seed=seed,
            settings_path=settings,
            steps_per_second=steps_per_second,
            log=log,
            as_json=as_json,
        )
    from gangproof.names import known_property
    from gangproof.render.simulation import simulation_text
    from model.explore import simulate
    from specs._support.loading import load_spec

    machine = load_spec(target, more)
    if shown is not None:
        known_property(machine, shown)
    with Bar() as bar:
        answer = simulate(
            machine,
            walks=walks,
            steps=steps,
            seed=seed,
            time_limit=time_limit,
            progress=lambda done, taken: bar.show(f"{done:,} of {walks:,} walks  {taken:,} steps"),
        )
    if as_json:
        print_json(answer.to_json(shown))
    else:
        click.echo(simulation_text(machine, answer, shown))
    return answer.outcome.exit_status
