"""Checks a spec in every reachable state, or along random walks."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from dataclasses import replace

from gangproof.designs.check.exploring import Exploration
from gangproof.designs.check.in_ranges import Ranges
from gangproof.designs.check.one_set import OneSetOptions
from gangproof.designs.check.outputs import Outputs, saving_to
from gangproof.designs.check.result import Checked
from gangproof.designs.check.searches import refuse_conflicts, search_for
from gangproof.designs.selection import holding_own_properties
from gangproof.designs.specs import Condition, Spec, refuse_parameters, takes_parameters, with_assumption
from gangproof.runtime.arguments import StrPath, bytes_of, fields_of, path_of, selection_of
from gangproof.runtime.progress import shows_progress, states
from model.explore import Progress, Saving
from model.results.verdict import Verdict


@takes_parameters
@shows_progress(states)
def check(
    spec: Spec,
    /,
    *,
    only: str | Sequence[str] | None = None,
    scopes: bool = False,
    draws: int | None = None,
    assume: Condition | None = None,
    max_states: int | None = None,
    max_memory: int | str | None = None,
    time_limit: float | None = None,
    stop_at_first: bool = False,
    symmetry: bool = False,
    vacuity: bool = False,
    strict: bool = False,
    checkpoint: StrPath | None = None,
    checkpoint_every: float | None = None,
    resume: StrPath | None = None,
    spill: StrPath | None = None,
    html: StrPath | None = None,
    html_for: str | None = None,
    manifests: StrPath | None = None,
    manifests_for: str | None = None,
    threads: int | None = None,
    coverage: bool = True,
    saving: Saving | None = None,
    progress: Callable[[Progress], None] | None = None,
    mutant_progress: Callable[[int, int], None] | None = None,
    draw_progress: Callable[[str], None] | None = None,
    warn: Callable[[str], None] | None = None,
    stop: Callable[[], bool] | None = None,
    **parameters: object,
) -> Checked:
    """Check the properties of a spec in every state that it can reach.

    By default, ``check`` uses one value for each parameter of the spec, such as 2 jobs and a quota of 4. Such a choice
    of values is called a configuration. To check every quota from 1 to 4, pass ``quota=gangproof.Between(1, 4)``. To
    try 100 random configurations, pass ``draws=100``.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        only: The properties that decide the verdict, as a list or separated by commas. The built-in checks always
            count.
        scopes: Also check each configuration that the spec declares with ``m.scope``.
        draws: Check the declared configurations, and then look for a violation in up to this many random ones.
        assume: Leave out the configurations for which this condition is false. It is a Python expression such as
            ``"max(size) <= quota"``, or a function of some parameters.
        max_states: Stop with UNKNOWN after this many states.
        max_memory: Stop with UNKNOWN when the search uses this much memory, in bytes or as a text such as ``"4G"``.
        time_limit: Stop with UNKNOWN after this many seconds. This limit is for all configurations together.
        stop_at_first: Stop at the first violation, and leave the other properties undecided.
        symmetry: Count states as one if they differ only in the names of interchangeable elements. This makes large
            searches faster, but leaves liveness properties undecided.
        vacuity: Test the properties themselves. The verdict is VACUOUS if some property notices none of the small
            mistakes that gangproof then makes in the actions.
        strict: Also answer VACUOUS if a declared value never occurs, or if a step changes nothing.
        checkpoint: The file in which to save an unfinished search.
        checkpoint_every: Also save the search at this interval, in seconds.
        resume: A checkpoint of the same spec and parameters, from which to continue.
        spill: A directory to which states are moved when memory runs out.
        html: A file for a web page that steps through each counterexample.
        html_for: The property whose run comes first on that page.
        manifests: A new or empty directory, to which a counterexample is written as Kubernetes manifests.
        manifests_for: The property whose counterexample becomes the manifests.
        threads: The most threads of the search, and with ``draws`` the most processes. By default, gangproof chooses.
        coverage: Whether to find out why an action never happens, and which values never occur.
        saving: For the command line: where to save the search after an interruption, if ``checkpoint`` is not given.
        progress: A function that is called now and then with the numbers of states found so far.
        mutant_progress: With ``vacuity``, a function that is called with the number of mistakes tried, and the number
            of properties that have not noticed one yet.
        draw_progress: With ``draws`` or ranges, a function that is called with a line of text on the progress.
        warn: A function that is called with a message if a checkpoint cannot be written.
        stop: A function that is called now and then. If it returns True, the search stops with UNKNOWN.
        **parameters: Values for the spec's own parameters, such as ``quota=3``. A number may also be a range, given
            as a `Between`, and every combination of the values is then checked.

    Returns:
        A result that is true only if the verdict is HOLDS. Print it to see the whole answer.

        - ``outcome``: The verdict
        - ``result[name]``: One property, with its own ``outcome``, and the steps that violate it as ``trace``
        - ``first_violation``: The violated property with the shortest run
        - ``coverage``: Statistics of the search, such as the number of states
        - ``costs``: For each cost that the spec counts, such as evictions, the highest total in one run
        - ``warnings``: The warnings
        - ``rows``: A row for each configuration, if you passed a ``Between``

    Example:
        >>> result = gangproof.check("gang", quota=3)
        >>> result.outcome.name
        'HOLDS'
        >>> result["quota_never_exceeded"].how
        'all 144 states'
    """
    refuse_parameters(spec, parameters)
    spec = with_assumption(spec, assume)
    refuse_conflicts(
        spec,
        scopes=scopes,
        draws=draws,
        symmetry=symmetry,
        vacuity=vacuity,
        strict=strict,
        checkpoint=checkpoint or checkpoint_every,
        resume=resume,
        spill=spill,
    )
    if checkpoint is not None or checkpoint_every is not None:
        saving = saving_to(checkpoint or resume, every=checkpoint_every, warn=warn)
    exploration = Exploration(
        names=selection_of(only),
        max_states=max_states,
        max_memory=bytes_of(max_memory),
        time_limit=time_limit,
        stop_at_first=stop_at_first,
        symmetry=symmetry,
        coverage=coverage,
        threads=threads,
        spill=path_of(spill),
        progress=progress,
        tell=draw_progress or (lambda _: None),
        stop=stop,
    )
    options = OneSetOptions(
        vacuity=vacuity, strict=strict, saving=saving, resume=path_of(resume), mutant_progress=mutant_progress
    )

    search = search_for(spec, scopes=scopes, draws=draws, options=options)
    search.check_selection(exploration.names)
    outputs = Outputs(html=path_of(html), html_for=html_for, manifests=path_of(manifests), manifests_for=manifests_for)
    outputs.check(search, exploration, checkpoint=path_of(checkpoint), resume=options.resume)

    verdict = search.run(exploration)
    holding = holding_own_properties(search.machine, verdict)
    verdict = replace(verdict, inherited=replace(verdict.inherited, own_properties_hold=holding))

    folder = outputs.write_manifests(search.machine, verdict, time_limit)
    written = saving.path if saving and saving.written is not None else None
    result = Checked(
        **fields_of(verdict),
        checkpoint=written,
        manifests=folder,
        commands=_commands(spec, verdict),
        find_rows=functools.partial(search.rows, exploration, verdict) if isinstance(search, Ranges) else None,
    )
    outputs.write_page(search.machine, result)
    return result


def _commands(spec: Spec, verdict: Verdict) -> dict[str, str]:
    if all(result.trace is None for result in verdict.properties):
        return {}
    from gangproof.designs.repeating import trace_commands

    return trace_commands(spec, verdict)
