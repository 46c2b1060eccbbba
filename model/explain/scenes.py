"""Runs the picture of a spec on the states of a trace."""

import enum
import re
import traceback
from dataclasses import replace
from types import SimpleNamespace
from typing import Any, Final

from model.language import Machine, Read, SpecError
from model.language.data.mappings import MappingTable
from model.language.data.shown import BagText, QueueText, SetText
from model.language.terms.walking import children
from model.language.variations.inheritance import Inheritance
from model.results.trace import NamedState, Trace, Value, summary
from model.scene import Illustration, Scene

_MAX_CELLS: Final = 1_000_000
"""In all states of a run together."""


def illustrated(machine: Machine, trace: Trace, violated: str = "") -> Trace:
    """Return ``trace`` with its scenes, if the spec has a picture. An error in the picture never costs a verdict."""
    draw = machine.picture_function
    if draw is None or trace.illustration is not None:
        return trace
    if len(trace) * len(trace.initial) > _MAX_CELLS:
        return replace(trace, illustration=Illustration((), error="the run is too long"))
    fixed = _fixed_values(machine)
    states = (trace.initial, *(step.state for step in trace.steps))
    scenes = []
    drawn: set[str] = set()
    for step, state in enumerate(states):
        scene = Scene()
        try:
            draw(_Values(fixed | _variables(state), drawn), scene)
        except Exception as error:  # noqa: BLE001 - the user's code may raise anything
            return replace(trace, illustration=Illustration((), error=f"{_problem(error)} (at step {step})"))
        scenes.append(scene)
    inheritance = Inheritance(machine)
    is_varied = inheritance.own_variables or inheritance.own_properties or inheritance.own_actions
    read = _read_by(machine, violated) if is_varied else set()
    listed = (read | {_variable_of(variable.label) for variable in inheritance.own_variables}) - drawn
    for scene, state in zip(scenes, states, strict=True):
        scene.values.update(_listed_values(state, listed))
    return replace(trace, illustration=Illustration(tuple(scenes), violated, read=frozenset(read & listed)))


def scene_of(machine: Machine, state: NamedState) -> Scene | None:
    """Return one state as a cluster, or None if the spec has no picture that works."""
    if machine.picture_function is None:
        return None
    scene = Scene()
    try:
        machine.picture_function(_Values(_fixed_values(machine) | _variables(state), set()), scene)
    except Exception:  # noqa: BLE001 - the user's code may raise anything
        return None
    return scene


def _read_by(machine: Machine, name: str) -> set[str]:
    """The variables that a property names. Those in the guards that ``enabled`` stands for would be too many."""
    claims = (claim for claim in machine.properties if claim.name == name)
    todo = [part for claim in claims for part in (claim.trigger, claim.condition) if part is not None]
    seen: set[int] = set()
    read = set()
    while todo:
        expr = todo.pop()
        if id(expr) not in seen and expr.stands_for is None:
            seen.add(id(expr))
            todo += children(expr)
            if isinstance(expr, Read):
                read.add(_variable_of(expr.variable.label))
    return read


def _variable_of(cell: str) -> str:
    return re.split(r"[\[.]", cell)[0]


def _listed_values(state: NamedState, variables: set[str]) -> dict[str, str]:
    cells: dict[str, dict[str, Value]] = {}
    for cell, value in state.items():
        if (variable := _variable_of(cell)) in variables:
            cells.setdefault(variable, {})[cell] = value
    return {variable: ", ".join(summary(values)) for variable, values in cells.items()}


def _problem(error: Exception) -> str:
    frames = traceback.extract_tb(error.__traceback__)
    file = frames[min(1, len(frames) - 1)].filename
    line = [each.lineno for each in frames if each.filename == file][-1]
    if isinstance(error, SpecError):
        return f"{file}:{line}: a picture reads sorts and variables from its first parameter, as in s.Job and s.held[j]"
    return f"{file}:{line}: {type(error).__name__}: {error}"


class _Values(SimpleNamespace):
    """The first argument of a picture. It adds the names that the picture reads to ``read``."""

    __slots__ = ("_read",)

    def __init__(self, values: dict[str, Any], read: set[str]) -> None:
        super().__init__(**values)
        self._read = read

    def __getattribute__(self, name: str) -> Any:
        object.__getattribute__(self, "_read").add(name)
        return super().__getattribute__(name)

    def __getattr__(self, name: str) -> Any:
        raise AttributeError(f"the spec has no sort, constant or variable {name}; it has {', '.join(vars(self))}")


class _Word(str):
    """A trace has the name of an enum's member. This name also equals the member, as the rest of a spec expects."""

    __slots__ = ()
    __hash__ = str.__hash__

    def __eq__(self, other: object) -> bool:
        return str(self) == (other.name if isinstance(other, enum.Enum) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other


def _fixed_values(machine: Machine) -> dict[str, Any]:
    found: dict[str, Any] = {sort.__name__: tuple(each.names) for sort, each in machine.sorts.items()}
    for table in machine.tables:
        found[table.name] = {
            _key([machine.sorts[sort].names[i] for sort, i in zip(table.sorts, position, strict=True)]): value
            for position, value in table.values.items()
        }
        if isinstance(table, MappingTable):  # a picture may read ``s.home[j]``, or also ``s.home[j, q]``
            found[table.name] = _Mapping(found[table.name])
    return found


class _Mapping(dict[Any, Any]):
    """The table of ``m.mapping``, in which one element also finds the name of its image."""

    def __missing__(self, source: object) -> str:
        for pair, is_image in self.items():
            if is_image and pair[0] == source:
                return str(pair[1])
        raise KeyError(source)


def _variables(state: NamedState) -> dict[str, Any]:
    """Nest the cells, so that ``row[a, b].tries`` reads in Python as it does in a trace."""
    found: dict[str, Any] = {}
    for cell, value in state.items():
        key: Any
        if "[" in cell:
            name, _, rest = cell.partition("[")
            indices, _, field = rest.replace("][", ", ").partition("]")
            holder, key = found.setdefault(name, {}), _key(indices.split(", "))
        else:
            key, _, field = cell.partition(".")
            holder = found
        if field:
            holder, key = vars(holder.setdefault(key, SimpleNamespace())), field.removeprefix(".")
        holder[key] = _plain(value)
    return found


def _key(names: list[str]) -> str | tuple[str, ...]:
    return names[0] if len(names) == 1 else tuple(names)


def _plain(value: Value) -> object:
    if isinstance(value, SetText):
        return list(value.elements)
    if isinstance(value, QueueText | BagText):
        messages = value.messages if isinstance(value, QueueText) else [m for m, n in value.counts for _ in range(n)]
        records = [{name: _plain(each) for name, each in message.items()} for message in messages]
        return [SimpleNamespace(**each) if len(each) > 1 else next(iter(each.values())) for each in records]
    if isinstance(value, str):
        return None if value == "none" else _Word(value)
    return value
