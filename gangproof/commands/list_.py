"""The command ``gangproof list``."""

import click

import gangproof
from gangproof.commands.terminal import print_answer, print_document
from gangproof.designs.catalogue import overview
from gangproof.output.text import to_text

_LISTED_BY = {"policies": "schedule --help", "schedulers": "schedule --help", "examples": "example"}


@click.command("list")
@click.argument("name", required=False)
@click.option(
    "--json", "as_json", is_flag=True, help="Print JSON, which also names the actions, properties and mutants."
)
def command(name: str | None, as_json: bool) -> int:
    """List the bundled specs, or explain the spec NAME and each of its parameters."""
    if name in _LISTED_BY:
        raise click.ClickException(f"this command lists specs; for the {name}, run gangproof {_LISTED_BY[name]}")
    if as_json:
        print_answer(gangproof.list_specs(name))
    elif name is None:
        click.echo(to_text(overview()))
    else:
        print_document(gangproof.list_specs(name))
    return 0
