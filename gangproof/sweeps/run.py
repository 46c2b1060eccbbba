"""Runs a sweep: reuses saved points, and sends the others to workers."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from joblib import Parallel, cpu_count, delayed

from gangproof._notebook import Viewed
from gangproof.render.answers import to_json
from gangproof.sweeps.backends import workers_of
from gangproof.sweeps.grid import Grid, assignments_of, read_grid
from gangproof.sweeps.journal import open_journal
from gangproof.sweeps.plot import plot
from gangproof.sweeps.points import EXIT_STATUS, Options, Point, check_point, stored_point
from gangproof.sweeps.source import Source, source_of
from model.explore.search.memory import default_budget
from model.language import Machine
from model.language.versions import legacy_warning
from specs._support.legacy import LEGACY, has_legacy
from specs._support.loading import SpecLoadError, find_function
from specs._support.parameters import ParameterError, parameters_of


@dataclass(frozen=True, slots=True)
class Sweep(Viewed):
    """``points`` are in the order of the grid. ``reused`` of them were read from the results file."""

    spec: str
    grid: Grid
    points: tuple[Point, ...]
    reused: int
    warnings: tuple[str, ...] = ()

    @property
    def worst(self) -> Point:
        """The first of the points with the worst verdict."""
        return min(self.points, key=lambda point: list(EXIT_STATUS).index(point.verdict))

    def to_json(self) -> dict[str, Any]:
        """Return the output of ``gangproof sweep --json``."""
        return to_json(self)

    def _repr_svg_(self) -> str:
        return plot(self.spec, self.grid, self.points)


def sweep(
    spec: str | Callable[..., Machine],
    assignments: Sequence[str],
    *,
    backend: str = "loky",
    workers: int | None = None,
    address: str | None = None,
    results: Path | str | None = None,
    progress: Callable[[int, int], None] = lambda done, points: None,
    **exploration: Any,
) -> Sweep:
    """Check ``spec`` at every point of the grid that `read_grid` makes of ``assignments``.

    ``exploration`` are the fields of `Options`. ``workers`` is the number of local processes, by default one for each
    core, and is ignored with ``address``. Each point is saved in ``results``, and a complete one is reused while its
    machine is unchanged. Raises SpecLoadError, FileError or SweepError.
    """
    options = Options(**exploration)
    function, name = (find_function(spec), spec) if isinstance(spec, str) else (spec, spec.__name__)
    try:
        grid = read_grid(parameters_of(function), assignments)
    except ParameterError as error:
        raise SpecLoadError(f"{name}: {error}") from None
    source, wanted = source_of(spec), grid.points()
    with ExitStack() as stack:
        journal = None if results is None else stack.enter_context(open_journal(Path(results)))
        done = {_key(p.parameters): p for p in _reusable(journal.points if journal else [], source, wanted, options)}
        notes: tuple[str, ...] = ()
        if journal and has_legacy(function) and LEGACY not in grid.values:
            missing = [{**each, LEGACY: "true"} for each in wanted if _key(each) not in done]
            if any(_reusable([p for p in journal.points if LEGACY not in p.parameters], source, missing, options)):
                # One table must not mix two versions of a spec.
                grid = Grid({**grid.values, LEGACY: ("true",)})
                wanted, notes = grid.points(), (legacy_warning(results, f"add {LEGACY}=false"),)
                done = {_key(p.parameters): p for p in _reusable(journal.points, source, wanted, options)}
        reused = len(done)
        progress(reused, len(wanted))
        if left := [each for each in wanted if _key(each) not in done]:
            workers = 1 if source.function else min(workers or cpu_count(), len(left))
            if options.max_memory is None and address is None:
                options = replace(options, max_memory=default_budget() // workers)
            stack.enter_context(workers_of(backend, workers, address))
            # joblib warns of the cancelled points if an error ends the loop below.
            stack.enter_context(warnings.catch_warnings())
            warnings.filterwarnings("ignore", r"\d+ tasks ", UserWarning)
            parallel = Parallel(return_as="generator_unordered", batch_size=1)
            arriving = parallel(delayed(check_point)(source, each, options) for each in left)
            for point in stack.enter_context(closing(arriving)):
                if journal is not None:
                    journal.add(point)
                done[_key(point.parameters)] = point
                progress(len(done), len(wanted))
    return Sweep(name, grid, tuple(done[_key(each)] for each in wanted), reused, notes)


def _key(parameters: Mapping[str, str]) -> frozenset[tuple[str, str]]:
    return frozenset(parameters.items())


def _key_in_any_version(parameters: Mapping[str, str]) -> frozenset[tuple[str, str]]:
    return _key({name: value for name, value in parameters.items() if name != LEGACY})


def _reusable(
    kept: Sequence[Point], source: Source, wanted: Sequence[Mapping[str, str]], options: Options
) -> Iterator[Point]:
    known: dict[frozenset[tuple[str, str]], dict[str, Point]] = {}
    for point in kept:
        if point.complete:
            known.setdefault(_key_in_any_version(point.parameters), {})[point.digest] = point
    for parameters in wanted:
        if by_digest := known.get(_key_in_any_version(parameters)):
            try:
                stored = stored_point(source.machine(assignments_of(parameters)), options, by_digest)
            except SpecLoadError:
                continue  # a worker will report it as invalid
            if stored is not None:
                yield replace(stored, parameters=parameters)
