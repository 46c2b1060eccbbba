"""The command ``gangproof show``."""

import click

import gangproof
from gangproof.commands.terminal import print_answer, print_document, warn


@click.command("show")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(spec: str, parameters: tuple[str, ...], as_json: bool) -> int:
    """Print the variables, actions, properties and helpers of SPEC.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. The listing has the value of each parameter in place of
    its name, and leaves out code that those values switch off. Helper functions are defined at the end.

    Exit status: 0 printed, 2 bad input.
    """
    from gangproof.designs.specs import Instance

    listing = gangproof.show(Instance.parse(spec, parameters))
    if as_json:
        print_answer(listing)
    else:
        print_document(listing)
        warn(listing.warnings)
    return 0
