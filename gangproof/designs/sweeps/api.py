"""Checks a spec over a grid of parameters."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from gangproof.designs.spec_functions import needs_a_function
from gangproof.designs.specs import check_spec
from gangproof.designs.sweeps import run
from gangproof.designs.sweeps.answer import sweep_csv
from gangproof.designs.sweeps.grid import Grid, assignments_of
from gangproof.designs.sweeps.plot import plot as draw
from gangproof.runtime.arguments import StrPath, bytes_of, check_choice, selection_of, with_checked_limits
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UsageError, UserError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import counting, shows_progress
from gangproof.runtime.signatures import signature_of
from model.language import Machine
from model.parameters.points import sizes_of
from model.results.doubts import ResultCode
from specs._support.loading import Instance
from specs._support.parameters import parameters_of


@with_checked_limits
@shows_progress(counting("configurations"))
def sweep(
    spec: str | Callable[..., Machine],
    grid: Mapping[str, object] | Sequence[str] = (),
    /,
    *,
    only: str | Sequence[str] | None = None,
    backend: str = "loky",
    address: str | None = None,
    workers: int | None = None,
    results: StrPath | None = None,
    symmetry: bool = False,
    max_states: int | None = None,
    max_memory: int | str | None = None,
    time_limit: float | None = None,
    csv: StrPath | None = None,
    plot: StrPath | None = None,
    progress: Callable[[int, int], None] = lambda done, points: None,
    **parameters: object,
) -> run.Sweep:
    """Check a spec once for each combination of some parameter values, and return a table of the verdicts.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, or a function that returns a machine. A function is
            checked in this process, one configuration after another.
        grid: The values to combine, as in ``{"apps": range(1, 4), "quota": [2, 4]}`` or ``["apps=1..3", "quota=2,4"]``.
        only: The properties that decide each verdict, as a list or separated by commas.
        backend: Where the checks run: ``"loky"`` for local processes, ``"ray"`` or ``"dask"``.
        address: The address of a Ray or Dask cluster. By default, a local one is started.
        workers: The number of local processes. By default, there is one for each core.
        results: A file in which each verdict is saved. A later sweep reuses the verdicts in it.
        symmetry: Count states as one if they differ only in the names of interchangeable elements, as in `check`.
        max_states: Stop each check with UNKNOWN after this many states.
        max_memory: Stop each check with UNKNOWN at this much memory, in bytes or as a text such as ``"4G"``.
        time_limit: Stop each check with UNKNOWN after this many seconds.
        csv: A CSV file for the table, with a column for each property.
        plot: An SVG file for a picture of the verdicts and the numbers of states.
        progress: A function that is called with the number of finished checks, and the number of all.
        **parameters: Further entries of the grid, as in ``apps=[2, 3]``. Use ``grid`` for a parameter that has the name
            of an option.

    Returns:
        A result that is true only if every verdict is HOLDS.

        - ``points``: An item for each combination, with its ``parameters``, ``verdict`` and ``reason``
        - ``worst``: The item with the worst verdict, in the order violated, invalid, unknown, vacuous, holds
        - ``rows``: The same items as dictionaries, for ``pandas.DataFrame``

    Example:
        >>> result = gangproof.sweep("reservation", quota=[2, 3], workers=1)
        >>> [point.verdict for point in result.points]
        ['vacuous', 'holds']
    """
    if isinstance(spec, Machine):
        raise UsageError(needs_a_function("a sweep", spec))
    check_spec(spec)
    if isinstance(grid, str) or not isinstance(grid, Mapping | Sequence):
        raise UsageError(f'`grid` must be like {{"apps": [2, 3]}} or ["apps=2,3"], not {grid!r}')
    if not isinstance(spec, str) and (backend != "loky" or address is not None):
        raise UsageError("other machines cannot load a function; save the spec to a file, and give FILE.py:FUNCTION")
    check_choice("backend", backend, ("loky", "ray", "dask"))
    if workers is not None and address is not None:
        raise UsageError("`workers` counts local processes, and cannot be combined with `address`")
    if plot is not None and Path(plot).suffix.lower() != ".svg":
        raise UsageError(f"`plot` must end in .svg, not {plot}")
    instance = Instance.parse(spec)
    check_outputs((csv, OutputKind.SWEEP_TABLE), (plot, OutputKind.PLOT), taken=[results])
    if only is not None and "only" in signature_of(instance.function).parameters:
        parameters["only"] = only  # the spec's own parameter comes before the option
        only = None
    found = run.sweep(
        instance,
        [*(assignments_of(grid) if isinstance(grid, Mapping) else grid), *assignments_of(parameters)],
        backend=backend,
        workers=workers,
        address=address,
        results=None if results is None else Path(results),
        progress=progress,
        only=selection_of(only),
        symmetry=symmetry,
        max_states=max_states,
        max_memory=bytes_of(max_memory),
        time_limit=time_limit,
    )
    if built := next((point for point in found.points if point.verdict != "invalid"), None):
        with suppress(UserError):  # the file may have been edited during the sweep
            there = instance.given(assignments_of(built.parameters)).machine
            found = replace(found, warnings=(*found.warnings, *there.warnings))
            found = replace(found, warnings=(*found.warnings, *_shrunk_tables(instance, found.grid, there)))
    if csv is not None:
        write_text(Path(csv), sweep_csv(found), OutputKind.SWEEP_TABLE)
    if plot is not None:
        write_text(Path(plot), draw(found.spec, found.grid, found.points), OutputKind.PLOT)
    return found


def _shrunk_tables(instance: Instance, grid: Grid, there: Machine) -> Iterator[Diagnostic]:
    """Warn of each table that has one element at every point, such as ``there``, but has several by default."""
    for parameter in parameters_of(instance.function):
        name, default = parameter.name, parameter.default
        is_table = name in grid.values and isinstance(default, tuple) and len(default) > 1
        if not is_table or any("," in value.rstrip(",") for value in grid.values[name]):
            continue
        usual = sizes_of(instance.machine)
        single = (sort.__name__ for sort, declared in there.sorts.items() if declared.size == 1)
        if shrunk := [sort for sort in single if usual.get(sort) == len(default)]:
            yield Diagnostic.note(
                ResultCode.SHRUNK_TABLE,
                f"a sweep takes each value of {name} as a whole list, so every configuration has only one "
                f"{shrunk[0]}, and not {len(default)}. To give each entry of the list a range, use `check`",
            )
