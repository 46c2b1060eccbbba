"""Exports a spec as a diagram, or as a model for TLC or Spin."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from networkx import MultiDiGraph

from gangproof.designs import specs
from gangproof.designs.specs import Instance, Spec, current_machine, takes_parameters
from gangproof.output.answer import Answer
from gangproof.output.diagrams import diagram
from gangproof.output.document import Block, Code, Details, Figure, Medium, Only
from gangproof.runtime.arguments import StrPath, check_choice
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, make_directory, write_files
from gangproof.runtime.progress import shows_progress, states
from model.explain.query import read_queries
from model.explore import Progress
from model.export import graph
from model.export.document import document
from model.export.graph import MAX_STATES, life_cycles, merged_graphs, without_repeats
from model.export.pictures import dot, mermaid
from model.export.promela import promela
from model.export.tla import is_module_name, tla
from model.language import Machine

FORMATS: Final = ("dot", "mermaid", "markdown", "tla", "promela")


@dataclass(frozen=True, slots=True)
class Exported(Answer):
    """The exported text. ``notes`` name the properties that were omitted, and other differences."""

    name: str
    text: str
    configuration: str | None = None
    """The TLC configuration of a TLA+ module."""
    notes: tuple[str, ...] = ()
    files: tuple[Path, ...] = ()
    """The files that were written."""
    dot: str = field(default="", repr=False)
    """A diagram in Graphviz's language, which a notebook draws."""
    warnings: tuple[Diagnostic, ...] = field(default=(), kw_only=True, repr=False, compare=False)
    """Those of the spec."""

    def document(self) -> Iterator[Block]:
        """Yield the life cycles as a diagram, and the exported text."""
        if self.dot:
            yield Figure(f"The life cycles of {self.name}", lambda: diagram(self.dot))
        yield from self.notes
        source = Code(self.text)
        yield Only(Medium.NOTEBOOK, [Details("Source", lambda: [source]) if self.dot else source])
        yield Only(~Medium.NOTEBOOK, [source])

    def __str__(self) -> str:
        if self.configuration is None:
            return self.text
        return f"{self.text}\n\\* {'-' * 20} {self.name}.cfg {'-' * 20}\n{self.configuration}"


@takes_parameters
@shows_progress(states)
def export(
    spec: Spec,
    to: str,
    /,
    *,
    project: Sequence[str] = (),
    loops: bool = False,
    output: StrPath | None = None,
    progress: Callable[[Progress], None] | None = None,
    **parameters: object,
) -> Exported:
    """Export a spec as a diagram, or as a model for the model checkers TLC or Spin.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        to: The format. ``"dot"``, ``"mermaid"`` and ``"markdown"`` give a diagram. ``"tla"`` gives a model for TLC,
            and ``"promela"`` one for Spin.
        project: For a diagram, the expressions whose values become its boxes, such as ``["state[app1]"]``. Each entry
            gives one diagram. By default, the diagrams show the spec's enum variables.
        loops: For a diagram, also draw the steps that lead from a box to itself.
        output: The file to write, or for a model also a directory. Without it, nothing is written.
        progress: A function that is called now and then with the numbers of states found so far.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        The export.

        - ``text``: The diagram or the model
        - ``configuration``: The configuration file for TLC
        - ``notes``: Notes on the properties that the format cannot express
        - ``files``: The files that were written

    Example:
        >>> result = gangproof.export("gang", "tla", output=".")
        >>> [file.name for file in result.files]
        ['Gang.tla', 'Gang.cfg']
    """
    check_choice("to", to, FORMATS)
    if to in ("tla", "promela") and (project or loops):
        raise UsageError(f"`project` and `loops` apply to diagrams, not to {to}")
    built, target = current_machine(spec, **parameters), None if output is None else Path(output)
    if to == "tla":
        return _tla(built, target)
    if to == "promela":
        return _promela(built, target)
    queries = [read_queries(built, each) for each in ([project] if isinstance(project, str) else project)]
    graphs = without_repeats(merged_graphs(built, queries or life_cycles(built), progress=progress))
    if to == "markdown":
        text = document(built, *_title(spec, built), graphs, loops)
    else:
        text = dot(built.name, graphs, loops) if to == "dot" else mermaid(graphs, loops)
    return _written(Exported(built.name, text, dot=dot(built.name, graphs, loops), warnings=built.warnings), target)


@shows_progress()
def state_graph(machine: Spec, max_states: int = MAX_STATES, **parameters: object) -> MultiDiGraph:
    """Return all states that a spec can reach, and the steps between them, as a networkx graph.

    Args:
        machine: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        max_states: Raise an error if the spec has more states than this.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A ``networkx.MultiDiGraph`` with a node for each state, numbered in breadth-first order, and an edge for each
        step. The key of an edge is its step, such as ``"submit(app1)"``.

        - ``state`` of a node: The values of the variables, such as
          ``{"phase[job1]": "RUNNING", "held[job1, node2]": 1}``
        - ``raw`` of a node: The same values as a tuple, in gangproof's own encoding
        - ``distance`` of a node: The number of steps from the start
        - ``initial`` of a node: Whether the system can start in this state
        - ``end`` of a node: Whether no action can happen
        - ``terminal`` of a node: Whether the spec counts the work as done
        - ``action``, ``arguments`` of an edge: The action of the step, and its arguments

    Example:
        >>> graph = gangproof.state_graph("gang")
        >>> graph.number_of_nodes(), graph.nodes[0]["initial"]
        (144, True)
    """
    return graph.state_graph(specs.machine(machine, **parameters), max_states)


def _title(spec: Spec, built: Machine) -> tuple[str, str]:
    if not isinstance(spec, Instance):
        return built.name, built.doc or built.name
    return " ".join(spec.arguments), built.doc or (spec.written.__doc__ or built.name).strip().splitlines()[0]


def _tla(built: Machine, output: Path | None) -> Exported:
    name = None
    if output is not None and output.suffix == ".tla":
        if not is_module_name(name := output.stem):
            raise UsageError(
                f"{output.name}: TLC names the module after the file, and {name} is not a valid module name"
            )
        output = output.parent
    elif output is not None and not output.is_dir():
        if output.suffix:
            raise UsageError(f"{output}: TLA+ is written to a directory or to a .tla file")
        make_directory(output)
    module = tla(built, name)
    result = Exported(
        module.name, module.text, module.configuration, _omitted(module.left_out), warnings=built.warnings
    )
    return _written(result, output and output / f"{module.name}.tla")


def _promela(built: Machine, output: Path | None) -> Exported:
    made = promela(built)
    notes = []
    if made.starts > 1:
        notes.append(
            f"Spin will count one state more than gangproof, in which it picks one of the {made.starts} initial states."
        )
    result = Exported(made.name, made.text, notes=(*notes, *_omitted(made.left_out)), warnings=built.warnings)
    return _written(result, output / f"{made.name}.pml" if output and output.is_dir() else output)


def _omitted(left_out: Sequence[tuple[str, str]]) -> tuple[str, ...]:
    return tuple(f"The property {name} was not exported, because {why}." for name, why in left_out)


def _written(result: Exported, file: Path | None) -> Exported:
    if file is None:
        return result
    texts = {file: result.text}
    if result.configuration is not None:
        texts[file.with_suffix(".cfg")] = result.configuration
    write_files(texts, OutputKind.EXPORT)
    return replace(result, files=tuple(texts))
