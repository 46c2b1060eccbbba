"""``gangproof export``: a spec for other tools."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from gangproof.commands.terminal import Bar

if TYPE_CHECKING:
    from model.language import Machine

_PICTURES = ["dot", "mermaid", "markdown"]
_MODELS = ["tla", "promela"]


@click.command("export")
@click.argument("spec")
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option(
    "--to",
    "form",
    required=True,
    type=click.Choice(_PICTURES + _MODELS),
    help="Output format: Graphviz, a Mermaid state diagram, a Markdown page with the diagram and tables, a "
    "TLA+ module with its TLC configuration, or a Promela model for Spin.",
)
@click.option(
    "--project",
    "projections",
    multiple=True,
    metavar="EXPR,...",
    help="Merge states that agree on these expressions, such as 'state[app1]'. Repeat for more diagrams. "
    "[default: the enum variables of each entity, or of one entity of a symmetric sort]",
)
@click.option("--loops", is_flag=True, help="Show self-loops in diagrams.")
@click.option(
    "-o",
    "--output",
    "output",
    type=click.Path(path_type=Path),
    help="Write to this file. tla and promela also take a directory; a .tla file names its module, and the .cfg is put "
    "beside it.",
)
def command(
    spec: str, parameters: tuple[str, ...], form: str, projections: tuple[str, ...], loops: bool, output: Path | None
) -> int:
    """Export SPEC as a state diagram, or as a model for TLC or Spin.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    A diagram merges states to show a life cycle, and labels each edge with its actions. A model contains the whole
    spec. Properties that the target cannot express are omitted, with a warning; any other unsupported construct is an
    error.

    Exit status: 0 written, 2 bad input or an unsupported construct.
    """
    from specs._support.loading import load_spec

    if form in _MODELS and (projections or loops):
        raise click.UsageError(f"--project and --loops apply to diagrams, not to --to {form}")
    machine = load_spec(spec, parameters)
    match form:
        case "tla":
            _tla(machine, output)
        case "promela":
            _promela(machine, output)
        case _:
            _picture(machine, " ".join([spec, *parameters]), spec, form, projections, loops, output)
    return 0


def _picture(
    machine: Machine, call: str, spec: str, form: str, projections: tuple[str, ...], loops: bool, output: Path | None
) -> None:
    from gangproof.files import write_text
    from model.export.document import document
    from model.export.graph import life_cycles, merged_graphs, without_repeats
    from model.export.pictures import dot, mermaid
    from model.query import read_queries
    from specs._support.loading import find_function

    queries = [read_queries(machine, text) for text in projections] or life_cycles(machine)
    with Bar() as bar:
        graphs = without_repeats(merged_graphs(machine, queries, progress=bar.update))
    match form:
        case "dot":
            text = dot(machine.name, graphs, loops)
        case "mermaid":
            text = mermaid(graphs, loops)
        case _:
            about = machine.doc or (find_function(spec).__doc__ or machine.name).strip().splitlines()[0]
            text = document(machine, call, about, graphs, loops)
    if output is None:
        click.echo(text, nl=False)
    else:
        write_text(output, text)
        click.echo(f"{graphs[0].states:,} states and {graphs[0].steps:,} steps are in {output}.")


def _tla(machine: Machine, output: Path | None) -> None:
    """The module and its configuration: on stdout one after the other, else side by side."""
    from gangproof.files import write_text
    from model.export.tla import is_module_name, tla

    is_file = output is not None and output.suffix == ".tla"
    if output is not None and is_file and not is_module_name(output.stem):
        raise click.BadParameter(
            f"{output.name}: TLC names the module after the file, and {output.stem} is not a valid module name"
        )
    if output is not None and not is_file and not output.is_dir():
        if output.suffix:
            raise click.BadParameter(f"{output}: --to tla writes to a directory or to a .tla file")
        try:
            output.mkdir(parents=True)
        except OSError as error:
            raise click.BadParameter(f"{output}: {error.strerror}") from None
    module = tla(machine, output.stem if output is not None and is_file else None)
    if output is None:
        beginning = f"\\* {'-' * 20} {module.name}.cfg {'-' * 20}"
        click.echo(f"{module.text}\n{beginning}\n{module.configuration}", nl=False)
    else:
        folder = output.parent if is_file else output
        files = folder / f"{module.name}.tla", folder / f"{module.name}.cfg"
        for file, text in zip(files, (module.text, module.configuration), strict=True):
            write_text(file, text)
        click.echo(f"module {module.name} is in {files[0]}, its TLC configuration in {files[1]}.")
    _tell(module.left_out)


def _promela(machine: Machine, output: Path | None) -> None:
    """The model."""
    from gangproof.files import write_text
    from model.export.promela import promela

    model = promela(machine)
    if output is None:
        click.echo(model.text, nl=False)
    else:
        file = output / f"{model.name}.pml" if output.is_dir() else output
        write_text(file, model.text)
        click.echo(f"the model is in {file}.")
    if model.starts > 1:
        click.echo(
            f"{model.starts} initial states: Spin stores one state more, in which it chooses among them", err=True
        )
    _tell(model.left_out)


def _tell(left_out: tuple[tuple[str, str], ...]) -> None:
    for name, why in left_out:
        click.echo(f"not checked there: {name} ({why})", err=True)
