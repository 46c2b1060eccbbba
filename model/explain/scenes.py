"""Runs the picture of a spec on the states of a trace."""

from __future__ import annotations

import enum
import traceback
from dataclasses import replace
from types import SimpleNamespace
from typing import Any, Final

from model.language import Machine, SpecError
from model.language.data.shown import BagText, QueueText, SetText
from model.scene import Illustration, Scene
from model.trace import NamedState, Trace, Value

_MAX_CELLS: Final = 1_000_000
"""In all states of a run together."""


def illustrated(machine: Machine, trace: Trace, violated: str = "") -> Trace:
    """Return ``trace`` with its scenes, if the spec has a picture. An error in the picture never costs a verdict."""
    draw = machine.picture_function
    if draw is None or trace.illustration is not None:
        return trace
    if len(trace) * len(trace.initial) > _MAX_CELLS:
        return replace(trace, illustration=Illustration((), error="the run is too long"))
    fixed, scenes = _fixed_values(machine), []
    for step, state in enumerate((trace.initial, *(each.state for each in trace.steps))):
        scene, values = Scene(), _Values(**(fixed | _variables(state)))
        try:
            draw(values, scene)
        except Exception as error:  # noqa: BLE001 - the user's code may raise anything
            return replace(trace, illustration=Illustration((), error=f"{_problem(error)} (at step {step})"))
        scenes.append(scene)
    return replace(trace, illustration=Illustration(tuple(scenes), violated))


def _problem(error: Exception) -> str:
    frames = traceback.extract_tb(error.__traceback__)
    file = frames[min(1, len(frames) - 1)].filename
    line = [each.lineno for each in frames if each.filename == file][-1]
    if isinstance(error, SpecError):
        return f"{file}:{line}: a picture reads sorts and variables from its first parameter, as in s.Job and s.held[j]"
    return f"{file}:{line}: {type(error).__name__}: {error}"


class _Values(SimpleNamespace):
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
    return found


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
