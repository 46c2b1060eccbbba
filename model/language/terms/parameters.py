"""Converts the value of a spec's parameter to the type of its annotation, or rejects it.

Every route to a spec ends here. Otherwise ``policy="fair"`` would equal no member of its enum, and would silently
select another design.
"""

from __future__ import annotations

import contextlib
import enum
import functools
import inspect
import operator
import types
import typing
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, Final

from gangproof.runtime.signatures import signature_of
from model.language.terms.open_values import Open, OpenItems
from model.language.terms.sizes import Size

type Kinds = tuple[type, ...]
"""The types that an annotation allows: int, bool, tuple, or enums."""

_STAND_INS: Final[Mapping[type, type]] = {Size: int, Open: int, OpenItems: tuple}

WRAPPERS: Final[dict[tuple[Path, str], Callable[[Any], Any]]] = {}
"""Decorators for bundled spec functions, by file and name. The file does not mention them, so a copy has none."""


def checked_parameters[**P, R](spec: Callable[P, R]) -> Callable[P, R]:
    """Check the arguments when your own code calls a spec.

    gangproof's commands check the values that you give for a spec's parameters, but a direct call from your own Python
    code does not. To get the same check there, decorate the spec's function with `@checked_parameters`. A value of the
    wrong type, such as `jobs="many"` for `jobs: int`, then raises ValueError.

    A function with this decorator also accepts values as you would type them on the command line, and converts them to
    the annotated types. For example, `size="2,3"` becomes the tuple `(2, 3)`.

    Args:
        spec: The function that builds the spec.

    Example:
        @checked_parameters
        def pool(size: tuple[int, ...] = (1, 2)) -> Machine: ...
    """

    @functools.wraps(spec)
    def build(*arguments: P.args, **keywords: P.kwargs) -> R:
        call = signature_of(spec).bind(*arguments, **keywords)
        call.arguments.update(converted_arguments(spec, call.arguments))
        machine = _wrapped(spec)(*call.args, **call.kwargs)
        note_call(machine, spec, call.arguments)
        return machine

    return build


def _wrapped[**P, R](spec: Callable[P, R]) -> Callable[P, R]:
    code = getattr(spec, "__code__", None)
    wrapper = None if code is None else WRAPPERS.get((Path(code.co_filename).resolve(), code.co_name))
    return spec if wrapper is None else wrapper(spec)


def note_call(machine: object, spec: Callable[..., object], arguments: Mapping[str, Any]) -> None:
    """Set ``sized_by``, from which a function with ``**sizes`` learns its parameters."""
    if hasattr(machine, "sized_by") and not takes_any_keyword(spec):
        machine.sized_by = functools.partial(spec, **arguments)


def takes_any_keyword(spec: Callable[..., object]) -> bool:
    """Return whether ``spec`` has a parameter such as ``**sizes``."""
    return any(parameter.kind is parameter.VAR_KEYWORD for parameter in signature_of(spec).parameters.values())


def converted_arguments(spec: Callable[..., object], given: Mapping[str, Any]) -> dict[str, Any]:
    """Return ``given`` with values of the annotated types. A parameter of another type keeps its value."""
    declared = signature_of(spec).parameters
    hints = hints_of(spec)
    found = dict(given)
    for name, value in given.items():
        if declared[name].kind is inspect.Parameter.VAR_KEYWORD:
            continue
        if value is not declared[name].default and (kinds := kinds_of(hints[name])):
            found[name] = converted(name, kinds, value, item_kinds_of(hints[name], declared[name].default))
    return found


def hints_of(spec: Callable[..., object]) -> dict[str, Any]:
    """Return the annotation of each parameter, or else the type of its default."""
    hints = annotated_types(spec)
    return {name: hints.get(name, type(each.default)) for name, each in signature_of(spec).parameters.items()}


def annotated_types(function: Callable[..., object], names: Mapping[str, object] | None = None) -> dict[str, Any]:
    """Evaluate the annotations of the named parameters, which may also use ``names``. Raises NameError.

    Those of the result and of ``**sizes`` are not needed, and a typed file may import them only under TYPE_CHECKING.
    """
    annotations = {
        name: each.annotation
        for name, each in signature_of(function).parameters.items()
        if each.annotation is not each.empty and each.kind is not each.VAR_KEYWORD
    }
    holder = types.SimpleNamespace(__annotations__=annotations)
    return typing.get_type_hints(holder, inspect.unwrap(function).__globals__, names)


def typed_parameters(spec: Callable[..., object]) -> dict[str, inspect.Parameter]:
    """Return the parameters for the ``__signature__`` of a function in another module, with evaluated annotations.

    `functools.wraps` passes that signature on to a wrapper, but not annotations that were assigned to the function.
    """
    hints = hints_of(spec)
    return {name: each.replace(annotation=hints[name]) for name, each in signature_of(spec).parameters.items()}


def kinds_of(hint: Any) -> Kinds:
    """Return the kinds of an annotation, or none if a parameter cannot have it."""
    if isinstance(hint, typing.TypeAliasType):
        return kinds_of(hint.__value__)
    if isinstance(hint, types.UnionType) or typing.get_origin(hint) is typing.Union:
        parts = [kinds_of(each) for each in typing.get_args(hint)]
        return tuple(kind for part in parts for kind in part) if all(parts) else ()
    if typing.get_origin(hint) is tuple or hint is tuple:
        return (tuple,)
    if hint in (int, bool) or (isinstance(hint, type) and issubclass(hint, enum.Enum)):
        return (hint,)
    return ()


def item_kinds_of(hint: Any, default: object) -> Kinds:
    """Return the kinds of a tuple's items, at any depth: those of the annotation and those of the default."""
    found = [kind for item in (*_item_hints(hint), *_item_types(default)) for kind in kinds_of(item)]
    return tuple(dict.fromkeys(found)) or (int,)


def _item_hints(hint: Any) -> list[Any]:
    if isinstance(hint, typing.TypeAliasType):
        return _item_hints(hint.__value__)
    arguments = typing.get_args(hint)
    own = arguments if typing.get_origin(hint) is tuple else ()
    return [*own, *(deeper for argument in arguments for deeper in _item_hints(argument))]


def _item_types(value: object) -> list[type]:
    if not isinstance(value, tuple):
        return []
    return [kind for item in value for kind in (type(item), *_item_types(item))]


def converted(name: str, kinds: Kinds, value: Any, items: Kinds = (int,)) -> Any:
    """Return ``value`` as one of ``kinds``. A text is read as on the command line. Raises ValueError."""
    if type(value) in kinds or _STAND_INS.get(type(value)) in kinds:
        return value
    is_text = isinstance(value, str) and not isinstance(value, enum.Enum)
    for kind in kinds:
        with contextlib.suppress(TypeError, ValueError):
            return _from_text(kind, value) if is_text else _from_value(kind, value)
    if tuple in kinds:  # last, because a tuple of one has no comma
        with contextlib.suppress(TypeError, ValueError):
            return _tuple_from_text(items, value) if is_text else (_from_value(int, value),)
    raise ValueError(f"{name} must be {' or '.join(_in_words(kind, items) for kind in kinds)}, not {value!r}")


def spelled(member: enum.Enum) -> str:
    """Return an enum member as it is typed on a command line."""
    return member.value if isinstance(member.value, str) else member.name.lower()


def _in_words(kind: type, items: Kinds) -> str:
    if kind is tuple and items == (int,):
        return "a comma-separated list of integers"
    if kind is tuple:
        choices = ("a list in brackets" if item is tuple else _in_words(item, ()) for item in items)
        return f"a comma-separated list, with each item {' or '.join(choices)}"
    if issubclass(kind, enum.Enum):
        return f"one of {', '.join(map(spelled, kind))}"
    return {int: "an integer", bool: "true or false"}[kind]


def _from_text(kind: type, text: str) -> Any:
    if kind is bool and text.lower() in ("true", "false"):
        return text.lower() == "true"
    if kind is int and text.isascii():
        return int(text)
    if issubclass(kind, enum.Enum):
        for member in kind:  # a value as it is printed precedes another member's name or spelling
            if text == member.value:
                return member
        for name, member in kind.__members__.items():
            if text.lower() in (str(member.value).lower(), name.lower()):
                return member
    raise ValueError(text)


def _tuple_from_text(items: Kinds, text: str) -> tuple[Any, ...]:
    """Read ``3,2``, ``true,false``, ``[1,2],[3,4]``, or nothing for the empty tuple."""
    if not text:
        return ()
    parts = [""]
    depth = 0
    for character in text:
        depth += (character in "[(") - (character in "])")
        if character == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += character
    return tuple(_item_from_text(items, part.strip()) for part in parts)


def _item_from_text(items: Kinds, text: str) -> Any:
    if tuple in items and text[:1] + text[-1:] in ("[]", "()"):
        return _tuple_from_text(items, text[1:-1].removesuffix(","))
    for kind in items:
        with contextlib.suppress(ValueError):
            return _from_text(kind, text.strip("'") if issubclass(kind, enum.Enum) else text)
    if bool in items:  # stored sweeps and certificates may have 1 and 0
        return int(text)
    raise ValueError(text)


def _from_value(kind: type, value: Any) -> Any:
    """Accept what means the same, such as NumPy's integers, a list for a tuple, or 0 for false."""
    if kind is bool and value in (False, True):
        return bool(value)
    if kind is int and not isinstance(value, bool):
        return operator.index(value)
    if kind is tuple and isinstance(value, Iterable) and not isinstance(value, Mapping | set | frozenset):
        return tuple(value)
    if issubclass(kind, enum.Enum) and type(value).__name__ == kind.__name__ and isinstance(value, enum.Enum):
        return _from_text(kind, value.name)  # a file was read again, or a notebook's cell has run again
    if issubclass(kind, enum.IntEnum):
        return kind(value)
    raise ValueError(value)
