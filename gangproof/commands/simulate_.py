"""The command ``gangproof simulate``."""

from __future__ import annotations

import os
from typing import Any

import click
from click.core import ParameterSource

import gangproof
from gangproof.commands.options import Count, Seconds, policy_options, system_option
from gangproof.commands.terminal import Bar, print_answer, warn
from gangproof.errors import UsageError
from specs.registry import SHIPPED

_OF_WALKS = ("walks", "steps", "time_limit", "shown")
_OF_CLUSTERS = ("trace", "order", "strict", "settings", "steps_per_second", "log", "system", "options")


@click.command("simulate")
@click.argument("target", metavar="SPEC|INPUT")
@click.argument("more", nargs=-1, metavar="[NAME=VALUE|INPUT]...")
@click.option("--seed", type=Count(0, 2**63), default=0, show_default=True, help="Random seed.")
@click.option("--walks", type=Count(1, 10**9), default=1_000, show_default=True, help="Number of walks.")
@click.option("--steps", type=Count(1, 10**6), default=100, show_default=True, help="Maximum steps per walk.")
@click.option("--time-limit", type=Seconds(), help="Stop the walks after this many seconds.")
@click.option("--property", "shown", metavar="NAME", help="Show the trace of this property.")
@click.option("--policy", metavar="NAME", help="Policy, such as first-fit.  [default: the cluster's own scheduler]")
@policy_options
@system_option
@click.option("--trace", metavar="FILE", help="Job trace: Gavel, openb, CSV or JSON.  [default: random jobs]")
@click.option(
    "--order",
    metavar="NAME",
    default="fifo",
    show_default=True,
    help="Order gangs by fifo, size or density (heuristics only).",
)
@click.option("--strict", is_flag=True, help="Let a gang that cannot start block those behind it.")
@click.option("--settings", metavar="FILE", help="JSON file with failures, prices, autoscaler and job generator.")
@click.option(
    "--steps-per-second",
    type=Count(1, 10**9),
    default=10,
    show_default=True,
    help="Training steps per second, for a Gavel trace.",
)
@click.option("--log", metavar="FILE", help="Write all events to this file as JSON lines.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.pass_context
def command(
    ctx: click.Context, /, target: str, more: tuple[str, ...], policy: str | None, as_json: bool, **options: Any
) -> int:
    """Simulate jobs on a cluster, or random runs of a spec.

    Jobs arrive, run and finish on the cluster of INPUT: manifests, queues, openb CSV or native JSON. The
    output has waiting times, utilisation, fragmentation, cost and fairness, as defined in docs/designers/simulation.md.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. Each walk takes random steps from an initial state, and
    checks every step out of the states that it visits. The first violation ends the search; its trace may not be the
    shortest. Walks never prove a property.

    Exit status: 0 answered (for a cluster), 1 violated, 2 bad input, 3 unknown (no violation was found).
    """
    is_input = target not in SHIPPED and not target.endswith(".py") and os.path.exists(target)  # noqa: PTH110 - never raises
    is_spec = policy is None and not is_input
    for name in _OF_CLUSTERS if is_spec else _OF_WALKS:
        del options[name]
        if ctx.get_parameter_source(name) is ParameterSource.COMMANDLINE:
            if is_spec:
                raise UsageError(f"`{name}` needs a cluster, but {target} is a spec or does not exist")
            raise UsageError(f"`{name}` cannot be combined with {'a cluster' if policy is None else '`policy`'}")
    if is_spec:
        return _walk(target, more, as_json, **options)
    from gangproof.render.cluster_simulation import cluster_simulation_text

    result = gangproof.simulate_cluster((target, *more), policy, **options)
    warn(result.warnings, result.caveats)
    if as_json:
        print_answer(result)
    else:
        click.echo(cluster_simulation_text(result))
    return 0


def _walk(spec: str, parameters: tuple[str, ...], as_json: bool, shown: str | None, **options: Any) -> int:
    from gangproof.api.specs import Instance, check_properties
    from gangproof.render.simulation import simulation_text

    instance = Instance.parse(spec, parameters)
    check_properties(instance.machine, [shown])
    with Bar() as bar:

        def progress(walks: int, steps: int) -> None:
            bar.show(f"{walks:,} of {options['walks']:,} walks  {steps:,} steps")

        result = gangproof.simulate(instance, **options, progress=progress)
    warn(instance.machine.warnings)
    if as_json:
        print_answer(result, shown)
    else:
        click.echo(simulation_text(instance.machine, result, shown))
    return result.outcome.exit_status
