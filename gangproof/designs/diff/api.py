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
    """Compare two specs, and report what the change fixes, what it breaks and what it costs.

    Args:
        old: The spec before the change: a bundled name, ``"FILE.py:FUNCTION"``, a function or a machine. If you give
            only one spec, it must be a variation, and is compared with the spec that it varies.
        new: The spec after the change.
        old_parameters: Values for the old spec only. With these, a single spec is compared with itself.
        new_parameters: Values for the new spec only, such as ``{"quota": 2}``.
        only: The properties that decide the answer, as a list or separated by commas.
        scopes: Compare the specs in full in each configuration that either declares. Without this option and without
            sizes, those configurations get only a short search for faults of the change.
        draws: Compare the declared configurations, and then try about this many random ones.
        assume: With ``draws`` or a range, a condition such as ``"size <= quota"``. The comparison leaves out the
            configurations in which it is false.
        refines: Check that the old spec allows each step of the new one. Variables correspond by name.
        mapping: Like ``refines``, with variables of the old spec in terms of the new one, as in
            ``{"busy[j]": "phase[j] == RUNNING"}`` or ``{"busy": lambda j: ...}``.
        max_states: Answer UNKNOWN after this many states of either spec.
        max_memory: Answer UNKNOWN at this use of memory, in bytes or as text such as ``"4G"``.
        time_limit: Answer UNKNOWN after this many seconds in all.
        html: A file for a page that steps through the runs.
        html_for: The property whose run comes first on that page.
        progress: A function that is called now and then with the progress of the search.
        stop: A function that is called often. The search stops when it returns true.
        **parameters: Values for each spec that has the parameter. A `Between` compares every value of a range.

    Returns:
        A result that is true if nothing got worse.

        - ``broke``: The properties that only the new spec violates
        - ``healed``: The properties that were violated before, and hold now
        - ``still_violated``: The properties that both specs violate
        - ``worse``, ``better``: Those of ``still_violated`` that the change makes worse, or better
        - ``result[name]``: What the change does to one property
        - ``totals``: For each cost that the specs count, such as evictions, the highest total in one run
        - ``most_calls``: For each action, how often it can happen in one run
        - ``broken_scopes``: The declared configurations in which the change breaks a property, or may do so
        - ``markdown()``: The answer as a comment for a pull request
        - ``ranges``: If you passed a ``Between``, in how many configurations each change occurs
        - ``rows()``: If you passed a ``Between``, a row for each configuration

    Example:
        >>> change = gangproof.vary("reservation").drop_guard("admit", "one_at_a_time")
        >>> "quota_never_exceeded" in gangproof.diff(change).broke
        True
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
