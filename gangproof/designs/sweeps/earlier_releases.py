"""Reuses the points that an earlier release has stored in a results file.

Today's points are found by `digest_of`. An earlier release computed another digest for the same machine, and may have
checked less. So `upgraded_point` finds such a point, and returns it only if a check would still give that answer. If
the bundled spec itself has changed since, `earlier_point` returns the answer for the spec of that release.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any, Final

from gangproof.designs.sweeps.points import Options, Point, settings_text, stamp_of
from model.explore import Exploration
from model.explore.coverage.audit import passes_audit
from model.explore.coverage.endless import Signs, is_shipped, must_reach_its_end, shows_a_sign
from model.language import Machine
from model.language.storage.digest import accepted_digests, accepted_texts, digest_of_text
from model.language.storage.digest import digest as machine_digest
from model.language.storage.kept_checks import as_in_release_0_8
from model.language.storage.lineage import FIRST_STAMPED, Stamp, present_release
from model.lowering.grounding import Grounder
from model.lowering.trivial import follows_from, is_audited

_FIRST_VERSION: Final = "0.1.0"
_UNSTAMPED_VERSIONS: Final = (FIRST_STAMPED, "0.2.0", _FIRST_VERSION)
_LAST_WITH_LEGACY: Final = (0, 11, 0)  # up to this release, ``legacy=true`` wrote points without a stamp
_NOT_OF: Final = "not of "  # `gangproof migrate` writes this, and the names of specs, in place of a wording
_SAMPLED_STATES: Final = 100_000


def with_missing_fields(row: dict[str, Any]) -> dict[str, Any]:
    """Return a line of the results file with the fields that earlier releases did not write."""
    return {"changes": "", "wording": "", "release": "", **row}


def upgraded_point(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the point of ``machine`` under an earlier form of its digest, unless a check would now give another."""
    point = _with_digest(machine, options, by_digest) or _before_renewal(machine, options, by_digest)
    if point is None:
        return None
    # The search of that release may not have looked for a hidden deadlock.
    if point.verdict == "holds" and _may_hide_a_deadlock(machine):
        return None
    # Releases before 0.3.0 called a property vacuous if it follows from the ranges of its variables.
    is_vacuous = any(is_audited(each) and point.properties.get(each.name) == "vacuous" for each in machine.properties)
    if point.release or not is_vacuous:
        return point
    prefix = f"{FIRST_STAMPED} {settings_text(machine, options)}"
    return point if point.digest == machine_digest(machine, prefix) else None


def _digests_of(machine: Machine, options: Options, releases: Iterable[str]) -> Iterator[str]:
    """Yield every digest that this release, one of ``releases`` or one without a stamp may have given ``machine``."""
    texts = accepted_texts(machine)
    text = next(texts)
    settings = settings_text(machine, options)
    for release in dict.fromkeys((present_release(), *releases, *_UNSTAMPED_VERSIONS)):
        if not is_shipped(machine):
            yield digest_of_text(f"{release} must end: {must_reach_its_end(machine)} {settings}{text}")
        yield digest_of_text(f"{release} {settings}{text}")
    for with_docstrings in texts:
        yield digest_of_text(f"{_FIRST_VERSION} {settings}{with_docstrings}")


def _with_digest(machine: Machine, options: Options, by_digest: Mapping[str, Point]) -> Point | None:
    """Return the point of ``machine``. One that predates the audit needs a short search to confirm it."""
    releases = [point.release for point in by_digest.values() if point.release]
    if digest := next(filter(by_digest.__contains__, _digests_of(machine, options, releases)), None):
        return by_digest[digest]
    if options.only or not all(each.must_fire for each in machine.actions):
        return None
    digests = accepted_digests(machine, f"{_FIRST_VERSION} {options.symmetry} ")
    point = next((by_digest[each] for each in digests if each in by_digest), None)
    return point if point and passes_audit(Exploration(machine, max_states=_SAMPLED_STATES, threads=1).search) else None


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
    if (today := stamp_of(machine, options)) is None:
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
