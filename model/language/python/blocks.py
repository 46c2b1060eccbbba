"""Rejects Python variables that carry a value out of a ``for`` statement over a sort or a ``when`` block.

Both bodies run exactly once, whatever the size of the sort or the condition. A variable that is set there and read
afterwards, or in the next iteration, would have one value where the author means several.
"""

from collections.abc import Iterator, Mapping
from types import CodeType, FrameType, MappingProxyType
from typing import Any

from model.language.python import bytecode
from model.language.python.errors import is_language

_ABSENT = object()


class Names:
    """A snapshot of the Python variables at the start of a block."""

    def __init__(self, frame: FrameType, stop: CodeType) -> None:
        """``frame`` runs the block. ``stop`` is the code of `record`, whose caller declares the action."""
        self.frame, self._line = frame, frame.f_lineno
        self.frames = list(_user_frames(frame, stop))
        self.before = [_contents(f.f_locals) for f in self.frames]
        self.globals = _contents(frame.f_globals)

    def changed(self, *, new_ones: bool, spent: Mapping[int, str] = MappingProxyType({})) -> str | None:
        """The name of a variable that the block set and that is read afterwards, or None.

        ``new_ones`` includes variables first assigned in the block. Outer variables and mutated objects count as read.
        ``spent`` names the values, by identity, that finished loops have left in their variables. These carry nothing.
        """
        own = {*self.frame.f_code.co_varnames, *self.frame.f_code.co_cellvars}
        for frame, before in zip(self.frames, self.before, strict=True):
            for name, (value, inside) in _contents(frame.f_locals).items():
                if frame is self.frame and name not in own:
                    continue
                old, old_inside = before.get(name, (_ABSENT, None))
                if old is value and old_inside != inside:
                    return name
                if old is value or (old is _ABSENT and not new_ones):
                    continue
                if spent.get(id(value)) == name and (old is _ABSENT or id(old) in spent):
                    continue
                if frame is not self.frame or is_read(
                    frame.f_code, frame.f_lasti, name, self._line if new_ones else None
                ):
                    return name
        for name, (value, inside) in _contents(self.frame.f_globals).items():
            old, old_inside = self.globals.get(name, (_ABSENT, None))
            if old is not value or old_inside != inside:
                return name
        return None


def _user_frames(frame: FrameType, stop: CodeType) -> Iterator[FrameType]:
    """``frame`` and the user's frames around it, up to the function that declares the action."""
    passed = False
    current: FrameType | None = frame
    while current is not None:
        if current.f_code is stop:
            passed = True
        if not is_language(current.f_code):
            yield current
            if passed:
                return
        current = current.f_back


def _contents(names: dict[str, Any]) -> dict[str, tuple[object, object]]:
    """For each name, its value and the identities of the value's contents."""
    return {name: (value, identities_inside(value)) for name, value in names.items() if not name.startswith("__")}


def identities_inside(value: object) -> object:
    """Return what identifies the contents of a mutable Python container or object, or None for any other value."""
    if isinstance(value, list):
        return tuple(map(id, value))
    if isinstance(value, dict):
        return tuple((id(k), id(v)) for k, v in value.items())
    if isinstance(value, set):
        return len(value)
    kind = type(value)
    if kind.__module__.startswith("model.language") or kind.__module__ == "builtins" or isinstance(value, type):
        return None
    attributes = getattr(value, "__dict__", None)
    return tuple((k, id(v)) for k, v in attributes.items()) if type(attributes) is dict else None


def is_read(code: CodeType, offset: int, name: str, block: int | None = None) -> bool:
    """Whether some path from the instruction at ``offset`` (bytes) loads ``name`` before it stores it.

    A name that a nested function captures counts as read: the function may be called on the way. That does not
    hold for a lambda below the line ``block``, such as a key: it can leave that block only through another name.
    """
    nested = [constant for constant in code.co_consts if is_nested_function(constant)]
    if block is not None:
        nested = [c for c in nested if c.co_name != "<lambda>" or c.co_firstlineno <= block]
    if name in code.co_cellvars and any(name in c.co_freevars for c in nested):
        return True
    instructions, start = bytecode.at(code, offset)
    todo = _after(instructions, start)
    seen: set[int] = set()
    while todo:
        i = todo.pop()
        if i in seen or i >= len(instructions):
            continue
        seen.add(i)
        each = instructions[i]
        if each.argval == name and each.opname == "LOAD_LOCAL":
            return True
        if not (each.argval == name and each.opname in ("STORE_LOCAL", "DELETE_LOCAL")):
            todo += _after(instructions, i)
    return False


def is_nested_function(constant: object) -> bool:
    """Return whether a constant of a function is code that it may call later, unlike a generator expression."""
    return isinstance(constant, CodeType) and constant.co_name != "<genexpr>"


def reachable(code: CodeType, offset: int) -> set[int]:
    """Return the indices of the instructions that may run after the one at ``offset`` (bytes)."""
    instructions, start = bytecode.at(code, offset)
    todo = _after(instructions, start)
    found: set[int] = set()
    while todo:
        index = todo.pop()
        if index not in found and index < len(instructions):
            found.add(index)
            todo += _after(instructions, index)
    return found


def _after(instructions: list[bytecode.Instruction], i: int) -> list[int]:
    each = instructions[i]
    if each.opname in ("EXIT", "RERAISE"):
        return []
    target = [] if each.target is None else [each.target]
    return target if each.opname == "JUMP" else [i + 1, *target]
