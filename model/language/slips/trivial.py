"""Finds properties that cannot depend on what the machine does, and enums in which two names are one value."""

from __future__ import annotations

import ast
import enum
from collections.abc import Iterator
from typing import TYPE_CHECKING

from model.language.python.errors import Location
from model.language.python.source import nodes_in
from model.language.slips.names import Names
from model.language.terms.expressions import After, Expr, Lookup, Op, Quantified, Read
from model.language.terms.properties import Property, PropertyKind
from model.language.terms.walking import walk

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def findings(machine: Machine, names: Names) -> Iterator[tuple[Location, str]]:
    """Yield the lines of such declarations, with their problems."""
    for claim in machine.properties:
        if not claim.is_generated:
            yield from _trivial_property(claim, names)
    yield from _enum_aliases(machine, names)


def _trivial_property(claim: Property, names: Names) -> Iterator[tuple[Location, str]]:
    parts = list(walk(claim.condition))
    if not any(isinstance(each, Read | Lookup | Quantified) for each in parts):
        if not claim.kind.is_liveness and _may_be_excluded(claim.at, names) is False:
            yield claim.at, f"{claim.name} reads no variable, so it says nothing about the machine"
    elif claim.kind is PropertyKind.STEP:
        if not any(isinstance(each, After) and _reads(each) for each in parts):
            yield claim.at, f"{claim.name} reads no variable with after(), so it says nothing about a step"
        for each in filter(_compares_with_itself, parts):
            yield each.at, f"both sides of {each!r} are read in the same state. Put after() around one of them"
    elif claim.kind is PropertyKind.SOMETIMES and _is_implication(claim.condition):
        problem = (
            f"{claim.name} is reached wherever the first argument of implies is false. To require both conditions, "
            "use 'and', or & in core words"
        )
        yield claim.condition.at, problem
    elif claim.trigger is not None and repr(claim.trigger) == repr(claim.condition):
        yield claim.at, f"{claim.name} says that a condition leads to itself, which is always true"


def _enum_aliases(machine: Machine, names: Names) -> Iterator[tuple[Location, str]]:
    used = [(each.domain, each.at) for each in machine.variables]
    used += [(each.domain, each.at) for action in machine.actions for each in action.choices]
    enums = {cls: at for cls, at in used if isinstance(cls, type) and issubclass(cls, enum.Enum)}
    for cls, at in enums.items():
        yield from _aliases(cls, at, names)
    for file in names.files.values():  # the enums of parameters
        owners = (file.value(each.value) for each in file.nodes() if isinstance(each, ast.Attribute))
        for cls in {each for each in owners if isinstance(each, type) and issubclass(each, enum.Enum)} - enums.keys():
            yield from _aliases(cls, None, names)


def _reads(expr: Expr) -> bool:
    return any(isinstance(each, Read) for each in walk(expr))


def _is_implication(expr: Expr) -> bool:
    return isinstance(expr, Op) and expr.op == "=>" and _reads(expr.args[0])


def _compares_with_itself(expr: Expr) -> bool:
    """A helper may be called with two equal arguments, so only the property's own comparisons count."""
    if not isinstance(expr, Op) or expr.op not in ("==", "!=", "<", "<=", ">", ">=") or expr.origin is None:
        return False
    is_own = not expr.origin.is_construct and not any(each.is_helper for each in expr.origin.call.stack())
    return is_own and _reads(expr) and repr(expr.args[0]) == repr(expr.args[1])


def _may_be_excluded(at: Location, names: Names) -> bool | None:
    """Return whether a parameter may have emptied the function at ``at``, or None if it has no source."""
    for file in names.files.values():
        if file.source.file != at.file:
            continue
        for node in file.values:
            if isinstance(node, ast.FunctionDef) and node.lineno == at.line:
                inside = list(nodes_in(node))
                helpers = [file.definition(each) for each in inside if isinstance(each, ast.Name)]
                inside += [each for helper in helpers if helper is not None for each in nodes_in(helper)]
                return any(map(file.is_decision, inside))
    return None


def _aliases(cls: type[enum.Enum], used_at: Location | None, names: Names) -> Iterator[tuple[Location, str]]:
    for name, member in cls.__members__.items():
        if name != member.name and (at := _repeated_value(cls.__name__, name, names, used_at)) is not None:
            problem = f"{cls.__name__}.{name} has the value of {member.name}, so they are one member"
            yield at, f"{problem}. For an alias, write {name} = {member.name}"


def _repeated_value(cls: str, member: str, names: Names, default: Location | None) -> Location | None:
    """Return the line that defines ``member``, or None if it is spelt as an alias."""
    for file in names.files.values():
        classes = (each for each in file.source.parents if isinstance(each, ast.ClassDef) and each.name == cls)
        for statement in (statement for each in classes for statement in each.body):
            match statement:
                case ast.Assign(targets=targets, value=value) if member in map(ast.unparse, targets):
                    is_alias = isinstance(value, ast.Name) and value.id in {
                        ast.unparse(target)
                        for each in nodes_in(file.source.parents[statement])
                        for target in getattr(each, "targets", ())
                    }
                    return None if is_alias or len(targets) > 1 else Location(file.source.file, statement.lineno)
    return default
