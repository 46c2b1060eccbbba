"""A machine as JSON, so that a file can carry the machine that it was written for.

The data is a list of nodes, each after those that it refers to, and the last is the machine. Reading it runs no code
from it. The names in `FIELDS` are a stored format: a later release must still read them.
"""

import enum
import os
from pathlib import Path
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from model.language.machine.machine import Machine
from model.language.python.errors import LANGUAGE, Location, standing_at
from model.language.terms.components import Action, SortDeclaration
from model.language.terms.definitions import Definition
from model.language.terms.enabling import Enabled, EnabledToward
from model.language.terms.expressions import After, Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.fairness import Fairness
from model.language.terms.properties import Property, PropertyKind, Remarks
from model.language.terms.sorts import Sort, SortMeta
from model.language.terms.tracing import Block, Guard, Pick, Stage, Update
from model.language.terms.types import BOOL, INT
from model.language.terms.variables import OneOf, Scalar, Table, Variable, VariableBase

type Node = dict[str, Any]

FIELDS: Final[dict[type, str]] = {
    Machine: "name doc variables tables actions properties terminals initial_constraints auxiliaries",
    SortDeclaration: "sort names symmetric ordered at",
    VariableBase: "name label sorts domain initial is_generated is_local at",
    OneOf: "values",
    Table: "name sorts",
    Action: "name doc parameters choices guards updates at blocks must_fire later_stages",
    Guard: "condition at name stage",
    Update: "variable indices adds value binders condition at stage",
    Block: "conditions binders at outer is_audited stage",
    Stage: "symbols at picks",
    Pick: "turn element has_turn",
    Property: "name doc kind condition premises at parameters trigger fairness "
    "is_generated is_auxiliary is_intended must_apply",
    Fairness: "strong actions apart at progress also_apart",
    Enabled: "actions arguments but",
    EnabledToward: "actions arguments but toward targets",
    Definition: "name parameters body is_encoding stage updates",
    Const: "value",
    Symbol: "name domain",
    Read: "variable indices",
    Lookup: "table indices",
    Op: "op args",
    Ite: "condition then otherwise",
    Quantified: "kind symbols body",
    After: "body",
    Let: "definition arguments",
}
"""What engines need of each class. A subclass is stored as its base."""

_CLASSES: Final = {each.__name__: each for each in FIELDS}
_STORED_REMARKS: Final = ("is_auxiliary", "is_intended", "rank")
_ARITHMETIC: Final = ("+", "-", "*", "//", "%")
_PROJECT: Final = Path(LANGUAGE).parents[1]
_NOWHERE: Final = Location("<stored machine>", 0)


def to_nodes(machine: Machine) -> list[Node]:
    """Return ``machine`` as data for JSON."""
    writer = NodeWriter()
    writer.value(machine)
    return writer.nodes


def from_nodes(nodes: list[Node], like: Machine) -> Machine:
    """Return the machine of `to_nodes`. It shares equal classes and variables with ``like``, and shows them alike.

    Raises LookupError, TypeError, ValueError, AttributeError or SpecError for data that is no machine.
    """
    with standing_at(_NOWHERE):
        machine = _NodeReader(like).read(nodes)
    kept = {id(each) for each in machine.variables}
    machine.views = [view for view in like.views if all(id(each) in kept for each in view.variables)]
    machine.known_violations = like.known_violations
    machine.main_marks = like.main_marks
    if all(id(each) in kept for each in like.variables):
        machine.picture_function = like.picture_function
    return machine.finish()


class NodeWriter:
    """Collects ``nodes``. An object that is used twice is written once."""

    def __init__(self) -> None:
        self.nodes: list[Node] = []
        self._numbers: dict[int, int] = {}

    def value(self, value: Any) -> Any:
        """Return the JSON that stands for ``value`` in a node."""
        match value:
            case PropertyKind():
                return {"kind": value.value}
            case enum.Enum():
                return {"member": value.name, "of": self.value(type(value))}
            case None | bool() | int() | str():
                return value
            case tuple() | list():
                return [self.value(each) for each in value]
            case range():
                return {"range": [value.start, value.stop]}
            case Location() if owner_of(value.file).is_ours:
                return {"bundled": Path(os.path.relpath(value.file, _PROJECT)).as_posix(), "line": value.line}
            case Location():
                return {"file": _portable(value.file), "line": value.line}
        if value is bool:
            return {"bool": True}
        # A substitution copies a symbol.
        key = -1 - value.uid if isinstance(value, Symbol) else id(value)
        if key not in self._numbers:
            kind, fields = self.fields(value)
            self.nodes.append({"is": kind, **{name: self.value(each) for name, each in fields.items()}})
            self._numbers[key] = len(self.nodes) - 1
        return {"node": self._numbers[key]}

    def fields(self, part: Any) -> tuple[str, dict[str, Any]]:
        """Return the kind and the fields of a part."""
        if isinstance(part, SortMeta):
            return "Sort", {"name": part.__name__}
        if isinstance(part, enum.EnumType):
            members: list[enum.Enum] = list(part)
            return "Enum", {"name": part.__name__, "members": [each.name for each in members]}
        kind = next(each for each in type(part).__mro__ if each in FIELDS)
        if isinstance(part, Property):
            return "Property", _fields_of_property(part)
        fields = {name: getattr(part, name) for name in FIELDS[kind].split()}
        if isinstance(part, Machine):
            fields["sorts"] = list(part.sorts.values())
        elif isinstance(part, Table):
            fields["values"] = sorted(part.values.items())
        elif isinstance(part, Expr) and part.stands_for is not None:
            fields["stands_for"] = part.stands_for
        return kind.__name__, fields


def _fields_of_property(claim: Property) -> dict[str, Any]:
    """A stored property has its remarks among its own fields. An empty rank or ``counted`` is left out."""

    def value(name: str) -> Any:
        return getattr(claim.remarks if name in _STORED_REMARKS else claim, name)

    names = [*FIELDS[Property].split(), *filter(value, ("rank", "counted"))]
    return {name: value(name) for name in names}


def _portable(file: str) -> str:
    """A stored file is passed on, so it names no folder outside the working directory."""
    shown = Path(Location(file, 0).shown_file)
    return shown.name if shown.is_absolute() else shown.as_posix()


class _NodeReader:
    def __init__(self, like: Machine) -> None:
        self._like = like
        self._files = {_portable(file): file for file in like._audit.files}
        self._parts: list[Any] = []

    def read(self, nodes: list[Node]) -> Machine:
        for node in nodes:
            fields = {name: self._value(each) for name, each in node.items() if name != "is"}
            self._parts.append(self._part(node["is"], fields))
        if not isinstance(machine := self._parts[-1], Machine):
            raise TypeError("the last node is no machine")
        return machine

    def _value(self, value: Any) -> Any:
        match value:
            case list():
                return tuple(map(self._value, value))
            case {"node": number}:
                return self._parts[number]
            case {"kind": kind}:
                return PropertyKind(kind)
            case {"member": name, "of": cls}:
                return self._value(cls)[name]
            case {"range": [start, stop]}:
                return range(start, stop)
            case {"bundled": file, "line": line}:
                return Location(str(_PROJECT / file), line)
            case {"file": file, "line": line}:
                return Location(self._files.get(file, file), line)
            case {"bool": True}:
                return bool
        return value

    def _part(self, kind: str, fields: dict[str, Any]) -> Any:
        match kind:
            case "Sort":
                known = (each for each in self._like.sorts if each.__name__ == fields["name"])
                return next(known, None) or SortMeta(fields["name"], (Sort,), {"__slots__": ()})
            case "Enum":
                return self._enum(**fields)
            case "VariableBase":
                return self._variable(fields)
            case "Table":
                return Table(fields["name"], fields["sorts"], dict(fields["values"]))
            case "Property":
                remarks = {name: fields.pop(name) for name in _STORED_REMARKS if name in fields}
                return Property(**fields, remarks=Remarks(**remarks))
            case "Machine":
                machine = Machine(fields.pop("name"), fields.pop("doc"))
                machine.sorts = {each.sort: each for each in fields.pop("sorts")}
                for name in FIELDS[Machine].split()[2:]:
                    setattr(machine, name, list(fields[name]))
                return machine
        cls = _CLASSES[kind]
        return _expression(cls, fields) if issubclass(cls, Expr) else cls(**fields)

    def _enum(self, name: str, members: tuple[str, ...]) -> Any:
        for variable in self._like.variables:
            known = variable.domain
            is_named = isinstance(known, enum.EnumType) and known.__name__ == name
            if is_named and tuple(each.name for each in known) == members:  # type: ignore[union-attr]
                return known
        return enum.Enum(name, members)

    def _variable(self, fields: dict[str, Any]) -> VariableBase:
        stated = {name: value for name, value in fields.items() if name != "at"}
        for known in self._like.variables:
            if all(getattr(known, name) == value for name, value in stated.items()):
                return known
        name, sorts, domain, initial = (fields[each] for each in ("name", "sorts", "domain", "initial"))
        variable = Variable[Any](name, sorts, domain, initial) if sorts else Scalar(name, domain, initial)
        for each in ("label", "is_generated", "is_local", "at"):
            setattr(variable, each, fields[each])
        return variable


def _expression(cls: type[Any], fields: dict[str, Any]) -> Expr:
    stands_for = fields.pop("stands_for", None)
    expr: Expr
    if cls is Op:
        expr = Op(fields["op"], INT if fields["op"] in _ARITHMETIC else BOOL, *fields["args"])
    elif cls is Symbol and isinstance(fields["domain"], SortMeta):
        expr = fields["domain"](fields["name"])
    else:
        expr = cls(**fields)
    expr.stands_for = stands_for
    return expr
