"""Checks one point of a grid, in a worker."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gangproof.designs.selection import restricted
from gangproof.designs.specs import UnknownPropertyError, check_properties
from gangproof.designs.sweeps.grid import assignments_of
from gangproof.designs.sweeps.source import Source
from gangproof.designs.verdict_text import reason_of
from model.explore import explore
from model.explore.coverage.endless import is_shipped, must_reach_its_end
from model.language import Machine, SpecError
from model.language.storage.digest import accepted_texts, digest_of_text
from model.language.storage.lineage import Stamp, present_release
from model.lowering.trivial import is_audited
from model.results.verdict import Outcome
from specs._support.loading import SpecLoadError
from specs._support.subjects import subject_of
from specs._support.unread import UnreadParameter

EXIT_STATUS: Final = {"violated": 1, "invalid": 2, "unknown": 3, "vacuous": 4, "holds": 0}
"""By verdict, the worst first. Invalid means that the spec cannot be built with these parameters."""


@dataclass(frozen=True, slots=True)
class Options:
    """The options of `model.explore.explore` for each point. Memory is in bytes, and time in seconds."""

    symmetry: bool = False
    max_states: int | None = None
    max_memory: int | None = None
    time_limit: float | None = None
    only: tuple[str, ...] = ()
    """The properties that count, or none for all."""


@dataclass(frozen=True, slots=True)
class Point:
    """The verdict at one point: holds, violated, unknown, vacuous or invalid.

    ``complete`` means that no limit was reached. ``digest`` identifies the machine that was checked.
    ``earlier_spec`` is None, unless the answer is about the bundled spec of that release and not about today's.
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
    wording: str = field(default="", metadata={"json": False})
    release: str = field(default="", metadata={"json": False})
    """With the two before it, the fields of a `Stamp`. Only the results file has them."""
    earlier_spec: str | None = None
    about: str = field(default="", compare=False)
    """What the spec models, in words."""

    @property
    def states_text(self) -> str:
        """The number of states, with a plus if a limit was reached. Empty for an invalid point."""
        return "" if self.verdict == "invalid" else f"{self.distinct_states:,}{'' if self.complete else '+'}"


def digest_of(machine: Machine, options: Options) -> str:
    """Return the digest of all that a complete answer depends on. Limits are not part of it."""
    settings = settings_text(machine, options)
    if not is_shipped(machine):  # ``# intended`` on a terminal condition changes this, but not the machine
        settings = f"must end: {must_reach_its_end(machine)} {settings}"
    return digest_of_text(f"{present_release()} {settings}{next(accepted_texts(machine))}")


def settings_text(machine: Machine, options: Options) -> str:
    """Return the part of a digest's text that the machine's own text lacks."""
    return f"{options.symmetry} {_audited(machine)}{_selection(machine, options)}"


def _selection(machine: Machine, options: Options) -> str:
    return f" only {sorted(set(machine.with_parts(options.only)))} " if options.only else ""


def _audited(machine: Machine) -> str:
    """Return which parts must check something. ``# intended`` and ``must_fire`` change this, but not the machine."""
    flags = [*map(is_audited, machine.properties), *(b.is_audited for a in machine.actions for b in a.blocks)]
    excused = [each.name for each in machine.actions if not each.must_fire]
    return (f"{flags} " if any(flags) else "") + " ".join(excused)


def stamp_of(machine: Machine, options: Options) -> Stamp | None:
    """Return what identifies a bundled spec across releases, or None for a user's own."""
    stamp = Stamp.of(machine)
    if stamp is None:
        return None
    settings = (" symmetry" if options.symmetry else "") + _selection(machine, options)
    return Stamp(stamp.changes + settings, stamp.wording + settings, stamp.release)


def check_point(source: Source, parameters: Mapping[str, str], options: Options) -> Point:
    """Explore one point on one core."""
    try:
        machine = source.machine(assignments_of(parameters))
        check_properties(machine, options.only)
        verdict = explore(
            machine,
            symmetry=options.symmetry,
            max_states=options.max_states,
            max_memory=options.max_memory,
            time_limit=options.time_limit,
            threads=1,
            coverage=True,  # as in `check`, it finds a deadlock behind steps that change nothing
        )
    except (SpecError, SpecLoadError, UnknownPropertyError, UnreadParameter) as error:
        return Point(parameters, "invalid", str(error))
    if options.only:
        verdict = restricted(machine, verdict, machine.with_parts(options.only))
    covered, properties = verdict.coverage, {p.name: p.outcome.value for p in verdict.properties}
    undecided = covered.budget or next((p.how for p in verdict.properties if p.outcome is Outcome.UNKNOWN), "")
    undecided = undecided or reason_of(verdict)
    stamp = stamp_of(machine, options) or Stamp("", "", present_release())
    return Point(
        parameters,
        verdict.outcome.value,
        undecided if verdict.outcome is Outcome.UNKNOWN else reason_of(verdict) or verdict.caution,
        properties,
        covered.distinct_states,
        covered.transitions,
        covered.depth,
        round(covered.seconds + covered.compile_seconds, 3),
        covered.complete and "unknown" not in properties.values() and verdict.audit.never_entered is not None,
        digest_of(machine, options),
        stamp.changes,
        stamp.wording,
        stamp.release,
        about=subject_of(machine),
    )
