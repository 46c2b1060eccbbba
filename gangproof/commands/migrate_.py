"""The command ``gangproof migrate``."""

from pathlib import Path

import click

from gangproof.output.text import paragraph


@click.command("migrate")
@click.argument("file", metavar="FILE", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option(
    "--run",
    "is_program",
    is_flag=True,
    help="SPEC is the script or notebook that builds the spec. It runs up to the call that opens FILE.",
)
@click.option("--old-python", metavar="PYTHON", help="An interpreter that has gangproof 0.11.0.")
def command(file: Path, spec: str, parameters: tuple[str, ...], is_program: bool, old_python: str | None) -> None:
    """Rewrite a checkpoint, a trace, a certificate or the results of a sweep, so that this release opens it.

    You need this only if another command cannot open FILE and tells you to migrate it. That happens for some files
    about a bundled spec or a variation of one, from release 0.3.0 or earlier, or with legacy=true. gangproof keeps the
    original as FILE.before.

    The migration needs release 0.11.0 of gangproof. Unless you give --old-python, git fetches that release from the
    clone or URL from which you installed gangproof.

    Exit status: 0 migrated or nothing to do, 2 not migrated.
    """
    from gangproof.designs.migration.replacing import migrate

    words = ["--run", spec, *parameters] if is_program else [spec, *parameters]
    click.echo(paragraph(migrate(file, words, old_python)))
