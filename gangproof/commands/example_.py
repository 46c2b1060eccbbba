"""The command ``gangproof example``."""

import shlex

import click

from gangproof.inputs.example import example, examples_by_use
from gangproof.output.text import paragraph


@click.command("example")
@click.argument("name", required=False)
@click.argument("folder", required=False)
def command(name: str | None, folder: str | None) -> None:
    """List the bundled examples, or copy the example NAME into a new FOLDER.

    The default FOLDER is ./NAME. Its README.md has commands to try.

    To start a design of your own, copy the example reservation. To edit the design of a real scheduler, give a name
    such as yunikorn:design, which copies one file into ./yunikorn-design.
    """
    if name is None:
        groups = examples_by_use()
        width = max(len(entry) for titles in groups.values() for entry in titles)
        for use, titles in groups.items():
            click.echo(f"{use}:")
            for entry, title in titles.items():
                click.echo(paragraph(f"  {entry:<{width}}  {title}", indent=" " * (width + 4)))
            click.echo()
        click.echo("To copy an example into a new folder, run: gangproof example NAME")
        return
    target = example(name, folder)
    if (readme := target / "README.md").exists():
        click.echo(paragraph(f"The example is in {target}/. Its {readme.name} has commands to try."))
    else:
        (file,) = target.iterdir()
        click.echo(paragraph(f"The design is in {file}. Edit that file, and then run:"))
        click.echo(f"  gangproof check {shlex.quote(str(file))}")
