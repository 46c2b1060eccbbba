"""What each result shows in a notebook.

A view is a function that yields ``blocks``. They become HTML without scripts or times, so a stored notebook is readable
without a kernel, and the same answer gives the same output. Figures need the extra ``plots``.

A view takes its headline from the module that writes the result's text. `bundle` adds the warnings.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Callable, Iterator
from typing import Final

from gangproof.output.blocks import Block, to_html, to_text, warnings

VIEWS: Final = {
    # By result type or its base class: the view, by default in this package. Names keep other engines unloaded.
}


def view_at(location: str) -> Callable[[object], Iterator[Block]]:
    """Import a view of `VIEWS`."""
    module = "" if "." in location else f"{__name__}."
    view: Callable[[object], Iterator[Block]] = pkgutil.resolve_name(module + location)
    return view


def bundle(result: object) -> dict[str, str]:
    """Return the view of ``result`` as HTML and as plain text, by MIME type."""
    names = (f"{each.__module__}.{each.__qualname__}" for each in type(result).__mro__)
    view = view_at(next(VIEWS[name] for name in names if name in VIEWS))
    blocks = list(view(result))
    blocks.append(warnings(result, to_text(blocks)))
    return {"text/html": to_html(blocks), "text/plain": to_text(blocks)}
