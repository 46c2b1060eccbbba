"""Suits a document to the place where it is read.

The reader of a terminal can add ``--verbose``, and that of a notebook can pass ``verbose=True``. Someone who was sent
a page or a comment can do neither. So a document states its advice as a `Hint`, and each writer resolves it::

    Hint("12 properties hold", command="To list them, add --verbose")

    in a terminal      12 properties hold. To list them, add --verbose.
    anywhere else      12 properties hold.
"""

from collections.abc import Iterable, Iterator

from gangproof.output.document import Block, Hint, Medium, Only, Timed, with_inner_blocks


def suited(blocks: Iterable[Block], medium: Medium) -> Iterator[Block]:
    """Yield the blocks as ``medium`` shows them, without any `Hint`, `Only` or `Timed`."""
    for block in blocks:
        match block:
            case Hint():
                yield _sentence(block, medium)
            case Timed():
                yield block.block(has_duration=medium is Medium.TERMINAL)
            case Only(media, inner):
                if medium in media:
                    yield from suited(inner, medium)
            case _:
                yield with_inner_blocks(block, lambda inner: suited(inner, medium))


def _sentence(hint: Hint, medium: Medium) -> str:
    advice = {Medium.TERMINAL: hint.command, Medium.NOTEBOOK: hint.python}.get(medium, "")
    clauses = [clause for clause in (hint.statement, advice) if clause]
    separator = ". " if advice[:1].isupper() else "; "
    return separator.join(clauses) + "." if clauses else ""
