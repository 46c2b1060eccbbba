"""The base class of every command's result, so that a terminal, Python and a notebook give the same answer.

A result only states its exit status and its *document*, which is a list of blocks such as headlines and tables::

    @dataclass(frozen=True)
    class Counted(Answer):
        gangs: int

        def document(self):
            yield Headline(f"{self.gangs} gangs wait.")

``print(result)``, ``result.markdown()``, its view in a notebook and its truth value all follow from those.

A result may also have ``warnings``. A command sends them to standard error, but a string or a notebook has no second
stream. So the functions after the class put everything into one document, in this order:

1. The *alarm*, if there is one: "INVALID: a placement below breaks a rule".
2. The warnings about likely mistakes in the input, which may explain the answer.
3. The result's own document.
4. Every other warning that the text so far does not state.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar

from gangproof.output.diagnostics import alarm_of, likely_mistakes_of, unsaid
from gangproof.output.document import Block, Headline, Lines, Medium, edited
from gangproof.output.json_views import plain
from gangproof.output.short_repr import short_repr
from gangproof.output.text import to_text


@dataclass(frozen=True, slots=True)
class Json:
    """The name of a JSON schema in gangproof/schemas, and the function that turns a result into such data."""

    schema: str
    write: Callable[..., object]


class Answer:
    """A result states its `document`, its `exit_status` and its `json_format`. All else follows from those.

    It is true exactly when its command would exit with 0. So test an optional one with ``is None``.
    """

    __slots__ = ()
    json_format: ClassVar[Json | None] = None
    """How `to_json` writes it, or None if its command has no ``--json``."""
    notebook_options: ClassVar[Mapping[str, object]] = {}
    """The arguments that `document` gets in a notebook or on a page, such as ``{"is_view": True}``."""

    def __init_subclass__(cls) -> None:
        # The repr of a dataclass would print a whole cluster. This runs before @dataclass, which then keeps ours.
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
        return to_text(with_warnings(self))

    def markdown(self) -> str:
        """Return the answer as a comment that is fit to post."""
        return as_markdown(self)

    # Jupyter and IPython look for the next three methods.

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

    return to_markdown(with_warnings(result, **options)) + "\n"


def without_warnings(result: Answer, **options: Any) -> list[Block]:
    """Return what a command prints on standard output: parts 1 and 3. ``options`` are those of `document`."""
    alarm = alarm_of(result)
    blocks: list[Block] = [Headline(alarm)] if alarm else []
    blocks += result.document(**options)
    return _with_owners(result, blocks)


def with_warnings(result: Answer, **options: Any) -> list[Block]:
    """Return all four parts: the alarm, the likely mistakes, the document, and the other warnings."""
    blocks = without_warnings(result, **options)
    mistakes = likely_mistakes_of(result)
    if mistakes:
        after_alarm = 1 if alarm_of(result) else 0
        blocks.insert(after_alarm, _warnings(mistakes))
    text_so_far = to_text(blocks)
    other_warnings = _warnings(unsaid(result, text_so_far))
    return [*blocks, *_with_owners(result, [other_warnings])]


def as_view(result: Answer) -> list[Block]:
    """Return what a notebook or a page shows."""
    return with_warnings(result, **result.notebook_options)


def first_that_fits(result: Answer, documents: Iterable[Iterable[Block]], lines: int) -> list[Block]:
    """Choose among ever shorter ``documents`` of a result the first that fits so many lines, or else the last."""
    for blocks in map(list, documents):
        if to_text(_with_owners(result, blocks)).count("\n") < lines:
            break
    return blocks


def _warnings(texts: Iterable[str]) -> Lines:
    return Lines([f"warning: {text}" for text in texts])


def _with_owners(result: Answer, blocks: list[Block]) -> list[Block]:
    """Name gangs as their users know them. A controller may have generated a name from the UID of the user's job.

    A result about a cluster has `DisplayNames` as ``display_names``. Other results stay as they are.
    """
    names = getattr(result, "display_names", None)
    return list(edited(blocks, names.in_text)) if names else blocks


def to_json(result: object, *, property: str | None = None) -> dict[str, Any]:
    """Return a result as the data that its command prints with ``--json``.

    Args:
        result: What a function such as `check`, `compare` or `review` has returned.
        property: For a result of `check` or `simulate`, the property whose run to include. By default, that is the
            shortest counterexample.

    Returns:
        A dictionary of plain values, which ``json.dumps`` accepts.

    Example:
        >>> data = gangproof.to_json(gangproof.check("gang"))
        >>> data["verdict"], data["distinct_states"]
        ('holds', 144)
    """
    if not isinstance(result, Answer) or result.json_format is None:
        raise TypeError(f"{type(result).__name__} is not the result of a command with --json")
    write = result.json_format.write
    answer: dict[str, Any] = plain(write(result) if property is None else write(result, property))
    return answer
