"""Finds where a spec reads back what is excused. An excuse may depend on a size, and would pass it on."""

import ast
import contextlib
import sys
import threading
from collections.abc import Iterable, Iterator
from types import FrameType
from typing import Any, Final, NamedTuple

from gangproof.runtime.owners import Owner, owner_of
from model.language import Machine, PropertyKind
from model.language.python.errors import Location, nodes_at
from model.language.terms.components import Action
from model.language.terms.properties import Property

PATCHING: Final = threading.RLock()
"""Held while a proof has changed classes or modules, which all threads share."""
_FIELDS: Final = {"must_fire": Action, "must_apply": Property, "omitted_goals": Machine, "properties": Machine}
_COPIERS: Final = ("replace", "_replace", "_dataclass_getstate")
"""These functions of `dataclasses` read a field only to store it in a copy."""


class Reading(NamedTuple):
    """The user's ``function`` reads ``field``."""

    function: str
    field: str
    at: Location


@contextlib.contextmanager
def watched_excuses() -> Iterator[list[Reading]]:
    """Collect the user's reads in the block. The fields note them, so ``getattr`` and ``repr`` count too."""
    readings: list[Reading] = []
    with PATCHING, contextlib.ExitStack() as undo:
        for field, owner in _FIELDS.items():
            slot = vars(owner).get(field)
            setattr(owner, field, _noting_field(field, slot, readings))
            if slot is None:
                undo.callback(delattr, owner, field)
            else:
                undo.callback(setattr, owner, field, slot)
        yield readings


def telling(readings: Iterable[Reading]) -> list[Reading]:
    """The ``readings`` that do more than choose what else to excuse."""
    return [reading for reading in dict.fromkeys(readings) if not _only_excuses(reading.at, reading.field)]


def _noting_field(field: str, slot: Any, readings: list[Reading]) -> property:
    """Stands for ``slot``, or else for an entry in the dictionary of each object."""
    thread = threading.get_ident()

    def read(part: Any) -> Any:
        frame = _reader(sys._getframe(1))
        # The bundled specs read excuses only to make others. An excused goal leaves `properties`.
        if threading.get_ident() == thread and owner_of(frame).is_users and (field != "properties" or _has_goals(part)):
            readings.append(Reading(frame.f_code.co_name, field, Location(frame.f_code.co_filename, frame.f_lineno)))
        return vars(part)[field] if slot is None else slot.__get__(part)

    def write(part: object, value: object) -> None:
        vars(part)[field] = value

    return property(read, write if slot is None else slot.__set__)


def _has_goals(machine: Machine) -> bool:
    return any(claim.kind is PropertyKind.SOMETIMES for claim in machine._claims())


def _reader(frame: FrameType) -> FrameType:
    """The function on whose behalf ``frame`` reads."""
    while frame.f_back is not None and _returns_what_it_reads(frame):
        frame = frame.f_back
    return frame


def _returns_what_it_reads(frame: FrameType) -> bool:
    module, function = frame.f_globals.get("__name__"), frame.f_code.co_qualname
    if module == "dataclasses" and function.partition(".")[0] in _COPIERS:
        return False
    return owner_of(frame) is Owner.LIBRARY or function.endswith(".__repr__")


def _only_excuses(at: Location, attribute: str) -> bool:
    """Return whether the line reads ``attribute`` only for the arguments of ``excuse``."""
    nodes = nodes_at(at)
    if any(isinstance(node, ast.NamedExpr) for node in nodes):
        return False
    calls = [node for node in nodes if isinstance(node, ast.Call) and _is_attribute(node.func, "excuse")]
    in_arguments = {node for call in calls for argument in call.args for node in ast.walk(argument)}
    reads = {node for node in nodes if _is_attribute(node, attribute)}
    return bool(reads) and reads <= in_arguments


def _is_attribute(node: ast.AST, name: str) -> bool:
    return isinstance(node, ast.Attribute) and node.attr == name
