"""What a notebook shows of a machine: its sorts, and folded away its variables, actions and properties."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from gangproof.output.document import Block, Details, Labelled, Table
from gangproof.output.html import to_html
from gangproof.runtime.english import counted
from model.language.terms.components import SortDeclaration
from model.language.terms.types import describe_domain
from model.language.terms.variables import VariableBase
from model.results.wording import format_values

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def as_html(machine: Machine) -> str:
    """Return what a notebook shows."""
    return to_html(_document(machine))


def _document(machine: Machine) -> Iterator[Block]:
    yield Labelled(machine.name, machine.doc) if machine.doc else machine.name
    yield format_values(machine.parameters)
    yield Table(("sort", "elements"), [(_sort_text(sort), ", ".join(sort.names)) for sort in machine.sorts.values()])

    variables = [(_variable_text(variable), describe_domain(variable.domain)) for variable in machine.variables]
    yield _folded(counted(len(variables), "variable"), variables)
    actions = [
        (f"{action.name}({', '.join(parameter.name for parameter in action.parameters)})", action.doc)
        for action in machine.actions
    ]
    yield _folded(counted(len(actions), "action"), actions)
    properties = [(claim.name, claim.kind.value, claim.doc) for claim in machine.properties]
    yield _folded(counted(len(properties), "property", "properties"), properties)


def _sort_text(declared: SortDeclaration) -> str:
    name = declared.sort.__name__
    if declared.symmetric:
        return f"{name} (symmetric)"
    return f"{name} (ordered)" if declared.ordered else name


def _variable_text(variable: VariableBase) -> str:
    indices = ", ".join(sort.__name__ for sort in variable.sorts)
    return f"{variable.label}[{indices}]" if indices else variable.label


def _folded(summary: str, rows: Sequence[Sequence[str]]) -> Details:
    return Details(summary, lambda: [Table((), rows)])
