"""Checks one point of a grid, in a worker."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.designs.selection import restricted
from gangproof.designs.specs import UnknownPropertyError, check_properties
from gangproof.designs.sweeps.grid import assignments_of
from gangproof.designs.sweeps.source import Source
from gangproof.designs.verdict_text import reason_of
from model.explore import Exploration, explore
from model.explore.coverage.audit import passes_audit
from model.explore.coverage.endless import Signs, is_shipped, must_reach_its_end, shows_a_sign
from model.language import Machine, SpecError
from model.language.storage.digest import accepted_digests, accepted_texts, digest_of_text
from model.language.storage.digest import digest as machine_digest
from model.language.storage.kept_checks import as_in_release_0_8
from model.language.storage.lineage import FIRST_STAMPED, Stamp, present_release
from model.lowering.grounding import Grounder
from model.lowering.trivial import follows_from, is_audited
from model.results.verdict import Outcome
from specs._support.loading import SpecLoadError
from specs._support.subjects import subject_of
from specs._support.unread import UnreadParameter

EXIT_STATUS: Final = {"violated": 1, "invalid": 2, "unknown": 3, "vacuous": 4, "holds": 0}
"""By verdict, the worst first. Invalid means that the spec cannot be built with these parameters."""
_FIRST_VERSION: Final = "0.1.0"
_UNSTAMPED_VERSIONS: Final = (FIRST_STAMPED, "0.2.0", _FIRST_VERSION)
_LAST_WITH_LEGACY: Final = (0, 11, 0)  # up to this release, ``legacy=true`` wrote points without a stamp
_NOT_OF: Final = "not of "  # `gangproof migrate` writes this, and the names of specs, in place of a wording
_SAMPLED_STATES: Final = 100_000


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


def digests_of(machine: Machine, options: Options, releases: Iterable[str] = ()) -> Iterator[str]:
    """Yield the digest of all that a complete answer depends on, then its earlier forms. Limits are not part of it."""
    texts = accepted_texts(machine)
    text = next(texts)
    settings = _settings(machine, options)
    for release in dict.fromkeys((present_release(), *releases, *_UNSTAMPED_VERSIONS)):
        if not is_shipped(machine):  # ``# intended`` on a terminal condition changes this, but not the machine
            yield digest_of_text(f"{release} must end: {must_reach_its_end(machine)} {settings}{text}")
        yield digest_of_text(f"{release} {settings}{text}")
    for with_docstrings in texts:
        yield digest_of_text(f"{_FIRST_VERSION} {settings}{with_docstrings}")


def _settings(machine: Machine, options: Options) -> str:
    return f"{options.symmetry} {_audited(machine)}{_selection(machine, options)}"


def _selection(machine: Machine, options: Options) -> str:
    return f" only {sorted(set(machine.with_parts(options.only)))} " if options.only else ""


def _audited(machine: Machine) -> str:
    """Return which parts must check something. ``# intended`` and ``must_fire`` change this, but not the machine."""
    flags = [*map(is_audited, machine.properties), *(b.is_audited for a in machine.actions for b in a.blocks)]
    excused = [each.name for each in machine.actions if not each.must_fire]
    return (f"{flags} " if any(flags) else "") + " ".join(excused)


def stored_point(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the stored answer for ``machine``, unless a check would now give another."""
    point = _with_digest(machine, options, by_digest) or _before_renewal(machine, options, by_digest)
    if point is None or (machine.warnings and "holds" in point.properties.values()):
        return None
    # The search that gave an earlier form of the digest may not have looked for a hidden deadlock.
    if (
        point.verdict == "holds"
        and point.digest != next(digests_of(machine, options))
        and _may_hide_a_deadlock(machine)
    ):
        return None
    # Releases before 0.3.0 called a property vacuous if it follows from the ranges of its variables.
    is_vacuous = any(is_audited(each) and point.properties.get(each.name) == "vacuous" for each in machine.properties)
    if point.release or not is_vacuous:
        return point
    prefix = f"{FIRST_STAMPED} {_settings(machine, options)}"
    return point if point.digest == machine_digest(machine, prefix) else None


def _may_hide_a_deadlock(machine: Machine) -> bool:
    """Whether steps that go on for ever might hide a deadlock. A short search must rule that out."""
    if is_shipped(machine):
        return False
    search = Exploration(machine, max_states=_SAMPLED_STATES, threads=1, any_traces=True).search
    if search.complete:
        return shows_a_sign(search, machine, violated=())
    signs = Signs(search.program, Grounder(machine, search.program.graph), must_end=must_reach_its_end(machine))
    return signs.stuck is not search.program.graph.false or signs.end is not None


def _before_renewal(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the answer of release 0.8.0 for a variation whose checks have changed, if it decides today's too."""
    earlier = as_in_release_0_8(machine) if by_digest else None
    if earlier is None or (point := _with_digest(earlier, options, by_digest)) is None:
        return None
    checks = [claim for claim in earlier.properties if claim.is_generated]
    held = [check for check in checks if point.properties.get(check.name) == "holds"]
    if any(check not in held and check not in machine.properties for check in checks):
        return None
    if not all(follows_from(machine, claim, held) for claim in machine.properties if claim not in earlier.properties):
        return None
    needless = {check.name for check in checks} - {claim.name for claim in machine.properties}
    return replace(point, properties={name: told for name, told in point.properties.items() if name not in needless})


def earlier_point(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the stored answer for ``machine`` on an earlier release of its bundled spec."""
    if (today := _stamp(machine, options)) is None:
        return None
    for point in reversed(list(by_digest.values())):
        stamp = Stamp(point.changes, point.wording, point.release)
        if stamp.has_changes_of(today):
            if machine.warnings or not stamp.is_earlier_form_of(today):
                return None
            return replace(point, earlier_spec=point.release or FIRST_STAMPED)
    return None


def needs_migration(machine: Machine, point: Point) -> bool:
    """Return whether ``point`` lacks a whole stamp, and no migration has found that it is of another spec."""
    if machine.bundled is None:
        return False
    if point.wording.startswith(_NOT_OF):
        return machine.name not in point.wording.removeprefix(_NOT_OF).split()
    release = tuple(map(int, re.findall(r"\d+", point.release)))
    return not point.wording and release <= _LAST_WITH_LEGACY


def _stamp(machine: Machine, options: Options) -> Stamp | None:
    stamp = Stamp.of(machine)
    if stamp is None:
        return None
    settings = (" symmetry" if options.symmetry else "") + _selection(machine, options)
    return Stamp(stamp.changes + settings, stamp.wording + settings, stamp.release)


def _with_digest(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the point of ``machine``. One that predates the audit needs a short search to confirm it."""
    releases = [point.release for point in by_digest.values() if point.release]
    if digest := next(filter(by_digest.__contains__, digests_of(machine, options, releases)), None):
        return by_digest[digest]
    if options.only or not all(each.must_fire for each in machine.actions):
        return None
    digests = accepted_digests(machine, f"{_FIRST_VERSION} {options.symmetry} ")
    point = next((by_digest[each] for each in digests if each in by_digest), None)
    return point if point and passes_audit(Exploration(machine, max_states=_SAMPLED_STATES, threads=1).search) else None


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
    stamp = _stamp(machine, options) or Stamp("", "", present_release())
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
        next(digests_of(machine, options)),
        stamp.changes,
        stamp.wording,
        stamp.release,
        about=subject_of(machine),
    )
