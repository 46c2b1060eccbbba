"""A widget for notebooks, in which a reader clicks through the enabled actions of a run."""

from __future__ import annotations

from html import escape
from typing import TYPE_CHECKING, Any, Final

import ipywidgets as widgets

from model.results.errors import QueryError

if TYPE_CHECKING:
    from model.explain.stepping import Run

_MAX_BUTTONS: Final = 24
_MAX_LISTED: Final = 1_000
_WRAPPED_BUTTONS: Final = (
    "<style>.gp-steps .jupyter-button{height:auto;white-space:normal;overflow-wrap:anywhere}</style>"
)


class Explorer(widgets.VBox):  # type: ignore[misc]
    """``run`` is the run so far. ``buttons`` and ``more`` take a step, and ``why`` explains a disabled one."""

    def __init__(self, run: Run) -> None:
        self.run = self._start = run
        self.back = widgets.Button(description="Undo", icon="undo")
        self.reset = widgets.Button(description="Reset", icon="refresh")
        self.buttons = widgets.HBox(layout={"flex_flow": "row wrap"}).add_class("gp-steps")
        self.more = widgets.Dropdown(description="Other steps", layout={"width": "auto"})
        self.why = widgets.Dropdown(description="Why not", layout={"width": "auto"})
        self.answer, self.view = widgets.HTML(), widgets.HTML()
        self.back.on_click(lambda _: self._show(self.run.at(-1)))
        self.reset.on_click(lambda _: self._show(self._start))
        self.more.observe(lambda change: self._take(change.new) if change.new else None, "value")
        self.why.observe(lambda change: self._explain(change.new), "value")
        moves = widgets.HBox([self.back, self.reset, self.why, self.more], layout={"flex_flow": "row wrap"})
        super().__init__([moves, self.buttons, self.answer, self.view, widgets.HTML(_WRAPPED_BUTTONS)])
        self._show(run)

    def _take(self, call: str) -> None:
        try:
            self._show(self.run.do(call))
        except QueryError as error:  # the step is an error in the spec
            self.answer.value = f"<b>{escape(str(error))}</b>"

    def _explain(self, call: str | None) -> None:
        self.answer.value = self.run.why_not(call)._repr_html_() if call else ""

    def _show(self, run: Run) -> None:
        self.run, enabled, old = run, run.enabled(), self.buttons.children
        self.buttons.children = [self._button(call) for call in enabled[:_MAX_BUTTONS]]
        for each in old:
            for part in (each.layout, each.style, each):
                part.close()
        self.back.disabled, self.reset.disabled = not len(run), run is self._start
        self._offer(self.more, enabled[_MAX_BUTTONS:])
        self._offer(self.why, run.disabled())
        self.answer.value, self.view.value = "", run._repr_html_()

    def _button(self, call: str) -> Any:
        button = widgets.Button(description=call, button_style="primary", layout={"width": "auto"})
        button.on_click(lambda _: self._take(call))
        return button

    def _offer(self, menu: Any, calls: list[str]) -> None:
        if len(calls) > _MAX_LISTED:  # `why_not` takes the closest arguments for a bare name
            names = list(dict.fromkeys(call.partition("(")[0] for call in calls)) if menu is self.why else []
            calls = [*names, *calls[:_MAX_LISTED]]
        menu.index = None
        menu.options = calls
        menu.index = None
        menu.layout.display = None if calls else "none"

    def _repr_mimebundle_(self, **options: object) -> dict[str, Any]:
        """A viewer without a kernel shows the run."""
        return {
            **super()._repr_mimebundle_(**options),
            "text/plain": repr(self.run),
            "text/html": self.run._repr_html_(),
        }
