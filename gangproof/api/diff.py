"""Compares a changed spec with the original."""

from __future__ import annotations

import functools
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from gangproof._progress import shows_progress, states
from gangproof.api.options.arguments import StrPath, bytes_of, check_limits, selection_of
from gangproof.api.specs import Spec, check_properties, source_files
from gangproof.api.verification.selection import restricted_difference
from gangproof.api.verification.sides import machines_by_scope, machines_of, names_of, sides_of
from gangproof.files import check_file, write_text
from model.difference import Difference, difference
from model.difference.comparing import is_size, why_to_end
from model.difference.observing import RefinementMapping
from model.difference.scopes import difference_in_scopes
from model.explore import Progress
from model.language.terms.components import DEFAULT_SCOPE
from model.verdict import Outcome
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
    refines: bool = False,
    mapping: RefinementMapping | None = None,
    max_states: int | None = None,
    max_memory: int | str | None = None,
    time_limit: float | None = None,
    html: StrPath | None = None,
    progress: Callable[[Progress], None] | None = None,
    stop: Callable[[], bool] | None = None,
    **parameters: object,
) -> Difference:
    """Report the properties that a change breaks or heals, and the shortest run that only one side allows.

    A variation alone is compared with its base. A parameter goes to each spec that has it;
    ``old_parameters`` and ``new_parameters`` are for one side, and compare a single spec with itself.
    ``only`` names the properties that count, as in `check`.
    ``scopes`` also compares the specs in each scope that either declares. ``time_limit`` is for all.
    Without it and without sizes, a short search of those scopes adds ``warnings`` and ``broken_scopes``.

    With ``refines`` or a ``mapping``, check that ``new`` refines ``old``. The mapping gives variables of ``old`` in
    terms of ``new``, as in ``{"busy[j]": "phase[j] == RUNNING"}`` or ``{"busy": lambda j: ...}``. The others map to
    those of the same name. ``html`` is a file for a page that steps through the runs.
    """
    check_limits(max_states=max_states, time_limit=time_limit)
    if new is None and (old_parameters or new_parameters):
        new = old
    sides = sides_of([(old, None)] if new is None else [(old, old_parameters), (new, new_parameters)], parameters)
    if only is not None and any("only" in side.accepts for side in sides):  # a keyword that is both goes to the spec
        sides = sides_of([(side.spec, side.given) for side in sides], {"only": only})
        only = None
    machines = machines_of(sides)
    by_scope = [(DEFAULT_SCOPE, *machines), *machines_by_scope(sides, machines)] if scopes else []
    selected = selection_of(only)
    check_properties(machines[1], selected, machines[0], *(built for _, *pair in by_scope for built in pair))
    if html is not None:
        check_file(Path(html), [file for built in machines for file in source_files(built)])
    compare = functools.partial(difference_in_scopes, by_scope) if scopes else functools.partial(difference, *machines)
    started = time.perf_counter()
    found = compare(
        {} if refines and mapping is None else mapping,
        max_states=max_states,
        max_memory=bytes_of(max_memory),
        time_limit=time_limit,
        progress=progress,
        stop=stop,
    )
    if selected:
        found = restricted_difference(found, selected)
    has_sizes = scopes or any(is_size(built.parameters.get(name)) for built in machines for name in parameters)
    if not has_sizes and found.refines is None and found.outcome in (Outcome.HOLDS, Outcome.VACUOUS):
        from gangproof.api.verification.other_scopes import ScopeSearch  # loads the prover's package

        def must_end() -> bool:
            return why_to_end(time.perf_counter() - started, time_limit, stop) is not None

        found = ScopeSearch(sides, found, max_states, bytes_of(max_memory), must_end).result()
    found = replace(found, old=replace(found.old, about=subject_of(machines[0])))
    found = replace(found, new=replace(found.new, about=subject_of(machines[1])))
    names = names_of(sides, machines)
    found = replace(found, names=names, scopes=tuple(replace(part, names=names) for part in found.scopes))
    if html is not None:
        from gangproof.views.page import diff_page

        write_text(Path(html), diff_page(found))
    return found
