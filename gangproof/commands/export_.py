"""The command ``gangproof export``."""

from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.messages import echo
from gangproof.commands.terminal import warn
from gangproof.designs.export import FORMATS
from gangproof.output.text import to_text


@click.command("export")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option(
    "--to",
    required=True,
    type=click.Choice(FORMATS),
    help="Output format: Graphviz, a Mermaid state diagram, a Markdown page with the diagram and tables, a "
    "TLA+ module with its TLC configuration, or a Promela model for Spin.",
)
@click.option(
    "--project",
    multiple=True,
    metavar="EXPR,...",
    help="Draw a box for each value of these expressions, such as 'state[app1]'. Repeat it for more diagrams.  "
    "[default: the spec's enum variables]",
)
@click.option("--loops", is_flag=True, help="Also draw the steps that lead from a box to itself.")
@click.option(
    "-o",
    "--output",
    type=click.Path(path_type=Path),
    help="Write to this file. tla and promela also take a directory; a .tla file names its module, and the .cfg is put "
    "beside it.",
)
def command(spec: str, parameters: tuple[str, ...], to: str, **options: Any) -> int:
    """Export SPEC as a state diagram, or as a model for TLC or Spin.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    A diagram shows a life cycle, such as the phases of one gang, with the actions that lead from one to the next. A
    model contains the whole spec. If the other tool cannot express a property, that property is left out with a
    warning. Anything else that it cannot express is an error.

    Exit status: 0 written, 2 bad input or an unsupported construct.
    """
    from gangproof.designs.blocks import spec_line
    from gangproof.designs.specs import Instance
    from specs._support.subjects import subject_of

    instance = Instance.parse(spec, parameters)
    result = gangproof.export(instance, to, **options)
    warn(result.warnings)
    if result.files:
        echo(f"Wrote {' and '.join(map(str, result.files))}.")
    else:
        echo(str(result), nl=False)
    for note in result.notes:
        echo(note, err=True)
    echo(to_text([spec_line(instance.machine.name, subject_of(instance.machine))]), err=True)
    return 0
