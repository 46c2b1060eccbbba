"""Compares a changed spec with the original."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof.designs.diff.result import Diffed, diffed
from gangproof.designs.diff.searches import DiffOptions, diff_search_for
from gangproof.designs.diff.sides import (
    has_parameter,
    names_of,
    sides_of,
    with_parameter,
)
from gangproof.designs.specs import Condition, Spec, check_properties
from gangproof.output.answer import with_warnings
from gangproof.output.document import Block, Details
from gangproof.runtime.arguments import StrPath, bytes_of, check_limits, selection_of
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import Bar, Status, running_bar, shows_progress, states
from model.difference.observing import RefinementMapping
from model.explore import Progress
from model.language import Machine
from model.results.verdict import Verdict
from specs._support.subjects import subject_of


@shows_progress(states)
def diff(
    old: Spec,
    new: Spec | None = None,
    /,
    *,
    old_parameters: Mapping[str, object] | None = None,
    new_parameters: Mapping[str, object] | None = None,
    only: str | Sequence[str] | None = None,
    scopes: bool = False,
    draws: int | None = None,
    assume: Condition | None = None,
    refines: bool = False,
    mapping: RefinementMapping | None = None,
    max_states: int | None = None,
    max_memory: int | str | None = None,
    time_limit: float | None = None,
    html: StrPath | None = None,
    html_for: str | None = None,
    progress: Callable[[Progress], None] | None = None,
    stop: Callable[[], bool] | None = None,
    **parameters: object,
) -> Diffed:
    """Report what a change breaks, heals, or makes worse or better, and what it costs.

    A variation alone is compared with its base. A parameter goes to each spec that has it;
    ``old_parameters`` and ``new_parameters`` are for one side, and compare a single spec with itself.
    ``only`` names the properties that count, as in `check`.
    ``scopes`` also compares the specs in each scope that either declares. ``time_limit`` is for all.
    Without it and without sizes, a short search of those scopes adds ``warnings`` and ``broken_scopes``.
    ``draws`` compares those scopes, and then seeks worse and better sets among that many drawn ones, as in `check`.
    A parameter may be a `Between`. The result then has ``ranges``, which counts the sets in which each property has
    healed or broken, and ``rows()``. ``assume`` leaves out the sets for which it is false, as in `check`.

    With ``refines`` or a ``mapping``, check that ``new`` refines ``old``. The mapping gives variables of ``old`` in
    terms of ``new``, as in ``{"busy[j]": "phase[j] == RUNNING"}`` or ``{"busy": lambda j: ...}``. The others map to
    those of the same name. ``html`` is a file for a page that steps through the runs. It leads with that of the
    property ``html_for``.
    """
    check_limits(max_states=max_states, time_limit=time_limit)
    if new is None and (old_parameters or new_parameters):
        new = old
    sides = sides_of([(old, None)] if new is None else [(old, old_parameters), (new, new_parameters)], parameters)
    # A keyword that is also a parameter of a spec goes to that spec.
    if only is not None and has_parameter(sides, "only"):
        sides, only = with_parameter(sides, "only", only), None
    if assume is not None and has_parameter(sides, "assume"):
        sides, assume = with_parameter(sides, "assume", assume), None
    if draws is not None and has_parameter(sides, "draws"):
        sides, draws = with_parameter(sides, "draws", draws), None
    check_limits(draws=draws)
    shown = _Progress(progress, running_bar())
    options = DiffOptions(
        names=selection_of(only),
        mapping={} if refines and mapping is None else mapping,
        assume=assume,
        max_states=max_states,
        max_memory=bytes_of(max_memory),
        time_limit=time_limit,
        progress=shown.of_one_search if progress else None,
        tell=shown.of_many_sets,
        stop=stop,
    )

    search = diff_search_for(sides, options, scopes=scopes, draws=draws, given=parameters)
    machines = search.machines
    check_properties(machines[1], options.names, machines[0], *search.other_machines)
    check_outputs((html, OutputKind.PAGE))

    found = search.run()

    found = replace(found, old=_about(found.old, machines[0]), new=_about(found.new, machines[1]))
    result = diffed(found, names_of(sides, machines))
    if html is not None:
        check_properties(machines[1], [html_for], *(part.machines[1] for part in result.scopes))
        write_text(Path(html), _page(result, html_for), OutputKind.PAGE)
    return result


@dataclass
class _Progress:
    """Of a diff of many sets, the ``bar`` shows how far it is in those, and not in the search of the present one."""

    callback: Callable[[Progress], None] | None
    bar: Bar | None
    _of_sets: str = ""

    def of_one_search(self, progress: Progress) -> None:
        if self.callback is not None:
            self.callback(progress)
        self.of_many_sets(self._of_sets)

    def of_many_sets(self, text: str) -> None:
        self._of_sets = text
        if text and self.bar is not None:
            self.bar.update(Status(text))


def _about(verdict: Verdict, built: Machine) -> Verdict:
    return replace(verdict, background=replace(verdict.background, about=subject_of(built)))


def _page(result: Diffed, shown: str | None) -> str:
    """A page unfolds the runs of all properties, so that each gets a player."""
    from gangproof.designs.page import spec_page

    blocks: list[Block] = []
    for block in with_warnings(result, shown=shown):
        blocks += block.blocks() if isinstance(block, Details) else [block]
    return spec_page(" → ".join(result.names), blocks, result.machines)
