"""Lets a notebook display a result, without the result depending on its renderer."""

from __future__ import annotations

import pkgutil
from typing import ClassVar


class Displayed:
    """A mixin for Jupyter. ``_renderer`` is an entry point, which is loaded only when a notebook asks for HTML."""

    __slots__ = ()
    _renderer: ClassVar[str] = "model.results.display:html"

    def _repr_html_(self) -> str:
        html: str = pkgutil.resolve_name(self._renderer)(self)
        return html
