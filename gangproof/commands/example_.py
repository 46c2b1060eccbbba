"""The command ``gangproof example``."""

from __future__ import annotations

import click

from gangproof.api.example import example, examples
from gangproof.render.text import paragraph, table


@click.command("example")
@click.argument("name", required=False)
@click.argument("folder", required=False)
def command(name: str | None, folder: str | None) -> None:
    """List the bundled examples, or copy the example NAME into FOLDER (default: ./NAME)."""
    if name is None:
        click.echo(table(["example", "shows"], list(examples().items())))
        click.echo("\nCopy one with: gangproof example NAME")
    else:
        target = example(name, folder)
        click.echo(paragraph(f"Copied to {target}. See {target / 'README.md'} for commands to try."))
