"""Tells which functions of a notebook belong to a machine. All cells share one namespace, which only grows."""

import sys
import traceback
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from types import CodeType, FrameType, FunctionType

from model.language.data.base import Handle
from model.language.machine.traps import Namespace
from model.language.python import bytecode
from model.language.python.bytecode import is_module_code
from model.language.python.errors import SpecError
from model.language.terms.variables import VariableBase

_EFFECTS = ("require", "when", "choose", "next")


def _functions_of_the_notebook() -> frozenset[FunctionType]:
    names = getattr(sys.modules.get("__main__"), "__dict__", {})
    return frozenset(each for each in list(names.values()) if isinstance(each, FunctionType))


@dataclass
class Cells:
    """The modules and notebook cells whose top level has declared parts of a machine."""

    handles: dict[str, dict[str, object]] = field(default_factory=dict)
    """For the file of each, the variables and states that its names stood for. A later cell may reuse the names."""
    earlier: frozenset[FunctionType] = field(default_factory=_functions_of_the_notebook)
    """The functions that existed before the machine."""

    def copy(self) -> Cells:
        """Return a copy that later declarations extend separately."""
        return Cells(dict(self.handles), self.earlier)

    def note(self, frame: FrameType) -> None:
        """Record that ``frame``, the top level of a module or cell, declares a part."""
        names = dict(frame.f_globals)
        kinds = VariableBase | Handle | Namespace
        self.handles[frame.f_code.co_filename] = {name: each for name, each in names.items() if isinstance(each, kinds)}

    def may_be_a_part(self, function: FunctionType, others: Collection[FunctionType]) -> bool:
        """Return whether ``function``, from a cell that declares nothing, may be an action or a property."""
        code = function.__code__
        if code.co_filename in self.handles or function in self.earlier:
            return False
        if any(other is not function and _is_renamed(code, other.__code__) for other in others):
            return False
        found = bytecode.instructions(code)
        has_effect = any(each.opname == "STORE_SUBSCR" or each.argval in _EFFECTS for each in found)
        return has_effect or code.co_argcount == 0

    def names_in(self, file: str, now: Mapping[str, object]) -> Mapping[str, object]:
        """Return the values of the names in the cell ``file``."""
        return {**now, **self.handles.get(file, {})}


def _is_renamed(code: CodeType, other: CodeType) -> bool:
    is_same = code.co_code == other.co_code and code.co_names == other.co_names
    return is_same and code.co_filename != other.co_filename


def has_ended_its_cell(error: SpecError) -> bool:
    """Return whether ``error`` has left the top level of a cell, so that the user has seen it."""
    below_the_catcher = [frame for frame, _ in traceback.walk_tb(error.__traceback__)][1:]
    top_levels = (frame for frame in below_the_catcher if is_module_code(frame.f_code))
    return any(frame.f_globals.get("__name__") == "__main__" for frame in top_levels)
