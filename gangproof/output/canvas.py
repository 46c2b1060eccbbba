"""The style that all figures share."""

from __future__ import annotations

import io
import warnings
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Final

from gangproof.output.lettering import wrapped
from gangproof.output.picture_width import width_limit

if TYPE_CHECKING:
    from matplotlib.figure import Figure

WIDTH: Final = 9.0
_PIXELS_PER_INCH: Final = 96
COLOURS: Final = ("#77aadd", "#ee8866", "#44bb99", "#eedd88", "#ffaabb", "#99ddff", "#bbcc33", "#c5a3e0", "#aaaa00")
"""Mostly Paul Tol's light scheme, on which black labels are readable."""
GREY: Final = "#c8c8c8"
_STYLE: Final[dict[Any, Any]] = {
    "font.size": 9,
    "axes.titlesize": 10,
    "axes.titlelocation": "left",
    "axes.spines.top": False,
    "axes.spines.right": False,
    "legend.frameon": False,
    "text.parse_math": False,  # a name may contain $
    "svg.fonttype": "none",
    "svg.hashsalt": "gangproof",
}


@contextmanager
def canvas(height: float, width: float = WIDTH) -> Iterator[Figure]:
    """Yield a figure of this size in inches, independent of the user's Matplotlib settings and backend."""
    import matplotlib.style
    from matplotlib.figure import Figure

    if limit := width_limit.get():
        width = min(width, limit / _PIXELS_PER_INCH)
    with matplotlib.style.context(["default", _STYLE]), warnings.catch_warnings():
        warnings.simplefilter("ignore", UserWarning)  # about missing glyphs, which the browser supplies
        yield Figure((width, height), layout="constrained")


def to_svg(figure: Figure) -> str:
    """Return the figure without a date. Call it inside ``canvas``."""
    text = io.StringIO()
    metadata = dict.fromkeys(("Date", "Creator", "Format", "Type"))
    figure.savefig(text, format="svg", metadata=metadata, bbox_inches="tight")
    return text.getvalue()


def label(name: str, width: int = 40) -> str:
    """Wrap a name into lines of about ``width`` letters."""
    return "\n".join(wrapped(name, 7 * width))


def line_count(names: Iterable[str], width: int = 40) -> int:
    """Return the number of lines in the tallest `label` of these names."""
    return max((label(name, width).count("\n") + 1 for name in names), default=1)
