"""What a random expression may use at one place in a random machine, and how to draw a choice there.

An expression must be well typed, and index each variable with symbols that are bound. For example, inside an action
with the parameter ``a: App``, it may read ``held[a]``, but ``free[n]`` only under a quantifier over nodes. A
`TermContext` keeps track of that while ``terms.py`` draws.

Earlier options and False are the simpler choices, so Hypothesis shrinks a failing machine towards those.
"""

import enum
import functools
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from hypothesis import strategies as st
from hypothesis.strategies import DrawFn

from model.language import (
    Machine,
    Operand,
    Sort,
    Table,
)

type Symbols = Mapping[str, Any]
type Term = Callable[[Symbols], Any]
"""Builds an expression from the real symbols, by name."""
type Names = Mapping[str, type[Sort]]
"""Symbols in scope while a term is drawn: name to sort."""

_LOOP_NAMES = ("u", "v", "w", "u2", "v2", "w2", "u3", "v3", "w3")


@dataclass(frozen=True, eq=False)
class Declared:
    """A declared variable with its sorts and domain."""

    handle: Any
    name: str
    sorts: tuple[type[Sort], ...]
    domain: Any

    def read(self, symbols: Symbols, names: Sequence[str]) -> Any:
        """The cell indexed by the symbols with these names."""
        return self.handle.now if not names else self.handle[index_of(symbols, names)]

    def write(self, symbols: Symbols, names: Sequence[str], value: Operand) -> None:
        """``x[...] = value``, or ``x.next = value``."""
        if names:
            self.handle[index_of(symbols, names)] = value
        else:
            self.handle.next = value

    def add(self, symbols: Symbols, names: Sequence[str], value: Operand, minus: bool = False) -> None:
        """``x[...] += value``, or ``-=``."""
        if names and minus:
            self.handle[index_of(symbols, names)] -= value
        elif names:
            self.handle[index_of(symbols, names)] += value
        elif minus:
            self.handle.next -= value
        else:
            self.handle.next += value


def index_of(symbols: Symbols, names: Sequence[str]) -> Any:
    """The subscript that the symbols with these names form."""
    return symbols[names[0]] if len(names) == 1 else tuple(symbols[name] for name in names)


_PERCENT = st.integers(0, 99)


@functools.cache
def _below(count: int) -> st.SearchStrategy[int]:
    return st.integers(0, count - 1)


@dataclass(frozen=True, eq=False)
class TermContext:
    """The declarations and symbols that a term may use."""

    draw: DrawFn
    machine: Machine
    variables: tuple[Declared, ...]
    tables: tuple[Table[Any], ...]
    names: Names = field(default_factory=dict)
    numbers: tuple[str, ...] = ()
    actions: tuple[Callable[..., Any], ...] = ()
    in_step: bool = False
    one_way: bool = False
    """Whether actions only move cells onwards, so that the machine comes to an end."""
    wide: bool = False
    """Whether to draw the further constructs of `wide_machines`."""
    guards: list[tuple[Names, Term]] = field(default_factory=list)
    """The conditions that later terms may share, with the symbols that they need."""
    renamed: Mapping[str, str] = field(default_factory=dict)

    def called(self, name: str) -> str:
        """The name under which a declaration appears in the machine."""
        return self.renamed.get(name, name)

    @property
    def sorts(self) -> list[type[Sort]]:
        """The machine's sorts, in order of declaration."""
        return list(self.machine.sorts)

    def pick[T](self, options: Sequence[T]) -> T:
        """One of ``options``; earlier ones are simpler."""
        return options[self.draw(_below(len(options)))]

    def chance(self, percent: int) -> bool:
        """True for about ``percent`` in a hundred; False is simpler."""
        return self.draw(_PERCENT) >= 100 - percent

    def span[T](self, make: Callable[[], T]) -> T:
        """Draw with ``make`` as one span, which Hypothesis can delete as a whole."""
        # Wide machines replay their draws, which a nested strategy would hide.
        return make() if self.wide else self.draw(st.builds(make))

    def fresh(self) -> str:
        """A name for a bound variable."""
        return next(name for name in _LOOP_NAMES if name not in self.names)

    def inside(self, name: str, sort: type[Sort]) -> TermContext:
        """The context under a binder."""
        return replace(self, names={**self.names, name: sort})

    def named(self, sort: type[Sort]) -> list[str]:
        """Names of symbols of ``sort`` in scope."""
        return [name for name, own_sort in self.names.items() if own_sort is sort]

    def readable(self, kind: type | None) -> list[Declared]:
        """Variables of ``kind`` (range, bool, enum.Enum) whose indices can be filled from the context."""
        return [
            variable
            for variable in self.variables
            if is_kind(variable.domain, kind) and all(self.named(sort) for sort in variable.sorts)
        ]

    def indices(self, sorts: Sequence[type[Sort]]) -> tuple[str, ...]:
        """A name for each of ``sorts``."""
        return tuple(self.pick(self.named(sort)) for sort in sorts)


def is_kind(domain: Any, kind: type | None) -> bool:
    """Whether ``domain`` is a range, bool or an enum, as ``kind`` says; None is any."""
    if kind is range:
        return isinstance(domain, range)
    if kind is bool:
        return domain is bool
    return kind is None or (isinstance(domain, type) and issubclass(domain, enum.Enum))
