"""The command ``gangproof example``."""

import click

from gangproof.inputs.example import example, examples_by_use
from gangproof.output.text import paragraph


@click.command("example")
@click.argument("name", required=False)
@click.argument("folder", required=False)
def command(name: str | None, folder: str | None) -> None:
    """List the bundled examples, or copy the example NAME into FOLDER (default: ./NAME).

    To write a design of your own, begin with reservation. A name such as yunikorn:design copies that design.py, by
    default into ./yunikorn-design.
    """
    if name is None:
        groups = examples_by_use()
        width = max(len(entry) for titles in groups.values() for entry in titles)
        for use, titles in groups.items():
            click.echo(f"{use}:")
            for entry, title in titles.items():
                click.echo(paragraph(f"  {entry:<{width}}  {title}", indent=" " * (width + 4)))
            click.echo()
        click.echo("Copy one with: gangproof example NAME")
        return
    target = example(name, folder)
    if (readme := target / "README.md").exists():
        click.echo(paragraph(f"Copied to {target}. See {readme} for commands to try."))
    else:
        (file,) = target.iterdir()
        click.echo(paragraph(f"Copied to {file}. Edit it, and give its path to gangproof check."))
