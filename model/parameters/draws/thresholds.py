"""The numbers that a spec mentions. A fault that small instances lack often begins at one, as in ``held >= 4``.

The searches for counterexamples try values near these numbers. A name is ``opened`` if its values or its range follow a
parameter, so that its present numbers are no thresholds.
"""

from collections.abc import Collection, Iterable
from types import CodeType, FunctionType
from typing import Final

from model.language import Const, Expr, Machine
from model.language.python.bytecode import instructions
from model.language.terms.definitions import expressions_of
from model.language.terms.types import INT
from model.language.terms.walking import walk

_LEAST_THRESHOLD: Final = 3
"""The small instances have already exceeded lower ones."""


def thresholds_in(machine: Machine, properties: Collection[str], opened: Collection[str]) -> list[int]:
    """The numbers in the actions, in ``properties`` and in the constants that are not ``opened``, the least first."""
    roots: list[Expr] = [claim.condition for claim in machine.properties if claim.name in properties]
    for action in machine.actions:
        roots += [action.guard, *expressions_of(action.updates)]
    numbers = {part.raw for part in walk(*roots) if isinstance(part, Const) and part.type == INT}
    numbers |= {max(table.values.values(), default=0) for table in machine.tables if table.name not in opened}
    return _beyond_small_instances(map(abs, numbers))


def numbers_in_source(machine: Machine) -> list[int]:
    """The numbers in the functions that declare ``machine``, and in those that they use from the same file.

    Python decides an ``if quota > 50`` while it builds the machine, so `thresholds_in` cannot find that 50.
    """
    numbers = set()
    waiting = list(machine._audit.scopes.values())
    seen = set()
    while waiting:
        code, names = waiting.pop()
        if code in seen:
            continue
        seen.add(code)
        constants = [step.argval for step in instructions(code) if step.opname == "LOAD_CONST"]
        for value in (*constants, *map(names.get, code.co_names)):
            inner = value.__code__ if isinstance(value, FunctionType) else value
            if isinstance(inner, CodeType) and inner.co_filename == code.co_filename:
                waiting.append((inner, names))
            elif type(value) is int:
                numbers.add(abs(value))
    return _beyond_small_instances(numbers)


def fixed_range_ends(machine: Machine, opened: Collection[str]) -> list[int]:
    """The greatest value of each integer variable whose range is not ``opened``, in ascending order."""
    fixed = (variable.domain for variable in machine.variables if variable.name not in opened)
    return _beyond_small_instances(domain.stop - 1 for domain in fixed if isinstance(domain, range))


def _beyond_small_instances(numbers: Iterable[int]) -> list[int]:
    return sorted({number for number in numbers if number >= _LEAST_THRESHOLD})
