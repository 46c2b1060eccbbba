"""Runs a sweep: reuses saved points, and sends the others to workers."""

import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

from joblib import Parallel, cpu_count, delayed

from gangproof.designs.specs import command_arguments
from gangproof.designs.sweeps.answer import SWEEP, sweep_blocks, sweep_rows
from gangproof.designs.sweeps.earlier_releases import earlier_point, needs_migration, upgraded_point
from gangproof.designs.sweeps.grid import Grid, assignments_of, read_grid
from gangproof.designs.sweeps.journal import open_journal
from gangproof.designs.sweeps.plot import plot
from gangproof.designs.sweeps.points import (
    EXIT_STATUS,
    Options,
    Point,
    check_point,
    digest_of,
)
from gangproof.designs.sweeps.record import SweepRecord
from gangproof.designs.sweeps.source import Source, source_of
from gangproof.output.answer import Answer, Json, to_json
from gangproof.output.document import Block
from gangproof.output.rows import Row
from gangproof.runtime.backends import workers_of
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.search.memory import default_budget
from model.language import Machine
from model.language.storage.upgrades import EARLIER, NeedsMigration, earlier_spec_warning, present_parameters
from model.results.doubts import ResultCode
from specs._support.loading import Instance, SpecLoadError
from specs._support.parameters import parameters_of
from specs._support.subjects import subject_of

_MAX_NAMED: Final = 10


@dataclass(frozen=True, slots=True)
class Sweep(Answer, SweepRecord):
    """``points`` are in the order of the grid. ``reused`` of them were read from the results file."""

    json_format = Json("sweep", SWEEP)

    @property
    def exit_status(self) -> int:
        """That of the worst verdict."""
        return EXIT_STATUS[self.worst.verdict]

    @property
    def rows(self) -> list[Row]:
        """One row for each point, for ``pandas.DataFrame``. The columns are those of the file ``csv``."""
        return sweep_rows(self)

    def document(self, *, symmetry: bool = False) -> Iterator[Block]:
        """Yield the answer. ``symmetry`` is for the command that it suggests."""
        return sweep_blocks(self, symmetry=symmetry)

    def to_json(self) -> dict[str, Any]:
        """Return the output of ``gangproof sweep --json``."""
        return to_json(self)

    def _repr_svg_(self) -> str:
        return plot(self.spec, self.grid, self.points)


def sweep(
    spec: str | Callable[..., Machine] | Instance,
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
    instance = Instance.parse(spec)
    function = instance.function
    with instance.reading_parameters():
        grid = read_grid(parameters_of(function), assignments)
    source, wanted = source_of(instance.spec), grid.points()
    with ExitStack() as stack:
        journal = None if results is None else stack.enter_context(open_journal(Path(results)))
        found, unmigrated = _stored(journal.points if journal else [], source, wanted, options)
        done = {_key(point.parameters): point for point in (*found, *unmigrated)}
        notes = tuple(_warnings(found, grid, results))
        reused = len(found)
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
    if unmigrated:
        cause = f"today's spec did not give {len(unmigrated):,} of its results"
        advice = NeedsMigration(results, cause, command_arguments(instance)[:1])
        # A violation that was just found is an answer, whatever the old results say.
        if not any(done[_key(each)].verdict == "violated" for each in left):
            raise advice
        notes += (Diagnostic.note(ResultCode.EARLIER_RELEASE, str(advice)),)
    return Sweep(instance.name, grid, tuple(done[_key(each)] for each in wanted), reused, notes, options.only)


def _key(parameters: Mapping[str, str]) -> frozenset[tuple[str, str]]:
    return frozenset(parameters.items())


def _stored(
    kept: Sequence[Point], source: Source, wanted: Sequence[Mapping[str, str]], options: Options
) -> tuple[list[Point], list[Point]]:
    """Return the points that are reused, and an unknown point for each that needs a migration first."""
    known: dict[frozenset[tuple[str, str]], dict[str, Point]] = {}
    # Of two earlier specs the later point wins, so those that asked for the oldest spec come first.
    for point in sorted(kept, key=lambda point: point.parameters.get("legacy") != "true"):
        if point.complete:
            known.setdefault(_key(present_parameters(point.parameters, wanted[0])), {})[point.digest] = point
    reused, unmigrated = [], []
    for parameters in wanted:
        if not (by_digest := known.get(_key(present_parameters(parameters, wanted[0])))):
            continue
        try:
            machine = source.machine(assignments_of(parameters))
        except SpecLoadError:
            continue  # a worker will report it as invalid
        if stored := _stored_point(machine, options, by_digest):
            reused.append(replace(stored, parameters=parameters, about=subject_of(machine)))
        elif earlier := earlier_point(machine, options, by_digest):
            reused.append(replace(earlier, parameters=parameters, about=EARLIER))
        elif any(needs_migration(machine, point) for point in by_digest.values()):
            unmigrated.append(Point(parameters, "unknown", "its stored result needs a migration"))
    return reused, unmigrated


def _stored_point(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the stored answer for ``machine``, unless a check would now give another."""
    point = by_digest.get(digest_of(machine, options)) or upgraded_point(machine, options, by_digest)
    if point is None or (machine.warnings and "holds" in point.properties.values()):
        return None
    return point


def _warnings(reused: Sequence[Point], grid: Grid, results: object) -> Iterator[Diagnostic]:
    """Name the points that are about an earlier spec. All others are about today's."""
    varying = [name for name, values in grid.values.items() if len(values) > 1] or list(grid.values)
    for release in dict.fromkeys(point.earlier_spec for point in reused if point.earlier_spec):
        points = [point for point in reused if point.earlier_spec == release]
        named = [" ".join(f"{name}={point.parameters[name]}" for name in varying) for point in points[:_MAX_NAMED]]
        if len(points) > _MAX_NAMED:
            named.append(f"{len(points) - _MAX_NAMED:,} more")
        subject = f"The result in {results} for {'; '.join(named) or 'the defaults'}"
        message = earlier_spec_warning(subject, release, "use a new results file")
        yield Diagnostic.note(ResultCode.EARLIER_RELEASE, message)
