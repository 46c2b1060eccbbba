"""Finds where a spec calls a helper, or lists the members of an enum, outside its actions and properties.

That code has run once, before any variation existed, and has left only Python values such as sizes and tables. So its
calls are found by reading it. This reads bytecode, because a spec may have no source.

Reading cannot follow everything. So a helper or enum may only be stored, or given to the language or to a function
that is read too. Anything else is an *escape*, and counts as a use.
"""

from __future__ import annotations

import ast
import builtins
import enum
import functools
import gc
import inspect
from collections import ChainMap, deque
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from types import CodeType, FunctionType, MethodType, SimpleNamespace
from typing import Final, NamedTuple

from model.language.bindings import UNSET, Captured
from model.language.environments import CACHE, COMPUTED_NAMES, is_library, wrapped_by
from model.language.errors import Location, is_diagnostic
from model.language.machine import Machine
from model.language.marks import BUNDLED
from model.language.redirection import code_of
from model.language.traps import static_attribute
from model.language.variations.mentions import Mention, mentions

_CALLING: Final = ("functools", "itertools", "collections", "heapq", "bisect", "operator")
"""Python's modules that call arguments. For a name of unknown value, which is rarely a function, only these count."""
_KEEPING: Final = ("partial", "SimpleNamespace", "dict", "cast", "staticmethod", "property", "append", "add")
"""Python's functions that only store an argument."""
_INSPECTING: Final = ("isinstance", "issubclass", "hasattr", "callable", "type", "id", "print")
"""Python's functions that neither call, list nor return an argument."""
_SEQUENCING: Final = ("enumerate", "zip", "items", "values")
"""What a loop may take its items from."""
_CONTAINERS: Final = (list, tuple, set, frozenset, dict, deque)
_UNION: Final = 7  # the argument of BINARY_OP for |, as in the annotation ``Phase | None``
_DECLARING: Final = (
    *("replace_helper", "add_members", "add_guard", "replace_guard", "replace_write", "weaken"),
    *(name for name in dir(Machine) if not name.startswith("_") and name != "sort"),  # a list has sort too
)
"""Methods of a machine and of a variation. Their names count even where the machine's value is unknown."""


class Stretch(NamedTuple):
    """The instructions of ``code`` that have run, and the known values of its names."""

    code: CodeType
    values: Mapping[str, object]
    offsets: range | None = None
    """None stands for all."""


class Use(NamedTuple):
    """The line that calls the helper, or lists the enum, ``target``."""

    target: Callable[..., object]
    at: Location
    is_escape: bool = False
    """Whether the line only hands it to code that may do so."""


def stretch_of(function: FunctionType) -> Stretch:
    """Return all of ``function``. The values of its parameters and local names are unknown."""
    code = code_of(function)
    cells = map(Captured, function.__closure__ or (), code.co_freevars)
    captured = {cell.name: cell.values[0] if cell.values else UNSET for cell in cells}
    return _inside(code, ChainMap(captured, function.__globals__))


def _inside(code: CodeType, around: Mapping[str, object]) -> Stretch:
    own: dict[str, object] = dict.fromkeys(code.co_varnames + code.co_cellvars, UNSET)
    return Stretch(code, ChainMap(own, around))  # type: ignore[arg-type]


class Finder:
    """Follows calls in search of ``targets``.

    ``scopes`` are searched separately, with the values of their last run. So only an argument can add a use there.
    """

    def __init__(
        self, targets: Collection[FunctionType | type], scopes: Mapping[int, tuple[CodeType, Mapping[str, object]]]
    ) -> None:
        self._targets = {id(target): target for target in targets}
        self._helpers = [target for target in targets if isinstance(target, FunctionType)]
        self.has_met_a_cache = False
        """Whether running the code again might skip a call that it made the first time."""
        self.may_have_missed_a_call = False
        """Whether a user's code computes a name, hands a helper on, or has objects, whose methods need no name."""
        self._scopes = scopes
        self._seen: dict[int, set[int]] = {}
        """For each function that has been searched, the arguments that it was given."""
        self._classes: dict[int, type] = {}
        for helper in self._helpers:
            self._note_classes(list(helper.__globals__.values()))

    def uses(self, stretch: Stretch, given: Sequence[object] = ()) -> Iterator[Use]:
        """Yield the uses by ``stretch``. ``given`` are the functions and enums among its arguments."""
        found = [used for used in mentions(stretch.code) if stretch.offsets is None or used.offset in stretch.offsets]
        meanings = {mention: self._meanings(mention, stretch) for mention in found}
        # A name whose value is unknown may stand for anything that this code has passed around.
        loose = [*given, *self._loose(found, stretch)]
        for mention in found:
            results = [item for value in meanings[mention] if mention.is_called for item in self._results(value)]
            loose += results
            if mention.is_result_called:
                meanings[mention] += results
        loose = list({_identity(value): value for value in loose}.values())
        if self._helpers and not stretch.code.co_filename.startswith(BUNDLED):
            called = (value for mention in found if mention.is_called for value in meanings[mention])
            self.may_have_missed_a_call |= any(isinstance(value, type) for value in called)
            self.may_have_missed_a_call |= any(value is helper for value in loose for helper in self._helpers)
        escapes = [(mention, self._escaping(mention, stretch, meanings[mention])) for mention in found]
        for mention in found:
            if _may_be_an_alias(mention, stretch):
                meanings[mention] += [value for value in loose if _may_hold(mention, stretch, value, given)]
        for mention in found:
            at = Location(stretch.code.co_filename, mention.line)
            for value in meanings[mention]:
                uses: Iterator[Use] = iter(())
                if isinstance(value, type) and id(value) in self._targets:
                    uses = iter([Use(value, at)] if _is_listed(mention, stretch) else ())
                elif _is_run(mention, value, stretch):
                    passed = [item for other in found if other.callee is mention for item in meanings[other]]
                    if isinstance(value, Stretch):  # a nested function also sees the names around it
                        passed += [item for item in loose if not isinstance(item, enum.EnumType) or item in given]
                    uses = self._uses_by_calling(value, passed, at)
                yield from (use for use in uses if not is_diagnostic(at, ast.Assert))
        for mention, values in escapes:
            at = Location(stretch.code.co_filename, mention.line)
            for value in values if values and not is_diagnostic(at, ast.Assert) else ():
                uses = self._uses_by_calling(value, given if isinstance(value, Stretch) else (), at)
                yield from (Use(use.target, at, is_escape=True) for use in uses)

    def _escaping(self, mention: Mention, stretch: Stretch, meanings: Sequence[object]) -> list[object]:
        """Return the functions and enums that ``mention`` hands to code which is not read."""
        if stretch.code.co_filename.startswith(BUNDLED):  # the project's tests compare these with their edits
            return []
        value = _value(mention, stretch)
        if mention.is_called and mention.last_name not in _SEQUENCING:
            plain = [result for callee in meanings for result in self._results(callee)]
            hidden = [method for kind in meanings if isinstance(kind, type) for method in _special_methods(kind)]
        else:
            plain = list(meanings) if value is not UNSET or not mention.attributes else []
            hidden = [function for function in _held(value) if function not in plain]
        is_followed = mention.receiver is not None and any(
            isinstance(callee, FunctionType | Stretch) for callee in self._meanings(mention.receiver, stretch)
        )
        found = [item for item in hidden if not _is_kept(item, mention, stretch, is_followed=False)]
        found += [item for item in plain if not _is_kept(item, mention, stretch, is_followed=is_followed)]
        if mention.attributes and (value is UNSET or isinstance(value, property) or (mention.is_called and meanings)):
            owner = stretch.values.get(str(mention.name))
            if not is_library(type(owner).__module__):  # a method can call whatever its object holds
                found += _held(owner)
        return found

    def _loose(self, found: Sequence[Mention], stretch: Stretch) -> list[object]:
        return [value for mention in found if _is_loose(mention, stretch) for value in self._meanings(mention, stretch)]

    def _results(self, callee: object) -> list[object]:
        """Return the functions that a call of ``callee`` may return."""
        if not isinstance(callee, FunctionType):
            return []
        return self._loose([found for found in mentions(code_of(callee)) if found.is_returned], stretch_of(callee))

    def _uses_by_calling(self, callee: object, given: Sequence[object], at: Location) -> Iterator[Use]:
        if id(callee) in self._targets:
            yield Use(self._targets[id(callee)], at)
            return
        if isinstance(callee, property | functools.cached_property | type):
            hooks = [static_attribute(callee, name) for name in ("__init__", "__post_init__")]
            for function in _callables(hooks if isinstance(callee, type) else wrapped_by(callee)):
                yield from self._uses_by_calling(function, given, at)
            return
        is_new = _identity(callee) not in self._seen
        known = self._seen.setdefault(_identity(callee), set())
        given = [value for value in given if _identity(value) not in known]
        known.update(map(_identity, given))
        if not is_new and not given:
            return
        if isinstance(callee, FunctionType):
            given = [*given, *_callables([callee.__defaults__, callee.__kwdefaults__])]
            self._note_classes(list(callee.__globals__.values()) if is_new else ())
            callee = stretch_of(callee)
        else:
            assert isinstance(callee, Stretch)
            yield from (Use(helper, at) for helper in self._helpers if code_of(helper) is callee.code)
        if id(callee.code) not in self._scopes:
            yield from self.uses(callee, given)
        elif given:
            code, values = self._scopes[id(callee.code)]
            yield from self.uses(Stretch(code, {**values, **dict.fromkeys(_parameters(code), UNSET)}), given)

    def _meanings(self, mention: Mention, stretch: Stretch) -> list[object]:
        """Return the functions and classes that ``mention`` may stand for, or contain."""
        if isinstance(mention.name, CodeType):
            return [_inside(mention.name, stretch.values)]
        if mention.last_name in COMPUTED_NAMES and not stretch.code.co_filename.startswith(BUNDLED):
            self.may_have_missed_a_call = True
        value = _value(mention, stretch)
        if value is not UNSET:
            self.has_met_a_cache |= isinstance(value, CACHE) or mention.is_filled_global
            self._note_classes([value, *value] if type(value) is list or type(value) is tuple else [value])
            return list(_callables(value))
        if mention.attributes:
            name = mention.attributes[-1]
            methods = [vars(kind)[name] for kind in self._classes.values() if name in vars(kind)]
            return [*_callables(methods), *(target for target in self._targets.values() if target.__name__ == name)]
        nested = [code for code in stretch.code.co_consts if isinstance(code, CodeType)]
        own = [_inside(code, stretch.values) for code in nested if code.co_name == mention.name]
        return [*own] or [target for target in self._targets.values() if _is_local_name_of(mention, stretch, target)]

    def _note_classes(self, values: Sequence[object]) -> None:
        for value in values:
            for kind in (value if isinstance(value, type) else type(value)).__mro__:
                if not is_library(kind.__module__):
                    self._classes[id(kind)] = kind


def _parameters(code: CodeType) -> tuple[str, ...]:
    return code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]


def _identity(value: object) -> int:
    return id(value.code if isinstance(value, Stretch) else value)


def _is_local_name_of(mention: Mention, stretch: Stretch, target: FunctionType | type) -> bool:
    return mention.name == target.__name__ and mention.name in stretch.code.co_freevars


def _value(mention: Mention, stretch: Stretch) -> object:
    """Return the value of ``name.attribute...``. A container stands for its methods, and a property for its result."""
    value = stretch.values.get(mention.name, UNSET) if isinstance(mention.name, str) else UNSET
    for name in mention.attributes:
        is_container = type(value) in (list, tuple, dict, set)
        if value is UNSET or is_container or isinstance(value, property | functools.cached_property):
            break
        if name != "__members__":
            found = static_attribute(value, name)
            value = UNSET if found is None or inspect.ismemberdescriptor(found) else found
    return value


def _callables(value: object) -> Iterator[object]:
    """Yield the spec's own functions, properties and classes in ``value``. Bodies are left out."""
    todo = [value]
    seen: set[int] = set()
    while todo:
        item = todo.pop()
        if id(item) in seen:
            continue
        seen.add(id(item))
        if isinstance(item, FunctionType):
            if is_library(item.__globals__.get("__name__")):
                todo.append(getattr(item, "__wrapped__", None))
            elif not hasattr(item, "__gangproof_declared__"):
                yield item
        elif isinstance(item, property | functools.cached_property):
            yield item
        elif isinstance(item, type):
            if not is_library(item.__module__):
                yield item
        elif isinstance(item, list | tuple | set | frozenset | dict):
            todo += item.values() if isinstance(item, dict) else item
        else:
            todo += wrapped_by(item) or [vars(type(item)).get("__call__")]


def _special_methods(kind: type) -> list[object]:
    """Return the methods that Python calls without their names, once the object exists."""
    owners = [owner for owner in kind.__mro__ if not is_library(owner.__module__)]
    named = [item for owner in owners for item in vars(owner).items() if isinstance(item[1], FunctionType)]
    return list(_callables([method for name, method in named if name[:2] == "__" and not name.endswith("init__")]))


def _held(value: object) -> list[object]:
    """Return the functions that ``value`` holds in its items, attributes and special methods, at any depth."""
    reached = {id(value): value}
    todo = [value]
    while todo:
        item = todo.pop()
        kind = type(item)
        if isinstance(item, type):
            inner = _special_methods(item)
        elif kind is SimpleNamespace or isinstance(item, _CONTAINERS) or not is_library(kind.__module__):
            inner = [kind, *gc.get_referents(item)]
        else:
            inner = list(wrapped_by(item))
        new = {id(part): part for part in inner if id(part) not in reached}
        reached |= new
        todo += new.values()
    return list(_callables([item for item in reached.values() if isinstance(item, FunctionType)]))


def _is_kept(item: object, mention: Mention, stretch: Stretch, *, is_followed: bool) -> bool:
    """Return whether ``item``, which ``mention`` gives, only goes where the search finds its later uses."""
    if not mention.route or _is_taken(mention, stretch):
        return True
    *calls, end = mention.route
    if mention.is_called:
        calls = calls[1:]
    is_enum = isinstance(item, enum.EnumType)
    if calls and mention.receiver is not None:
        name = mention.receiver.last_name
        callee = _value(mention.receiver, stretch)
        if is_followed or name in _INSPECTING or (is_enum and name == "getattr"):
            return True
        is_own_class = isinstance(callee, type) and not is_library(callee.__module__)
        if not is_own_class and name not in _KEEPING + _SEQUENCING:
            return False
        calls = calls[1:]
    if is_enum:
        is_union = end.opname == "BINARY_OP" and end.argval == _UNION
        if is_union or end.opname.startswith(("STORE_", "BINARY_SUBSCR", "CONTAINS_OP", "COMPARE_OP")):
            return True
    if calls:
        return False
    if end.opname in ("STORE_NAME", "STORE_GLOBAL"):
        return _still_holds(end.argval, item, stretch)
    return end.opname.startswith(("STORE_", "TEST_", "EXIT", "POP_TOP", "IS_OP", "GET_ITER"))


def _still_holds(name: str, item: object, stretch: Stretch) -> bool:
    """Global names are read by their present values, so one that has lost ``item`` hides its uses."""
    if stretch.code.co_name != "<module>" or isinstance(item, type):
        return True
    if any(isinstance(code, CodeType) and code.co_name == name for code in stretch.code.co_consts):
        return True  # a default, or a base class
    held = [code_of(function) for function in _held(stretch.values.get(name)) if isinstance(function, FunctionType)]
    code = code_of(item) if isinstance(item, FunctionType) else getattr(item, "code", None)
    # A lambda's statement has been compiled again, so its code is another object.
    return code is not None and any((code.co_name, code.co_names) == (other.co_name, other.co_names) for other in held)


def _is_taken(mention: Mention, stretch: Stretch) -> bool:
    """Return whether it is given to the language, which calls it only inside bodies."""
    if mention.receiver is None:
        return False
    callee = _value(mention.receiver, stretch)
    if isinstance(callee, FunctionType | MethodType | type):
        return f"{callee.__module__}.".startswith(("model.", "gangproof."))
    return bool(mention.receiver.attributes) and mention.receiver.last_name in _DECLARING


def _is_loose(mention: Mention, stretch: Stretch) -> bool:
    return not (mention.is_called or _is_taken(mention, stretch))


def _goes_to_python(mention: Mention, stretch: Stretch) -> bool:
    """Return whether it is an argument of one of Python's functions, which does more than store or inspect it."""
    if mention.callee is None or not _is_loose(mention, stretch) or mention.callee.last_name in _INSPECTING:
        return False
    if mention.callee.last_name in _KEEPING:
        return mention.callee.is_result_called
    callee = _value(mention.callee, stretch)
    if callee is UNSET:
        return _is_builtin(mention.callee, stretch)
    return is_library(getattr(callee, "__module__", None) or "builtins")


def _is_builtin(mention: Mention, stretch: Stretch) -> bool:
    return mention.name not in stretch.values and hasattr(builtins, str(mention.name))


def _may_be_an_alias(mention: Mention, stretch: Stretch) -> bool:
    """Of a loop's variable, only the last value is known."""
    if not isinstance(mention.name, str):
        return False
    if mention.attributes:
        return mention.is_called and mention.is_reassigned
    if any(isinstance(code, CodeType) and code.co_name == mention.name for code in stretch.code.co_consts):
        return False
    if mention.name not in stretch.values:
        return mention.name in stretch.code.co_varnames or mention.name[:1] in ("", ".")
    value = stretch.values[mention.name]
    return value is UNSET or (mention.is_reassigned and (mention.is_called or callable(value)))


def _may_hold(alias: Mention, stretch: Stretch, value: object, given: Sequence[object]) -> bool:
    """A parameter holds only an argument. Another name holds an enum only if it has held a class: many are iterated."""
    if alias.name in _parameters(stretch.code) and not any(
        _identity(value) == _identity(argument) for argument in given
    ):
        return False
    if not isinstance(value, enum.EnumType) or isinstance(_value(alias, stretch), type):
        return True
    parameters = _parameters(stretch.code) + stretch.code.co_freevars
    return value in given and alias.name in parameters and alias.name != ".0"  # the iterator of a comprehension


def _is_run(mention: Mention, value: object, stretch: Stretch) -> bool:
    if mention.last_name in ("append", "add", "extend", "update", "items", "keys", "values") and mention.attributes:
        return getattr(value, "__name__", None) == mention.last_name  # otherwise the method of a container
    if mention.is_called or isinstance(value, property | functools.cached_property):
        return True
    callee = None if mention.callee is None else mention.callee.last_name
    if callee in ("min", "max", "sorted", "sort"):  # these call only their key
        return any(isinstance(keywords, tuple) and "key" in keywords for keywords in stretch.code.co_consts)
    if mention.callee is not None and _is_builtin(mention.callee, stretch):
        return callee in ("map", "filter", "iter")
    function = None if mention.callee is None else _value(mention.callee, stretch)
    return str(getattr(function, "__module__", "")).lstrip("_") in _CALLING and _goes_to_python(mention, stretch)


def _is_listed(mention: Mention, stretch: Stretch) -> bool:
    if isinstance(_value(mention, stretch), list | tuple | dict | set):
        return False  # a collection of enums
    if mention.is_iterated or "__members__" in mention.attributes:
        return True
    is_lookup = mention.callee is not None and mention.callee.last_name in ("getattr", "setattr", "repr", "str")
    return not is_lookup and _goes_to_python(mention, stretch)
