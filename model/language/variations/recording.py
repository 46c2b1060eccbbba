"""Records how a user has worded each edit of a bundled spec. A stored file's `Stamp` is made of that."""

import functools
from collections.abc import Callable
from contextvars import ContextVar
from types import FunctionType
from typing import Any, Final

from gangproof.runtime.errors import check_call
from model.language.machine.machine import Machine
from model.language.python.redirection import original
from model.language.storage.lineage import WordedEdit, snapshot
from model.language.variations.wording import wording_of

# Stamps in stored files depend on this list. The changes of any other method count by their effect.
_EDITS: Final = (
    *("drop_guard", "replace_guard", "add_guard", "drop_write", "extend", "apply", "change_variable", "remove"),
    *("action", "always", "auxiliary", "step", "sometimes", "possible", "eventually", "leads_to"),
    *("terminal", "initially", "rename", "picture"),
    *("replace_write", "replace_helper", "add_members", "weaken", "add_fairness", "replace_fairness"),
    *("excuse", "expect", "break_symmetry", "variable", "scalar"),
)
_EDITING: Final[ContextVar[Machine | None]] = ContextVar("the variation whose edit is being recorded", default=None)
_NO_PART: Final = "<wording>"


def records_edits[C: type](cls: C) -> C:
    """Make the edits of a variation record themselves."""
    for name in _EDITS:
        setattr(cls, name, _recording(name, getattr(cls, name)))
    return cls


def _recording(name: str, method: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(method)
    def edit(self: Machine, /, *arguments: Any, **keywords: Any) -> Any:
        check_call(method, (self, *arguments), keywords)
        arguments, keywords = tuple(map(original, arguments)), {key: original(value) for key, value in keywords.items()}
        if self.bundled is None or _EDITING.get() is self:
            return method(self, *arguments, **keywords)

        def recorded(run: Callable[[], Any], body: object = None) -> Any:
            before = snapshot(self)
            # The wording needs the caller's names. Its cell belongs to the edited part, which may be replaced later.
            with self._audit.noting(_NO_PART):
                self._note_scope()
            self._audit.forget(_NO_PART)
            wording = wording_of(self, (name, arguments, keywords, body))
            token = _EDITING.set(self)
            try:
                result = run()
            finally:
                _EDITING.reset(token)
            if body is None and isinstance(result, FunctionType) and not any(result is value for value in given):
                # It has made a decorator.
                return lambda function: recorded(lambda: result(original(function)), original(function))
            if wording is not None:
                self._edits += (WordedEdit(wording, before, snapshot(self)),)
            return result

        given = (*arguments, *keywords.values())
        return recorded(lambda: method(self, *arguments, **keywords))

    return edit
