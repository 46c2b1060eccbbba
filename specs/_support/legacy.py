"""The bundled specs as version 0.1 built them, which its checkpoints, certificates, sweeps and traces refer to.

That version left out the actions and properties that are now excused from the vacuity check, so a change to such an
excuse changes the old machine too. The tests compare its digests with stored ones.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
from collections.abc import Callable, Iterator, Sequence
from contextvars import ContextVar
from typing import Any, Final, ParamSpec

from gangproof.errors import UserError
from model.language import Machine, SpecError
from model.language.relinking import Relinker

P = ParamSpec("P")

LEGACY: Final = "legacy"
"""The parameter that selects that version."""

_IS_FORCED: Final = ContextVar("legacy", default=False)


@contextlib.contextmanager
def legacy_specs() -> Iterator[None]:
    """Build every bundled spec with ``legacy=true``, including those that a user's spec derives from."""
    token = _IS_FORCED.set(True)
    try:
        yield
    finally:
        _IS_FORCED.reset(token)


def rebuild(build: Callable[[], Machine], as_legacy: bool) -> Machine | None:
    """Call ``build`` for `Machine.rebuild`."""
    try:
        with legacy_specs() if as_legacy else contextlib.nullcontext():
            return build()
    except (SpecError, UserError, ValueError):
        return None  # the spec needs something that version 0.1 lacked


def versioned(spec: Callable[P, Machine]) -> Callable[P, Machine]:
    """Let the machines of ``spec`` find their version 0.1, unless the caller chooses a version."""

    @functools.wraps(spec)
    def build(*arguments: P.args, **keywords: P.kwargs) -> Machine:
        m = spec(*arguments, **keywords)
        m.origin = m.origin or functools.partial(spec, *arguments, **keywords)
        if LEGACY not in keywords:
            m.rebuild = functools.partial(rebuild, functools.partial(spec, *arguments, **keywords))
        return m

    return build


def has_legacy(function: Callable[..., Machine]) -> bool:
    """Return whether ``function`` is a bundled spec that has changed since version 0.1."""
    return str(function.__module__).startswith("specs.") and LEGACY in inspect.signature(function).parameters


def is_legacy(parameter: bool) -> bool:
    """Return whether to build the spec of version 0.1."""
    return parameter or _IS_FORCED.get()


def pruned_if_legacy(m: Machine, parameter: bool) -> Machine:
    """Return ``m``. For version 0.1, remove its excused actions and properties first."""
    if is_legacy(parameter):
        declared = frozenset(each.name for each in m.actions)
        m.actions = [each for each in m.actions if each.must_fire]
        relinker = Relinker(m, {}, declared)
        m.actions = [relinker.action(each.name) for each in m.actions]
        m.properties = [relinker.property(each) for each in m.properties if each.must_apply]
    return m


def kept(m: Machine, actions: Sequence[Callable[..., Any]], parameter: bool) -> list[Callable[..., Any]]:
    """Return those of ``actions`` that `pruned_if_legacy` keeps."""
    pruned = {each.name for each in m.actions if is_legacy(parameter) and not each.must_fire}
    return [each for each in actions if each.__name__ not in pruned]
