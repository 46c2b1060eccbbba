"""Evaluates the CEL selectors of DRA, with the variable ``device`` and Kubernetes' quantities and versions."""

import contextlib
import functools
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Final

from reference.manifests.quantity import parse_quantity

SECTIONS: Final = ("attributes", "capacity")
DROPPED: Final[dict[str, Any]] = {}
"""What a snapshot has in place of the value of an attribute that it does not keep."""
_ADD_SLICES: Final = "add the output of `kubectl get resourceslices -o yaml`"
_MAX_LENGTH: Final = 10 * 1024  # the API server's limit
_STRING: Final = r""""{3}.*?"{3}|'{3}.*?'{3}|[rR]"[^"]*"|[rR]'[^']*'|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'"""
_STRING_OR_COMMENT: Final = re.compile(rf"({_STRING})|//[^\n]*", re.DOTALL)
_DOMAIN: Final = re.compile(r"""\b(?:attributes|capacity)\s*\[\??\s*["']([^"']+)["']\s*\]""")
_ALL_DOMAINS: Final = re.compile(r"\b(?:attributes|capacity)\b(?!\s*\[)")
_PRESENCE_TEST: Final = re.compile(r"\b(has|size|all|exists|exists_one|filter|map)\s*\(|\bin\b(?!\s*\[)|[.\[]\?|\{")
_READS_ANY_NAME: Final = re.compile(r"\b(size|all|exists|exists_one|filter|map)\s*\(|[+{]")
_VERSION: Final = re.compile(r"(\d+)\.(\d+)\.(\d+)(?:-([\w.-]+))?(?:\+[\w.-]+)?", re.ASCII)
_SCALARS: Final = {"string": str, "int": int, "bool": bool}
_Ordered = dict[str, list[Any]]
"""A quantity or a version in CEL: the name of its type, and its sort key."""


class SelectorError(ValueError):
    """A selector has no result. The scheduler then gives up the pod, unless only gangproof lacks a function."""


def selects(expression: str, driver: str, device: Mapping[str, Any]) -> bool:
    """Return whether a selector matches a device of a ResourceSlice. Raise SelectorError."""
    program = _compiled(expression)
    if isinstance(program, str):
        raise SelectorError(program)
    variable: dict[str, Any] = {"driver": driver}
    variable["allowMultipleAllocations"] = bool(device.get("allowMultipleAllocations"))
    for section in SECTIONS:
        # Kubernetes has an empty map for every other domain.
        domains: dict[str, dict[str, Any]] = {name: {} for name in _DOMAIN.findall(expression)}
        for name, stated in members(device, section).items():
            domain, _, identifier = name.rpartition("/")
            if (value := _value(stated)) is not None:
                domains.setdefault(domain or driver, {})[identifier] = value
            elif stated == DROPPED:
                if _may_read(expression, identifier):
                    raise SelectorError(f"the snapshot has dropped the value of {name}: {_ADD_SLICES}")
            elif identifier in expression or tests_presence(expression):
                raise SelectorError(f"the value of {name} has an unsupported type")
        variable[section] = domains
    try:
        result = program.eval(data={"device": variable}).value()
    except RuntimeError as error:
        raise SelectorError(_cause(error)) from None
    if not isinstance(result, bool):
        raise SelectorError(_cause(result) if isinstance(result, str) else "its result is not a boolean")
    return result


def members(device: Mapping[str, Any], section: str) -> dict[str, Any]:
    """Return the attributes or the capacities of a device."""
    found = device.get(section)
    return {str(name): each for name, each in found.items()} if isinstance(found, dict) else {}


def without_comments(expression: str) -> str:
    """Return the same selector without its comments."""
    return _STRING_OR_COMMENT.sub(lambda found: found[1] or "", expression)


def tests_presence(expression: str) -> bool:
    """Return whether a missing attribute may change the result of a selector, instead of making it fail."""
    return _PRESENCE_TEST.search(_STRING_OR_COMMENT.sub("", expression)) is not None


@functools.lru_cache(maxsize=1024)
def _may_read(expression: str, identifier: str) -> bool:
    """Return whether a selector names an attribute, or may find it by iterating or by computing its name."""
    is_named = identifier in re.findall(r"\w+", without_comments(expression))
    return is_named or _READS_ANY_NAME.search(_STRING_OR_COMMENT.sub("", expression)) is not None


@functools.lru_cache(maxsize=1024)
def _compiled(expression: str) -> Any:
    """Return the program, or why there is none."""
    if len(expression) > _MAX_LENGTH:
        return f"it has more than {_MAX_LENGTH} characters"
    if _ALL_DOMAINS.search(_STRING_OR_COMMENT.sub("", expression)):
        return "it reads attributes without naming their domain"
    try:
        return _environment().compile(expression)
    except RuntimeError as error:
        return _cause(error)


def _cause(error: object) -> str:
    line = re.sub(r"[A-Z_]{5,}: |<input>:\d+:\d+: | \[[A-Z_]+\]", "", str(error).partition("\n")[0])
    return line[:120]


def _value(stated: Any) -> object:
    """Return an attribute or a capacity, or None for an unsupported one."""
    if not isinstance(stated, dict):
        return None
    with contextlib.suppress(ValueError):
        for kind, value in stated.items():
            if type(value) is _SCALARS.get(kind):
                return value
            if kind == "value":
                return _quantity(str(value))
            if kind == "version":
                return _version(str(value))
    return None


@functools.lru_cache(maxsize=1024)
def _quantity(text: str) -> _Ordered:
    if text.endswith(("u", "n")):
        raise ValueError(f"the quantity {text} is too fine")
    return {"quantity": [parse_quantity(text, 1000)]}


@functools.lru_cache(maxsize=1024)
def _version(text: str) -> _Ordered:
    if (found := _VERSION.fullmatch(text)) is None:
        raise ValueError(f"{text} is not a semantic version")
    # A prerelease comes before its release, and a number before a word.
    words = found[4].split(".") if found[4] else []
    prerelease = [[0, int(word)] if word.isdecimal() else [1, word] for word in words]
    return {"version": [*map(int, found.group(1, 2, 3)), int(not words), prerelease]}


def _compare(left: _Ordered, right: _Ordered) -> int:
    (kind,) = left
    return (left[kind] > right[kind]) - (left[kind] < right[kind])


@functools.cache
def _environment() -> Any:
    from cel_expr_python import cel  # slow to load, and most clusters have no selectors
    from cel_expr_python.ext import ext_bindings, ext_optional, ext_strings

    text, number, boolean = cel.Type.STRING, cel.Type.INT, cel.Type.BOOL
    ordered = cel.Type.Map(text, cel.Type.DYN)

    def declared(name: str, parameters: Sequence[Any], result: Any, function: Callable[..., object]) -> Any:
        overload = cel.Overload(name, result, parameters, is_member=parameters[0] is ordered, impl=function)
        return cel.FunctionDecl(name, [overload])

    functions = [
        declared("quantity", [text], ordered, _quantity),
        declared("semver", [text], ordered, _version),
        declared("compareTo", [ordered, ordered], number, _compare),
        declared("isGreaterThan", [ordered, ordered], boolean, lambda left, right: _compare(left, right) > 0),
        declared("isLessThan", [ordered, ordered], boolean, lambda left, right: _compare(left, right) < 0),
        declared("major", [ordered], number, lambda own: own["version"][0]),
        declared("minor", [ordered], number, lambda own: own["version"][1]),
        declared("patch", [ordered], number, lambda own: own["version"][2]),
    ]
    extensions = [ext_bindings.ExtBindings(), ext_optional.ExtOptional(), ext_strings.ExtStrings()]
    return cel.NewEnv(variables={"device": cel.Type.DYN}, extensions=extensions, functions=functions)
