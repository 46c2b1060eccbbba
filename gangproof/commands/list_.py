"""The command ``gangproof list``."""

from __future__ import annotations

import click

import gangproof
from gangproof.commands.terminal import print_answer
from gangproof.render.catalogue import spec_text


@click.command("list")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(as_json: bool) -> int:
    """List the bundled specs with their parameters, actions, properties and mutants."""
    result = gangproof.list_specs()
    if as_json:
        print_answer(result)
    else:
        click.echo("\n\n".join(map(spec_text, result.specs)))
    return 0
