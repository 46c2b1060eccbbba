"""A snapshot of the mutable Python objects that a loop or an action uses, to see afterwards what it has changed."""

import operator
import random
from collections import Counter, defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import CellType, CodeType, FunctionType
from typing import NamedTuple

from gangproof.runtime.owners import Owner, owner_of
from model.language.python import bytecode
from model.language.python.redirection import original

Namespace = Mapping[str, object]


class Usage(NamedTuple):
    """The names in a piece of code."""

    variables: tuple[str, ...]
    """Those that it reads before it has set them, so their values come from outside."""
    attributes: tuple[str, ...]
    carried: tuple[str, ...]
    """The ``variables`` that it also sets. In a loop, they carry a value to the next round."""
    assigned_globals: tuple[str, ...]


def _usage(instructions: Sequence[bytecode.Instruction]) -> Usage:
    variables: list[str] = []
    attributes: list[str] = []
    assigned: list[str] = []
    for instruction in instructions:
        if instruction.opname in ("LOAD_LOCAL", "LOAD_GLOBAL") and instruction.argval not in assigned:
            variables.append(instruction.argval)
        elif instruction.opname in ("STORE_LOCAL", "STORE_GLOBAL"):
            assigned.append(instruction.argval)
        elif instruction.opname == "LOAD_ATTR":
            attributes.append(instruction.argval)
    return Usage(
        variables=tuple(dict.fromkeys(variables)),
        attributes=tuple(dict.fromkeys(attributes)),
        carried=tuple(name for name in assigned if name in variables),
        assigned_globals=tuple(store.argval for store in instructions if store.opname == "STORE_GLOBAL"),
    )


@bytecode.per_code
def _usage_of_function(code: CodeType) -> Usage:
    return _usage(bytecode.instructions(code))


def usage_of_loop(code: CodeType, start: int) -> Usage:
    """Return the names in the loop whose first instruction has the index ``start``."""
    known = _usages_of_loops(code)
    if start not in known:
        instructions = bytecode.instructions(code)
        known[start] = _usage(instructions[start : instructions[start].target])
    return known[start]


@bytecode.per_code
def _usages_of_loops(code: CodeType) -> dict[int, Usage]:
    """The results of `usage_of_loop` so far."""
    return {}


class Watched(NamedTuple):
    """A container or a captured name, and the values that it had at the snapshot."""

    name: str
    container: object
    before: list[object]

    @property
    def now(self) -> list[object]:
        """The values that it has now."""
        return _values_in(self.container)

    def has_changed(self) -> bool:
        """Return whether it has been used as a variable. A set or a dictionary may grow, because a cache does."""
        now = self.now
        if len(now) < len(self.before):
            return True
        if len(now) > len(self.before) and _counts_by_growing(self.container):
            return True
        if isinstance(self.container, set):
            return False  # growth may reorder it
        return not all(map(operator.is_, self.before, now, strict=False))


def _counts_by_growing(container: object) -> bool:
    if isinstance(container, defaultdict):
        return container.default_factory is int
    return isinstance(container, list | deque | Counter)


def _values_in(container: object) -> list[object]:
    if isinstance(container, CellType):
        try:
            return [container.cell_contents]
        except ValueError:  # the name has no value yet
            return []
    if isinstance(container, dict):
        return list(container.values())
    return list(container) if isinstance(container, Iterable) else []


class Snapshot:
    """The mutable objects that some code names, directly or through its helpers."""

    def __init__(self) -> None:
        self.watched: list[Watched] = []
        self.sources: list[str] = []
        """The names of iterators and random generators. Each use gives another value, but no change can be seen."""
        self._seen: set[tuple[int, int]] = set()

    def add_names(self, names: Iterable[str], attributes: tuple[str, ...], namespaces: Sequence[Namespace]) -> None:
        """Add the value of each name, from the first namespace that has it. Of an object, follow ``attributes``."""
        for name in names:
            for namespace in namespaces:
                if name in namespace:
                    self.add(name, namespace[name], attributes, owner=namespaces[0])
                    break

    def add(self, name: str, value: object, attributes: tuple[str, ...], owner: Namespace) -> None:
        """Add ``value``. If it is a method, ``owner`` has the attributes of its object."""
        value = original(value)
        kind = type(value)
        if isinstance(value, (type, int, str)) or owner_of(kind) is Owner.MODEL:
            return
        if isinstance(value, FunctionType) and not owner_of(value).is_users:
            return
        # Another function may use other attributes of the same object. A helper uses its own, whoever calls it.
        is_helper = isinstance(value, FunctionType) and "self" not in _usage_of_function(value.__code__).variables
        visit = id(value), 0 if is_helper else id(attributes)
        if visit in self._seen:
            return
        self._seen.add(visit)
        if isinstance(value, FunctionType):
            self._add_helper(value, owner)
        elif isinstance(value, CellType):
            self._watch(name, value)
            for captured in _values_in(value):
                self.add(name, captured, attributes, owner)
        elif _is_source(value):
            self.sources.append(name)
        elif isinstance(value, (list, deque, set, dict)):
            self._watch(name, value)
        elif hasattr(value, "__dict__"):
            self._watch(name, vars(value))
            self.add_names(attributes, attributes, [vars(value), vars(kind)])

    def _add_helper(self, helper: FunctionType, owner: Namespace) -> None:
        code = helper.__code__
        usage = _usage_of_function(code)
        captured = dict(zip(code.co_freevars, helper.__closure__ or (), strict=True))
        self.add_names((*usage.variables, *captured), usage.attributes, [captured, helper.__globals__])
        if usage.assigned_globals:
            self.add(usage.assigned_globals[0], helper.__globals__, usage.attributes, owner)
        if "self" in usage.variables:
            self.add_names(usage.attributes, usage.attributes, [owner])

    def _watch(self, name: str, container: object) -> None:
        self.watched.append(Watched(name, container, _values_in(container)))


def _is_source(value: object) -> bool:
    if value is id:
        return True
    source = getattr(value, "__self__", value)  # random.random is a method of a generator
    return isinstance(source, (Iterator, random.Random)) and not hasattr(value, "write")  # a file is an iterator too
