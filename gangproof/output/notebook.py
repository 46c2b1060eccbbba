"""Lets a notebook display something that is no command's answer, such as a machine or a run."""

from __future__ import annotations

from collections.abc import Iterable

from gangproof.output.document import Block


class Displayed:
    """A mixin for Jupyter, which shows the blocks of ``_document``."""

    __slots__ = ()

    def _document(self) -> Iterable[Block]:
        raise NotImplementedError

    def _repr_html_(self) -> str:
        from gangproof.output.html import to_html  # a terminal needs none

        return to_html(self._document())
