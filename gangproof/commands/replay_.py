"""The command ``gangproof replay``."""

from pathlib import Path

import click

import gangproof
from gangproof.commands.options import single_option
from gangproof.commands.terminal import print_result


@click.command("replay")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@single_option(
    "--trace",
    required=True,
    metavar="FILE",
    type=click.Path(exists=True, dir_okay=False, allow_dash=True, path_type=Path),
    help="Read the ITF trace from FILE.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(spec: str, parameters: tuple[str, ...], trace: Path, as_json: bool) -> int:
    """Check that SPEC allows each step of a stored trace.

    Use this to see whether a counterexample is still possible after you have changed the spec. SPEC is a name from
    `gangproof list`, or FILE.py:FUNCTION.

    FILE is in the Informal Trace Format (ITF), from `gangproof check --trace-format itf` or from another tool. If the
    trace has only states, any action that leads to the next state is accepted. gangproof uses the sizes that the trace
    stores, unless you give others.

    Exit status: 0 a valid run, 1 not a run, 2 bad input.
    """
    from gangproof.designs.specs import Instance

    result = gangproof.replay(Instance.parse(spec, parameters), trace)
    print_result(result, as_json)
    return result.exit_status
