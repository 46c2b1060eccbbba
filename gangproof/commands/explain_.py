"""The command ``gangproof explain``."""

import shlex
from typing import Any

import click

import gangproof
from gangproof.commands.options import Count, Seconds, single_option
from gangproof.commands.terminal import print_result


@click.command("explain")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@single_option("--state", metavar="EXPR", help="Show a shortest run to a state where EXPR holds.")
@single_option(
    "--action", metavar="CALL", help="Explain whether an action, such as 'allocate(app1, node2)', is enabled."
)
@single_option("--property", metavar="NAME", help="Evaluate --action on the trace of this property.")
@click.option("--step", type=Count(0), help="Evaluate --action after this step.  [default: the last]")
@click.option("--max-states", type=Count(), help="Stop with UNKNOWN after this many distinct states.")
@click.option("--max-memory", metavar="SIZE", help="Stop with UNKNOWN at this memory use, such as 512M or 4G.")
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(spec: str, parameters: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Explain how a state of SPEC is reached, or why an action is disabled.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    --action is evaluated in the initial state, in the nearest state that satisfies --state, or on the trace of
    --property. EXPR uses variables, elements, enum members, Python's operators, and the functions sum, all, any, count,
    min, max and implies.

    Exit status: 0 answered, 2 bad input, 3 unknown (a limit was reached), 4 no reachable state matches.
    """
    from gangproof.designs.specs import Instance, check_properties

    instance = Instance.parse(spec, [word for word in parameters if "=" in word])
    names = [word for word in parameters if "=" not in word]
    if (
        options["state"] is None
        and options["action"] is None
        and (name := options["property"] or next(iter(names), None))
    ):
        check_properties(instance.machine, [name])
        check = shlex.join(["gangproof", "check", *instance.arguments, "--only", name])
        raise click.UsageError(f"explain needs --state or --action. For the verdict of a property, run {check}")
    result = gangproof.explain(instance.given(parameters), **options)
    print_result(result, as_json)
    return result.exit_status
