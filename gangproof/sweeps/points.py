"""Checks one point of a grid, in a worker."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from importlib.metadata import version
from typing import TYPE_CHECKING, Final

from gangproof._aliases import moved_names
from gangproof.render.verdict import reason_of
from gangproof.sweeps.grid import assignments_of
from gangproof.sweeps.source import Source
from model.explore import Exploration, explore
from model.explore.coverage.audit import passes_audit
from model.language import Machine, SpecError
from model.language.digest import accepted_digests
from model.language.lineage import changes_digest
from model.language.released.history import earlier_versions
from model.language.released.versions import Release
from model.lowering.trivial import is_audited
from model.verdict import Outcome
from specs._support.loading import SpecLoadError

EXIT_STATUS: Final = {"violated": 1, "invalid": 2, "unknown": 3, "vacuous": 4, "holds": 0}
"""By verdict, the worst first. Invalid means that the spec cannot be built with these parameters."""
_FIRST_VERSION: Final = "0.1.0"
_SAMPLED_STATES: Final = 100_000


@dataclass(frozen=True, slots=True)
class Options:
    """The options of `model.explore.explore` for each point. Memory is in bytes, and time in seconds."""

    symmetry: bool = False
    max_states: int | None = None
    max_memory: int | None = None
    time_limit: float | None = None


@dataclass(frozen=True, slots=True)
class Point:
    """The verdict at one point: holds, violated, unknown, vacuous or invalid.

    ``complete`` means that no limit was reached. ``digest`` identifies the machine that was checked.
    """

    parameters: Mapping[str, str]
    verdict: str
    reason: str
    properties: Mapping[str, str] = field(default_factory=dict)
    distinct_states: int = 0
    transitions: int = 0
    depth: int = 0
    seconds: float = 0.0
    complete: bool = False
    digest: str = ""
    changes: str = field(default="", metadata={"json": False})
    """Identifies the user's changes to a bundled spec. Only the results file has it."""

    @property
    def states_text(self) -> str:
        """The number of states, with a plus if a limit was reached. Empty for an invalid point."""
        return "" if self.verdict == "invalid" else f"{self.distinct_states:,}{'' if self.complete else '+'}"


def digests_of(machine: Machine, options: Options) -> Iterator[str]:
    """Yield the digest of all that a complete answer depends on, then its earlier forms. Limits are not part of it."""
    for release in dict.fromkeys((version("gangproof"), Release.THIRD.value, Release.SECOND.value, _FIRST_VERSION)):
        yield from accepted_digests(machine, f"{release} {options.symmetry} {_audited(machine)}")


def _audited(machine: Machine) -> str:
    """Return which parts must check something. ``# intended`` and ``must_fire`` change this, but not the machine."""
    flags = [*map(is_audited, machine.properties), *(b.is_audited for a in machine.actions for b in a.blocks)]
    excused = [each.name for each in machine.actions if not each.must_fire]
    return (f"{flags} " if any(flags) else "") + " ".join(excused)


def stored_point(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the stored answer for ``machine``, unless a check would now give another."""
    point = _with_digest(machine, options, by_digest)
    if point is None or (machine.warnings and "holds" in point.properties.values()):
        return None
    # Earlier releases called a property vacuous if it follows from the ranges of its variables.
    is_vacuous = any(is_audited(each) and point.properties.get(each.name) == "vacuous" for each in machine.properties)
    return None if is_vacuous and point.digest != next(digests_of(machine, options)) else point


def earlier_point(
    machine: Machine, options: Options, by_digest: Mapping[str, Point]
) -> tuple[Point, Release | None] | None:
    """Return the stored answer for ``machine`` on an earlier release of its bundled spec, and the release."""
    if machine.bundled is None:
        return None
    changes = _changes(machine, options)
    for point in reversed(list(by_digest.values())):
        if point.changes == changes and not machine.warnings:
            return point, None
    for old, release in earlier_versions(machine):
        if (found := stored_point(old, options, by_digest)) is not None:
            return found, release
    return None


def _changes(machine: Machine, options: Options) -> str:
    changes = changes_digest(machine)
    return "" if changes is None else changes + " symmetry" * options.symmetry


def _with_digest(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the point of ``machine``. One that predates the audit needs a short search to confirm it."""
    if digest := next(filter(by_digest.__contains__, digests_of(machine, options)), None):
        return by_digest[digest]
    if not all(each.must_fire for each in machine.actions):
        return None
    digests = accepted_digests(machine, f"{_FIRST_VERSION} {options.symmetry} ")
    point = next((by_digest[each] for each in digests if each in by_digest), None)
    return point if point and passes_audit(Exploration(machine, max_states=_SAMPLED_STATES, threads=1).search) else None


def check_point(source: Source, parameters: Mapping[str, str], options: Options) -> Point:
    """Explore one point on one core."""
    try:
        machine = source.machine(assignments_of(parameters))
        verdict = explore(
            machine,
            symmetry=options.symmetry,
            max_states=options.max_states,
            max_memory=options.max_memory,
            time_limit=options.time_limit,
            threads=1,
        )
    except (SpecError, SpecLoadError) as error:
        return Point(parameters, "invalid", str(error))
    covered, properties = verdict.coverage, {p.name: p.outcome.value for p in verdict.properties}
    undecided = covered.budget or next((p.how for p in verdict.properties if p.outcome is Outcome.UNKNOWN), "")
    return Point(
        parameters,
        verdict.outcome.value,
        undecided if verdict.outcome is Outcome.UNKNOWN else reason_of(verdict),
        properties,
        covered.distinct_states,
        covered.transitions,
        covered.depth,
        round(covered.seconds + covered.compile_seconds, 3),
        covered.complete and "unknown" not in properties.values() and verdict.never_entered is not None,
        next(digests_of(machine, options)),
        _changes(machine, options),
    )


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
