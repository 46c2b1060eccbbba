"""The command ``gangproof slice``."""

import click

import gangproof
from gangproof.commands.options import Count
from gangproof.commands.terminal import print_result


@click.command("slice")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option(
    "--max-states",
    type=Count(),
    default=2_000_000,
    show_default=True,
    help="Stop with an error if the spec has more states.",
)
@click.option("--verbose", is_flag=True, help="Show how each action and property maps to the slice.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(spec: str, parameters: tuple[str, ...], max_states: int, verbose: bool, as_json: bool) -> int:
    """Check that a bundled spec behaves like its simplified version, called its slice.

    `gangproof prove --any-size` proves properties of the slice. They also hold for SPEC if every step of SPEC is a
    step of the slice, or leaves the slice's state unchanged. This command checks that at the given sizes. It also
    proves that the slice's properties imply those of SPEC, and reports bad input if they do not.

    Other commands accept the slice as SPEC:slice, as in `gangproof check yunikorn:slice`.

    Exit status: 0 every step matches, 1 a step does not match, 2 bad input.
    """
    from gangproof.designs.specs import Instance

    result = gangproof.check_slice(Instance.parse(spec, parameters), max_states=max_states)
    print_result(result, as_json, verbose=verbose)
    return result.exit_status
