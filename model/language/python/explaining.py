"""Turns an exception that Python raised in a spec into a message that says what to write instead."""

import ast
import difflib
import enum
import linecache
import re
import sys
from collections.abc import Iterable
from typing import Final

from gangproof.runtime.errors import UserError
from model.language.python.errors import ADVICE_ON_TIMEOUTS, Location, precedence_hint, raised_at
from model.language.python.source import parsed

_LIKENESS: Final = 0.75
"""From this similarity on, a name counts as a misspelling of another. It admits two swapped letters in four."""

_EXAMPLES: Final = {
    "__init__": 'Machine("jobs")',
    "sort": "m.sort(Job, 2)",
    "variable": (
        'm.variable("held", Job, range(4), init=0), with a name, an index, the possible values and the initial value. '
        "For a variable without an index, use m.scalar"
    ),
    "scalar": 'm.scalar("free", range(4), init=3), with a name, the possible values and the initial value',
    "constant": 'm.constant("size", Job, [2, 3]), with a name, an index and the values',
}
"""A right call of each method of a machine that a first spec needs."""

_SYNONYMS: Final = {"invariant": "always", "property": "always", "safety": "always", "liveness": "eventually"}
"""What other tools call the decorators of a machine."""


def explained(error: BaseException) -> str:
    """Return the message for ``error``, without its location."""
    if isinstance(error, UserError):
        return str(error)
    plain, at = f"{type(error).__name__}: {error}", raised_at(error.__traceback__)
    if (name := _missing_name(error)) in sys.modules["model.language"].__all__:
        return f"{plain}. Write: from model.language import {name}"
    if isinstance(error, AttributeError) and error.name is not None:
        return _missing_attribute(error.obj, error.name) or plain
    if type(error) is NameError and error.name is not None and at is not None:
        return _undefined_name(error.name, at, plain)
    if type(error) is TypeError:
        call = re.match(r"Machine\.(\w+)\(\) ", str(error))
        if call and call[1] in _EXAMPLES:
            return f"{error}. A complete call is {_EXAMPLES[call[1]]}"
        return plain + precedence_hint(at)
    return plain


def _missing_name(error: BaseException) -> str | None:
    """Return the name that was not imported, or that was looked for in ``gangproof``."""
    if type(error) is NameError or (type(error) is AttributeError and error.obj is sys.modules["gangproof"]):
        return error.name
    found = re.match(r"cannot import name '(\w+)' from 'gangproof'", str(error))
    return found[1] if found else None


def _missing_attribute(owner: object, name: str) -> str | None:
    """Return the message for ``owner.name``, or None if ``owner`` is no part of a spec."""
    language = sys.modules["model.language"]  # by name, because that package imports this module
    if isinstance(owner, enum.EnumType):
        members: list[enum.Enum] = list(owner)
        return f"{owner.__name__} has no member {name}. It has {', '.join(each.name for each in members) or 'none'}"
    if isinstance(owner, language.Sort):
        sort = type(owner).__name__
        return (
            f"an element of {sort} has no attribute {name}. To keep a value for each {sort}, declare "
            f'{name} = m.variable("{name}", {sort}, ...), and write {name}[{owner!r}]'
        )
    if not type(owner).__module__.startswith("model.language"):
        return None
    problem = f"{owner!r} has no attribute {name}"
    if isinstance(owner, language.Machine):
        methods = [each for each in dir(type(owner)) if not each.startswith("_")]
        return problem + _suggestion(_SYNONYMS.get(name, name), methods)
    if isinstance(owner, language.Variable | language.Table):
        sort = owner.sorts[0].__name__
        return f"{problem}. Index it with an element, as in [{owner!r}[x] for x in {sort}]"
    return problem


def _undefined_name(name: str, at: Location, plain: str) -> str:
    """Return the message for a name that has no value at ``at``. ``plain`` is Python's own."""
    if re.search(rf"any_enabled\(but=\[[^]]*\b{name}\b", linecache.getline(at.file, at.line)):
        return f"{name} is not declared yet. {ADVICE_ON_TIMEOUTS}"
    source = parsed(at.file, "".join(linecache.getlines(at.file)))
    if source is None:
        return plain
    first_lines: dict[str, int] = {}
    for node in source.parents:
        match node:
            case ast.Name(id=defined, ctx=ast.Store()) | ast.FunctionDef(name=defined) | ast.ClassDef(name=defined):
                first_lines[defined] = min(node.lineno, first_lines.get(defined, node.lineno))
            case ast.arg(arg=defined) | ast.alias(name=defined):
                first_lines[defined] = min(node.lineno, first_lines.get(defined, node.lineno))
    if name not in first_lines:
        return plain + _suggestion(name, first_lines)
    if first_lines[name] > at.line:
        return (
            f"{name} is used here, but defined only in line {first_lines[name]}. gangproof reads an action or a "
            f"property where it is declared, so define {name} before that"
        )
    return plain


def _suggestion(name: str, known: Iterable[str]) -> str:
    """Return a sentence to append that names the closest of ``known``, or nothing if none is close."""
    close = difflib.get_close_matches(name, list(known), n=1, cutoff=_LIKENESS)
    return f". Did you mean {close[0]}?" if close else ""
