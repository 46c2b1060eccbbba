"""Something that an engine must tell the user beside its result: a likely mistake, an assumption, or a remark.

    Diagnostic(MachineCode.LIKELY_MISTAKE, "this value is never used", place=Location("mine.py", 12))

Users read it as the text "mine.py:12: this value is never used". Our own code reads only its fields, so any message
can be reworded without changing an answer. Each engine has its own enum of codes, and their values appear in the JSON.
"""

import enum
from collections.abc import Iterable, Mapping
from typing import Any, Protocol, Self, TypedDict

from gangproof.runtime.cells import shown_file


class Place(Protocol):
    """Where in the user's files the cause is. Its `str` is what the user reads, such as ``mine.py:12``."""

    @property
    def file(self) -> str: ...

    @property
    def line(self) -> int | None: ...


class DiagnosticJson(TypedDict):
    """A warning as values. Branch on `code`, because a later release may reword `message`."""

    code: str
    message: str
    file: str | None
    line: int | None
    is_doubt: bool


class Diagnostic(str):
    """A message with a code and a place. It is a `str`, because the ``warnings`` of a result are text for users.

    Two diagnostics are equal if their texts are.
    """

    code: enum.StrEnum
    message: str
    """The text without the place."""
    place: Place | None
    is_doubt: bool
    """Whether it could make a reassuring answer wrong. Otherwise it is a note, which changes no answer."""
    details: Mapping[str, Any]
    """The figures and names that other code needs, so that it never has to take them from the text."""

    def __new__(
        cls, code: enum.StrEnum, message: str, /, *, place: Place | None = None, is_doubt: bool = True, **details: Any
    ) -> Self:
        diagnostic = super().__new__(cls, message if place is None else f"{place}: {message}")
        diagnostic.code = code
        diagnostic.message = message
        diagnostic.place = place
        diagnostic.is_doubt = is_doubt
        diagnostic.details = details
        return diagnostic

    @classmethod
    def note(cls, code: enum.StrEnum, message: str, /, *, place: Place | None = None, **details: Any) -> Self:
        """Return a diagnostic that changes no answer. The caller must be able to say why it cannot."""
        return cls(code, message, place=place, is_doubt=False, **details)

    def reworded(self, message: str) -> Self:
        """Return the same diagnostic with another message."""
        return type(self)(self.code, message, place=self.place, is_doubt=self.is_doubt, **self.details)

    def as_note(self) -> Self:
        """Return the same diagnostic, for an answer that it cannot make wrong."""
        return self.note(self.code, self.message, place=self.place, **self.details)

    def to_json(self) -> DiagnosticJson:
        return {
            "code": self.code.value,
            "message": self.message,
            "file": None if self.place is None else shown_file(self.place.file),
            "line": None if self.place is None else self.place.line,
            "is_doubt": self.is_doubt,
        }

    def __reduce__(self) -> tuple[Any, ...]:
        # Results cross between processes, and another process may not know what a notebook's cell is called.
        return _with_text, (type(self), str(self)), vars(self)


def _with_text(cls: type[Diagnostic], text: str) -> Diagnostic:
    return str.__new__(cls, text)


def first_doubt(diagnostics: Iterable[Diagnostic]) -> Diagnostic | None:
    """Return the first of the ``diagnostics`` that could make a reassuring answer wrong."""
    return next((diagnostic for diagnostic in diagnostics if diagnostic.is_doubt), None)


def with_code(diagnostics: Iterable[Diagnostic], code: enum.StrEnum) -> list[Diagnostic]:
    """Return those of the ``diagnostics`` that have this ``code``."""
    return [diagnostic for diagnostic in diagnostics if diagnostic.code is code]


def diagnostics_json(diagnostics: Iterable[Diagnostic]) -> list[DiagnosticJson]:
    """Return the value of the key ``diagnostics``, which stands beside the texts of ``warnings``."""
    return [diagnostic.to_json() for diagnostic in diagnostics]
