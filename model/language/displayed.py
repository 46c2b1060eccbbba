"""How a `Machine` shows itself at a prompt and in a notebook."""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

if TYPE_CHECKING:
    from model.language.machine import Machine


class Displayed:
    """Base of `Machine`."""

    name: str

    def __repr__(self) -> str:
        return f"<Machine {self.name}>"

    def _repr_html_(self) -> str:
        from model.display import html  # loads the template engine, which only a notebook needs

        return html(cast("Machine", self))
