"""Records which call in a spec's source built each expression, guard and write.

The checks for slips use this to find expressions that are lost, and listings use it to keep the names of helpers.
"""

from __future__ import annotations

import ast
import contextlib
import inspect
import itertools
import os
import sys
from collections.abc import Iterator
from contextvars import ContextVar
from types import CodeType, FrameType
from typing import TYPE_CHECKING

from model.language.python import bytecode
from model.language.python.errors import INSIDE, LANGUAGE, line_of, user_frame
from model.language.python.redirection import is_translated_code
from model.language.python.source import remember, source_of

if TYPE_CHECKING:
    from model.language.terms.expressions import Expr, Symbol
    from model.language.terms.tracing import Stage

_CONSTRUCTS = tuple(
    LANGUAGE + name.replace("/", os.sep)
    for name in ("data/", "terms/indexing.py", "vocabulary/order.py", "vocabulary/ranking.py", "vocabulary/shares.py")
)
_numbers = itertools.count()


class Call:
    """One run of a function of the spec, started by the instruction at ``offset`` of ``caller``."""

    __slots__ = ("arguments", "caller", "code", "first_use", "globals", "offset", "rest", "results")

    def __init__(self, frame: FrameType, caller: Call | None, offset: int) -> None:
        self.code = code = frame.f_code
        self.caller, self.offset = caller, offset
        self.first_use = frame.f_lasti
        self.globals = frame.f_globals
        remember(code)
        values = frame.f_locals if self.is_helper else {}
        names = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
        self.arguments: dict[str, object] = {name: values[name] for name in names if name in values}
        rest = values.get(code.co_varnames[len(names)]) if code.co_flags & inspect.CO_VARARGS else ()
        self.rest: tuple[object, ...] = rest if isinstance(rest, tuple) else ()
        """The arguments for a parameter such as ``*statuses``."""
        self.results: list[Expr] | None = None
        """What it has returned, if it is translated. Its other expressions may then reach its callers too."""

    def may_have_returned(self, expr: Expr) -> bool:
        """Whether ``expr``, which was built during this call, may be its result or a copy of that."""
        return self.results is None or any(_shape(result) == _shape(expr) for result in self.results)

    @property
    def is_translated(self) -> bool:
        """Whether the function is read as plain Python. A body may have calls of both kinds."""
        return is_translated_code(self.code)

    @property
    def is_helper(self) -> bool:
        """Whether it is a named function below the body, rather than the body, a generator or a lambda."""
        return self.caller is not None and not self.code.co_name.startswith("<")

    @property
    def has_its_arguments(self) -> bool:
        """Whether ``arguments`` are those of the call. They are taken at the first use of the language."""
        earlier = (each for each in bytecode.instructions(self.code) if each.offset < self.first_use)
        return not any(each.opname == "STORE_LOCAL" and each.argval in self.arguments for each in earlier)

    def stack(self) -> Iterator[Call]:
        """Yield this call and its callers."""
        call: Call | None = self
        while call is not None:
            yield call
            call = call.caller


def _shape(expr: Expr) -> tuple[object, ...]:
    return expr.origin, type(expr), getattr(expr, "op", None), getattr(expr, "kind", None)


class Site:
    """One use of the language, such as an operator or a ``require``, by the instruction at ``offset`` of ``call``."""

    __slots__ = (
        "at", "built", "call", "conditions", "has_effect", "is_construct", "is_read_later", "loops", "names", "number",
        "offset", "receiver",
    )  # fmt: skip

    def __init__(self, call: Call, frame: FrameType, entry: FrameType) -> None:
        self.call, self.offset = call, frame.f_lasti
        self.at = line_of(frame)
        self.number = next(_numbers)
        """Increases in the order of execution."""
        self.built: list[object] = []
        self.has_effect = False
        """Whether it records a guard, a choice or a write."""
        self.is_read_later = False
        """Whether it is a write whose value the translation has copied into later statements."""
        self.loops: tuple[Symbol, ...] = ()
        self.conditions: tuple[Expr, ...] = ()
        """With ``loops``, the ``when`` blocks and ``for`` statements around its effect."""
        self.is_construct = entry.f_code.co_filename.startswith(_CONSTRUCTS)
        """Whether it uses a set, channel, timer, record or element, whose expressions are an encoding."""
        owner = getattr(entry.f_locals.get("self"), "__dict__", {}) if self.is_construct else {}
        self.receiver: object = owner.get("name", owner.get("_name", ""))
        """The declared name of that construct, if it has one."""
        self.names: dict[str, object] = dict(frame.f_locals) if self.is_construct else {}
        """For a construct, the values of the Python names in its source."""

    def mark_as_construct(self) -> None:
        """Record that the running site uses a computed index."""
        self.is_construct = True
        self.names = dict(user_frame(sys._getframe(1)).f_locals)

    def stack(self) -> Iterator[tuple[CodeType, int]]:
        """Yield the running instructions, innermost first."""
        offset = self.offset
        for call in self.call.stack():
            yield call.code, offset
            offset = call.offset


class Origins:
    """The sites of one body, which runs below the frame ``top``."""

    def __init__(self, top: FrameType) -> None:
        self._top: FrameType | None = top
        self._calls: dict[FrameType, Call] = {}
        self._sites: dict[object, Site] = {}

    @property
    def sites(self) -> list[Site]:
        """The sites in the order of execution."""
        return list(self._sites.values())

    @property
    def count(self) -> int:
        """The number of sites so far."""
        return len(self._sites)

    def forget_since(self, count: int) -> None:
        """Keep only the first ``count`` sites, because the code after them will run again."""
        self._sites = dict(itertools.islice(self._sites.items(), count))

    def site(self) -> Site | None:
        """Return the running site, or None if the language itself declares the body."""
        entry = sys._getframe(1)
        frame = entry.f_back
        while frame is not None and frame is not self._top and frame.f_code.co_filename.startswith(INSIDE):
            entry, frame = frame, frame.f_back
        if frame is None or frame is self._top:
            return None
        found = self._sites.get(entry)
        if found is None:
            found = self._sites[entry] = Site(self._call(frame), frame, entry)
        return found

    def end_site(self) -> None:
        """Let what the running instruction builds from now on belong to a site of its own."""
        ended = self.site()
        self._sites = {site if site is ended else entry: site for entry, site in self._sites.items()}

    def release_frames(self) -> None:
        """End the body. Its frames refer to this object, so they would otherwise wait for the garbage collector."""
        self._top = None
        self._calls.clear()
        self._sites.clear()

    def _call(self, frame: FrameType) -> Call:
        found = self._calls.get(frame)
        if found is None:
            above = frame.f_back
            while above is not None and above is not self._top and above.f_code.co_filename.startswith(LANGUAGE):
                above = above.f_back
            if above is None or above is self._top:
                found = Call(frame, None, 0)
            else:
                found = Call(frame, self._call(above), above.f_lasti)
            self._calls[frame] = found
        return found


ORIGINS: ContextVar[Origins | None] = ContextVar("the origins in the open body", default=None)
STAGE: ContextVar[Stage | None] = ContextVar("the stage whose state new expressions read", default=None)


@contextlib.contextmanager
def reading_in(stage: Stage | None) -> Iterator[None]:
    """Build expressions for a value that was written in ``stage``, such as an element. None changes nothing."""
    token = STAGE.set(stage or STAGE.get())
    try:
        yield
    finally:
        STAGE.reset(token)


def current_site() -> Site | None:
    """Return the running site of the body that is being read, if there is one."""
    origins = ORIGINS.get()
    return None if origins is None else origins.site()


def source_node(site: Site | None) -> ast.AST | None:
    """Return the expression that ``site`` evaluates, or the assignment whose target it sets."""
    source = None if site is None else source_of(site.call.code)
    node = None if site is None or source is None else source.expression(site.call.code, site.offset)
    if source is None or node is None or not isinstance(getattr(node, "ctx", None), ast.Store):
        return node
    return next(around for around in source.ancestors(node) if not isinstance(around, ast.Tuple))


def note_built(value: object) -> Site | None:
    """Record that the running site has built ``value``, and return the site."""
    origins = ORIGINS.get()
    site = None if origins is None else origins.site()
    if site is not None:
        site.built.append(value)
    return site
