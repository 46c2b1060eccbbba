"""Undoes for a while what our first call of a spec's function has stored, such as a cache of the first quota.

This serves where `reloading` cannot: in a notebook, and in a script that is calling us.
"""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Callable, Iterator
from typing import Final
from weakref import WeakSet

from model.language import Machine
from model.language.python.bindings import Binding, restored
from model.language.python.marks import BUNDLED
from model.language.terms.environments import Environment

_called: Final[WeakSet[Callable[..., Machine]]] = WeakSet()
_changed: Final[dict[object, Binding]] = {}
"""Each place with its earliest value. It outlives the function, since an edited cell may use the same cache."""


@contextlib.contextmanager
def watching_first_call(function: Callable[..., Machine]) -> Iterator[None]:
    """Note the places that ``function`` changes inside the block, if it is a user's and we have not called it yet."""
    written = inspect.unwrap(function)
    if not inspect.isfunction(written) or written.__code__.co_filename.startswith(BUNDLED) or written in _called:
        yield
        return
    _called.add(written)
    environment = Environment(written)
    try:
        yield
    finally:
        for binding in environment.rebound():
            _changed.setdefault(binding.place, binding)


def before_first_call(function: Callable[..., Machine]) -> contextlib.AbstractContextManager[None]:
    """Inside the block, the places that ``function`` can reach have the values that they had before we called it."""
    written = inspect.unwrap(function)
    if inspect.isfunction(written):
        _called.add(written)  # if it was just reloaded, nothing will call it again
    places = Environment(written).places() if _changed else []
    return restored([_changed[place] for place in places if place in _changed])
