"""Tells a user's changes from the bundled spec that they were made to.

A stored file is refused if the user's changes differ from those that it was written with. If only the bundled spec
differs, and another release wrote it, it opens. Changes count as the same if they have the same effect, or the same
wording. The effect of a replaced helper or a weakened property includes bundled code, and some edits have no wording.
"""

import copy
import dataclasses
import enum
import hashlib
import json
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from gangproof.runtime.version import __version__
from model.language.machine.machine import Machine
from model.language.storage.serializing import NodeWriter
from model.language.terms.components import Action
from model.language.terms.enabling import EnabledToward
from model.language.terms.expressions import Expr
from model.language.terms.fairness import Fairness
from model.language.terms.tracing import Guard
from model.language.terms.variables import Table, VariableBase

FIRST_STAMPED = "0.3.0"
"""The release of a `Stamp` that names none."""
_NAMED_PARTS = ("variables", "tables", "terminals", "initial_constraints")


@dataclass(frozen=True)
class Bundled:
    """A call of a bundled spec, such as "ray jobs=1", and a copy of its result that no edit changes."""

    call: str
    machine: Machine

    @classmethod
    def of(cls, call: str, machine: Machine) -> Bundled:
        """Record ``machine`` as it is now."""
        return cls(call, snapshot(machine))


@dataclass(frozen=True)
class WordedEdit:
    """A user's edit as it was written, with a `snapshot` from before and after it."""

    wording: str
    before: Machine
    after: Machine


@dataclass(frozen=True)
class Stamp:
    """What a stored file says about its machine. Version 0.3.0 wrote only ``changes``."""

    changes: str
    wording: str = ""
    release: str = ""

    @classmethod
    def of(cls, machine: Machine) -> Stamp | None:
        """Return None if no bundled spec is behind ``machine``."""
        bundled = machine.bundled
        if bundled is None:
            return None
        call = [machine.name, bundled.call]
        steps: list[object] = []
        latest = bundled.machine
        for edit in machine._edits:
            steps += [_effect(latest, edit.before), edit.wording]
            latest = edit.after
        steps.append(_effect(latest, machine))
        return cls(_hash([*call, *_effect(bundled.machine, machine)]), _hash([*call, *steps]), present_release())

    def has_changes_of(self, other: Stamp) -> bool:
        """Return whether both are of the same call of a bundled spec, with the same changes by the user."""
        return self.changes == other.changes or self.wording == other.wording

    def is_earlier_form_of(self, today: Stamp | None) -> bool:
        """Return whether only an upgrade lies between the two. Within a release, the user has edited a bundled file."""
        return today is not None and self.release != today.release and self.has_changes_of(today)


def present_release() -> str:
    """Return the version that stored files name."""
    return __version__


def snapshot(machine: Machine) -> Machine:
    """Return a copy that no later edit of ``machine`` changes."""
    unchanged = copy.copy(machine)
    for field in dataclasses.fields(Machine):
        if isinstance(value := getattr(machine, field.name), list | dict):
            setattr(unchanged, field.name, value.copy())
    return unchanged


def _hash(data: object) -> str:
    return hashlib.sha256(json.dumps(data).encode()).hexdigest()


def _effect(base: Machine, machine: Machine) -> list[object]:
    """Return the removed parts, and then the changed ones. Stored files have a hash of this form."""
    before, after = _parts(base), _parts(machine)
    changes: list[object] = [sorted(before.keys() - after.keys())]
    for name, part in sorted(after.items()):
        old = before.get(name)
        if old is part:
            continue
        was = [] if old is None else list(_pieces(old, base))
        now = list(_pieces(part, machine))
        if was != now:
            # The name of a removed guard stays the same when a release rewrites its condition.
            removed = [label or shape for label, shape in Counter(was) - Counter(now)]
            added = [shape for _, shape in (Counter(now) - Counter(was)).elements()]
            changes.append([name, removed, added])
    return changes


def _parts(machine: Machine) -> dict[str, Any]:
    found: dict[str, Any] = {f"sort {each.sort.__name__}": each for each in machine.sorts.values()}
    found |= {f"action {each.name}": each for each in machine.actions}
    # An auxiliary invariant is among the properties while the prover has it.
    found |= {f"property {each.name}": each for each in (*machine.properties, *machine.auxiliaries)}
    return found | {f"{kind} {each.name}": each for kind in _NAMED_PARTS for each in getattr(machine, kind)}


def _pieces(part: Any, machine: Machine) -> Iterator[tuple[str, str]]:
    """Yield the label, if any, and the shape of each piece that an edit can change separately."""
    if not isinstance(part, Action):
        yield "itself", shape_of(part, machine)
        return
    yield "header", shape_of((part.parameters, part.choices, part.must_fire), machine)
    for guard in part.guards:
        yield guard.name, shape_of(guard, machine)
    for number, (_, updates) in enumerate(part.stages):
        for update in updates:
            yield "", shape_of((number, update), machine)
    for block in part.blocks:
        yield "", shape_of(block, machine)


def shape_of(piece: Any, machine: Machine) -> str:
    """Return a text that identifies a piece of ``machine``."""
    writer = _ShapeWriter(piece, machine)
    return json.dumps([writer.value(piece), writer.nodes])


class _ShapeWriter(NodeWriter):
    """Leaves out lines and docstrings, and refers to the other parts of the machine by name."""

    def __init__(self, root: Any, machine: Machine) -> None:
        super().__init__()
        self._root = root
        self._actions = [each.name for each in machine.actions]

    def fields(self, part: Any) -> tuple[str, dict[str, Any]]:
        kind, fields = super().fields(part)
        is_declared = isinstance(part, Action | Table) or (isinstance(part, VariableBase) and not part.is_local)
        is_class = isinstance(part, enum.EnumType) and not isinstance(self._root, VariableBase)
        if (is_declared and part is not self._root) or is_class:
            return kind, {"name": fields["name"]}
        if isinstance(part, VariableBase) and part.is_local and not part.is_generated:
            fields["label"] = part.name  # stored files have a hash from before the two could differ
        if isinstance(part, Expr) and (meaning := part.stands_for) is not None:
            if isinstance(meaning, EnabledToward):
                return "enabled", {"but": meaning.but, "toward": (*meaning.toward, *meaning.arguments)}
            return "enabled", {"of": meaning} if meaning.but is None else {"but": meaning.but}
        if isinstance(part, Fairness) and part.progress:
            counted = {each.name for each in part.actions}
            return "progress", {"but": [name for name in self._actions if name not in counted]}
        left_out = ("at", "outer", "doc", "rank", *(("name",) if isinstance(part, Guard) else ()))
        return kind, {name: value for name, value in fields.items() if name not in left_out}
