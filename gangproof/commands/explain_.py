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
@single_option("--state", metavar="EXPR", help="Show a shortest run after which the condition EXPR is true.")
@single_option(
    "--action", metavar="CALL", help="Explain why a step, such as 'allocate(app1, node2)', can or cannot happen."
)
@single_option("--property", metavar="NAME", help="Examine --action in the run that violates this property.")
@click.option("--step", type=Count(0), help="Examine --action after this step of the run.  [default: the last]")
@click.option("--max-states", type=Count(), help="Stop with UNKNOWN after this many distinct states.")
@click.option("--max-memory", metavar="SIZE", help="Stop with UNKNOWN at this memory use, such as 512M or 4G.")
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(spec: str, parameters: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Show how SPEC can reach a state, or why one of its steps can or cannot happen.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    EXPR is a Python condition on the spec's variables, such as 'phase[app1] == RUNNING'. It may use the functions sum,
    all, any, count, min, max and implies.

    --action examines a step at the end of the run that --state or --property selects, or else in the initial state.

    Exit status: 0 answered, 2 bad input, 3 unknown (a limit was reached), 4 EXPR is never true.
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
