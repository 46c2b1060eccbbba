"""Prints a machine's sorts, constants and variables as Python source, for `describe`.

    m.sort(Job, 2, symmetric=True)
    size = m.constant('size', Job, [1, 2])
    held = m.variable('held', Job, range(0, 3), init=0)

Stored files have hashes of this text, so no character of it may change.
"""

from collections.abc import Iterator

from model.language.machine.machine import Machine
from model.language.printing.source.names import Names
from model.language.terms.components import SortDeclaration
from model.language.terms.sorts import Sort
from model.language.terms.variables import OneOf, VariableBase


def declarations(machine: Machine, names: Names) -> Iterator[str]:
    """Yield one line for each."""
    for declared in machine.sorts.values():
        yield _sort(declared, names)
    for table in machine.tables:
        entries = [repr(value) for _, value in sorted(table.values.items())]
        values = _nested(_sizes(machine, table.sorts), entries)
        yield f"{names.of_array(table)} = m.constant({table.name!r}, {_index(table.sorts, names)}, {values})"
    for variable in machine.variables:
        yield _variable(machine, variable, names)


def _sort(declared: SortDeclaration, names: Names) -> str:
    own_name, printed_name = declared.sort.__name__, names.classes[declared.sort]
    default_names = tuple(f"{own_name.lower()}{number}" for number in range(1, declared.size + 1))
    # A size is enough only if the printed class gives the same default names, such as job1 and job2.
    is_size_enough = declared.names == default_names and printed_name == own_name
    elements = str(declared.size) if is_size_enough else f"names={list(declared.names)!r}"
    flags = ", symmetric=True" if declared.symmetric else ""
    flags += ", ordered=True" if declared.ordered else ""
    return f"m.sort({printed_name}, {elements}{flags})"


def _variable(machine: Machine, variable: VariableBase, names: Names) -> str:
    starts = [_initial(choices, names) for _, choices in machine.initial_choices(variable)]
    init = starts[0] if len(set(starts)) == 1 else _nested(_sizes(machine, variable.sorts), starts)
    method = "variable" if variable.sorts else "scalar"
    index = f"{_index(variable.sorts, names)}, " if variable.sorts else ""
    domain = names.domain(variable.domain)
    return f"{names.of_array(variable)} = m.{method}({variable.name!r}, {index}{domain}, init={init})"


def _initial(choices: OneOf, names: Names) -> str:
    values = [names.literal(value) for value in choices.values]
    return values[0] if len(values) == 1 else f"one_of({', '.join(values)})"


def _index(sorts: tuple[type[Sort], ...], names: Names) -> str:
    classes = [names.classes[sort] for sort in sorts]
    return classes[0] if len(classes) == 1 else f"({', '.join(classes)})"


def _sizes(machine: Machine, sorts: tuple[type[Sort], ...]) -> list[int]:
    return [machine.sorts[sort].size for sort in sorts]


def _nested(sizes: list[int], values: list[str]) -> str:
    """Return ``values`` as nested lists. The sizes 2, 2 give ``[[a, b], [c, d]]``."""
    if len(sizes) <= 1:
        return f"[{', '.join(values)}]"
    length = len(values) // sizes[0]
    rows = [values[first : first + length] for first in range(0, len(values), length)]
    return f"[{', '.join(_nested(sizes[1:], row) for row in rows)}]"
