"""Rejects using an expression as a Python truth value, hash key, number or container.

The operators are hidden from type checkers, so that they report such uses too.
"""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, NoReturn

from gangproof.runtime.owners import owner_of
from model.language.python.errors import SpecError, precedence_hint, spec_line, where
from model.language.terms import lookups
from model.language.terms.attributes import Symbolic

_NO_TRUTH = (
    "has no truth value here. Python's if, and, or, not, in, min and max work on the state only in an action, a "
    "property, or a function of your own that they call. Move this code there, or use & | ~, ite(), min_() or max_()"
)


class NoPythonValue(Symbolic):
    """Base of objects whose value depends on the state."""

    __slots__ = ()

    _compares_with_symbols = False
    """Whether ``a == self`` is left to this object's own ``==``."""
    _compares_with_integers = False
    """The same for ``<``, ``<=``, ``>`` and ``>=``."""

    def __bool__(self) -> bool:
        raise SpecError(f"{self!r} {_NO_TRUTH}{precedence_hint(where())}", where())

    def __hash__(self) -> int:
        # x in {A, B} and {A: 1}[x] would look up the object instead of its value.
        from model.language.terms.tracing import OPEN

        caller = sys._getframe(1)
        if OPEN.recording is not None or lookups.is_hopeless(caller, NoPythonValue):
            message = (
                f"{self!r} cannot be looked up in a set or a dict here. Move the lookup into an action or a property, "
                "or use among(), ite() or m.constant"
            )
            raise SpecError(message, where() if owner_of(caller).is_shipped else spec_line(caller))
        return object.__hash__(self)

    if not TYPE_CHECKING:

        def _no_operator(self, *_: object) -> NoReturn:
            operators = (
                "this operator does not work on the state here. Integers have + - * and, by a positive constant, // "
                "and %. Booleans have & | ~"
            )
            raise SpecError(f"{operators}. For a ratio, use share(a, b)", where())

        __truediv__ = __rtruediv__ = __rfloordiv__ = __rmod__ = __pow__ = __rpow__ = _no_operator
        __xor__ = __rxor__ = __lshift__ = __rshift__ = __divmod__ = __abs__ = __pos__ = _no_operator

        def _no_number(self) -> NoReturn:
            raise SpecError(
                f"{self!r} depends on the state, so it is not a Python number, and this code cannot use it as one",
                where(),
            )

        __int__ = __index__ = __float__ = __len__ = _no_number

        def _no_container(self, *_: object) -> NoReturn:
            raise SpecError(f"{self!r} is one value, so it has no elements and takes no index", where())

        __iter__ = __getitem__ = __setitem__ = __contains__ = _no_container

        def _no_next(self, *_: object) -> NoReturn:
            raise SpecError(
                f"{self!r} has no .next, which only a variable without an index has. In an action, write x[a] = ... "
                "or waiting.assign(...). In a step property, write after(...)",
                where(),
            )

        next = property(None, _no_next)
