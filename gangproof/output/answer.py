"""The base class of every command's result, so that a terminal, Python and a notebook give the same answer.

A result only states its blocks and its exit status::

    @dataclass(frozen=True)
    class Counted(Answer):
        gangs: int

        def document(self):
            yield Headline(f"{self.gangs} gangs wait.")

``print(result)``, ``result.markdown()``, its view in a notebook and its truth value all follow from those. The
functions below add the *notices*, the warnings that a command sends to standard error, where there is no such stream.
Two kinds come before the answer: the *alarm*, which says that a placement or a policy breaks a rule, and the *slips*,
likely mistakes in the input that may explain the answer.

A *block* is one piece of a document, such as a headline or a table. The end of this file has the two forms of a result
that do not come from its blocks: `to_json` and `short_repr`.
"""

from __future__ import annotations

import dataclasses
import enum
import re
from collections.abc import Callable, Iterable, Mapping, Sized
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar, Final

from gangproof.output.document import Block, Headline, Lines, Medium, edited
from gangproof.output.json_views import plain
from gangproof.output.notices import alarm_of, slips_of, unsaid
from gangproof.output.owners import owner_names
from gangproof.output.text import to_text

_TIME: Final = re.compile(r"\s\([^()]*\d\.\d+\ss\b[^()]*\)")
"""A run time with its parentheses, as in " (0.21 s)"."""
_LONGEST_REPR: Final = 60
_MOST_ITEMS: Final = 8
"""A `short_repr` gives only the size of a longer field, so that it fits in a few lines."""


@dataclass(frozen=True, slots=True)
class Json:
    """The name of a schema in gangproof/schemas, and the `View` or typed function that writes what it describes."""

    schema: str
    write: Callable[..., object]


class Answer:
    """A result states its `document`, its `exit_status` and its `json_format`. All else follows from those.

    It is true exactly when its command would exit with 0. So test an optional one with ``is None``.
    """

    __slots__ = ()
    json_format: ClassVar[Json | None] = None
    notebook_options: ClassVar[Mapping[str, object]] = {}
    """The arguments that `document` gets in a notebook or on a page. Advice that differs there belongs in a `Hint`."""

    def __init_subclass__(cls) -> None:
        # This runs before @dataclass, which keeps a __repr__ that the class has already.
        if "__repr__" not in vars(cls):
            cls.__repr__ = short_repr  # type: ignore[method-assign]

    def document(self) -> Iterable[Block]:
        """Yield the answer. A subclass may take options, such as ``verbose``."""
        raise NotImplementedError

    @property
    def exit_status(self) -> int:
        """The exit status of the command."""
        return 0

    def __bool__(self) -> bool:
        return self.exit_status == 0

    def __str__(self) -> str:
        return to_text(with_notices(self))

    def markdown(self) -> str:
        """Return the answer as a comment that is fit to post."""
        return as_markdown(self)

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        from gangproof.output.html import to_html

        blocks = as_view(self)
        text = to_text(blocks, Medium.NOTEBOOK) or str(self)  # a view that is only a figure has no text
        return {"text/html": to_html(blocks), "text/plain": text}

    def _repr_html_(self) -> str:
        return self._repr_mimebundle_()["text/html"]

    def _repr_pretty_(self, printer: Any, cycle: bool) -> None:
        printer.text(to_text(as_view(self), Medium.NOTEBOOK))

    if not TYPE_CHECKING:  # so that a type checker still reports a misspelt name

        def __getattr__(self, name: str) -> Any:
            """List what the result has, because users guess names such as ``ok``."""
            # Keep the usual error if a library probes for a private name, or if a property has raised AttributeError.
            if name.startswith("_") or hasattr(type(self), name):
                return object.__getattribute__(self, name)
            public = ", ".join(known for known in dir(self) if not known.startswith("_"))
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}; it has {public}")


def as_markdown(result: Answer, **options: Any) -> str:
    """Return the document with its warnings as Markdown."""
    from gangproof.output.markdown import to_markdown

    return to_markdown(without_times(with_notices(result, **options))) + "\n"


def without_notices(result: Answer, **options: Any) -> list[Block]:
    """Return what a command prints on standard output. Its warnings go to standard error."""
    alarm = alarm_of(result)
    blocks: list[Block] = [Headline(alarm)] if alarm else []
    blocks += result.document(**options)
    return _with_owners(result, blocks)


def with_notices(result: Answer, **options: Any) -> list[Block]:
    """Return the alarm, the slips, the document, and then each other warning that those do not state."""
    blocks = without_notices(result, **options)
    slips = slips_of(result)
    if slips:
        blocks.insert(1 if alarm_of(result) else 0, _warnings(slips))
    other_warnings = _warnings(unsaid(result, to_text(blocks)))
    return [*blocks, *_with_owners(result, [other_warnings])]


def as_view(result: Answer) -> list[Block]:
    """Return what a notebook or a page shows."""
    return without_times(with_notices(result, **result.notebook_options))


def first_that_fits(result: Answer, documents: Iterable[Iterable[Block]], lines: int) -> list[Block]:
    """Return the first document that takes at most this many lines of a terminal, or else the last."""
    for blocks in map(list, documents):
        if to_text(_with_owners(result, blocks)).count("\n") < lines:
            break
    return blocks


def without_times(blocks: Iterable[Block]) -> list[Block]:
    """Remove the run times, so that a stored notebook or page is the same for the same answer."""
    return list(edited(blocks, lambda text: _TIME.sub("", text)))


def _warnings(texts: Iterable[str]) -> Lines:
    return Lines([f"warning: {text}" for text in texts])


def _with_owners(result: Answer, blocks: list[Block]) -> list[Block]:
    """Show the owner of each gang whose name a controller has generated.

    A result opts in with the attribute ``display_names``. Without it, the blocks stay as they are.
    """
    names = getattr(result, "display_names", None)
    return list(edited(blocks, owner_names(names))) if names else blocks


def to_json(result: object, *, property: str | None = None) -> dict[str, Any]:
    """Return what the command prints with ``--json``. ``property`` selects the trace of `check` and `simulate`."""
    if not isinstance(result, Answer) or result.json_format is None:
        raise TypeError(f"{type(result).__name__} is not the result of a command with --json")
    write = result.json_format.write
    answer: dict[str, Any] = plain(write(result) if property is None else write(result, property))
    return answer


def short_repr(result: Any) -> str:
    """Return the outcome and the small fields of a dataclass, and the size of the others."""
    names = [field.name for field in dataclasses.fields(result) if field.repr]
    if hasattr(type(result), "outcome") and "outcome" not in names:
        names.insert(0, "outcome")
    fields = ", ".join(f"{name}={_brief(getattr(result, name))}" for name in names)
    return f"{type(result).__name__}({fields})"


def _brief(value: object) -> str:
    if isinstance(value, enum.Enum):
        return value.name
    if dataclasses.is_dataclass(value):
        return f"{type(value).__name__}(...)"
    if isinstance(value, Sized) and not isinstance(value, str):
        is_long = len(value) > _MOST_ITEMS or len(repr(value)) > _LONGEST_REPR
        return f"<{len(value):,} items>" if is_long else repr(value)
    text = repr(value)
    return text if len(text) <= _LONGEST_REPR else text[: _LONGEST_REPR - len("...")] + "..."
