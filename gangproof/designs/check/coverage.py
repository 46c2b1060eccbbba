"""The blocks about coverage and vacuity."""

from collections.abc import Iterator, Sequence

from gangproof.output.document import Block, Bullets, Duration, Heading, Lines, Table, Timed
from gangproof.runtime.english import counted
from model.results.coverage import BlockedAction, Conjunct, Taken, Unseen
from model.results.vacuity import Vacuity

_UNCHANGED_SHOWN = 10
_VARIABLES_SHOWN = 10
_VALUES_SHOWN = 10


def unseen_blocks(unseen: Unseen) -> Iterator[Block]:
    """Yield the blocked actions and the unused values."""
    yield from (Lines(_blocked(blocked)) for blocked in unseen.blocked)
    if never := never_taken(unseen.values):
        yield Lines([f"Values never taken: {never}."])


def never_taken(values: Sequence[Taken]) -> str:
    """List the first unused values, as in ``held = 3, 5..7; phase = LOST``."""
    never = [taken for taken in values if taken.never]
    clauses = [
        f"{taken.variable} = {', '.join(_some(taken.never, _VALUES_SHOWN))}" for taken in never[:_VARIABLES_SHOWN]
    ]
    more = len(never) - _VARIABLES_SHOWN
    clauses += [f"and {counted(more, 'more variable')}, see --json"] if more > 0 else []
    return "; ".join(clauses)


def _some(clauses: Sequence[str], most: int) -> list[str]:
    more = len(clauses) - most
    return [*clauses[:most], f"and {more:,} more (see --json)"] if more > 0 else list(clauses)


def _blocked(blocked: BlockedAction) -> list[Block]:
    arguments = "argument" if blocked.instances == 1 else "combinations of arguments"
    of = "" if blocked.looked_at == blocked.instances else f" (the first {blocked.looked_at:,} were examined)"
    head = (
        f"{blocked.action} never fired, in {blocked.cases:,} cases: states times {blocked.instances:,} {arguments}{of}."
    )
    if blocked.instances == 1:
        head = f"{blocked.action} never fired, in {counted(blocked.cases, 'state')}."
    rows = [(f"{c.false:,}", f"{c.alone:,}", _condition(c)) for c in blocked.conjuncts]
    parts: list[Block] = [head, Table(["false", "only false one", "condition"], rows)]
    among = "" if blocked.looked_at == blocked.instances else f" in the first {blocked.looked_at:,} {arguments}"
    for chosen in blocked.never_together[:3]:
        clauses = " and ".join(blocked.conjuncts[n].condition for n in chosen)
        how = "Never true" if len(chosen) == 1 else "Never true together"
        parts.append(f"{how}{among}: {clauses}.")
    nearest = max(blocked.conjuncts, key=lambda c: c.nearest_states, default=None)
    if nearest is not None and nearest.nearest:
        call = f"{blocked.action}({', '.join(value for _, value in nearest.nearest)})"
        parts.append(f"Closest to firing: {call}, where only {nearest.condition} is false.")
    return parts


def _condition(conjunct: Conjunct) -> str:
    return f"{conjunct.condition} ({conjunct.at})"


def vacuity_blocks(vacuity: Vacuity) -> Iterator[Block]:
    """Yield the mutant that violates each property, the vacuous properties, and the equivalent mutants."""
    yield Timed(f"{vacuity.tried:,} of {vacuity.mutants:,} mutants tried", Duration(vacuity.seconds), ".")
    yield Table(("property", "violated by"), [(broken.property, broken.mutant) for broken in vacuity.broken])
    accepted = [name for name in vacuity.unbroken if name in vacuity.accepted]
    for title, names in (
        ("No mutant violates", [name for name in vacuity.unbroken if name not in accepted]),
        ("Built in or intended, and no mutant violates", accepted),
        (f"Undecided ({vacuity.budget})", vacuity.undecided),
        ("Skipped because they do not hold", vacuity.not_asked),
    ):
        if names:
            yield Lines([f"{title}: {', '.join(names)}."])
    if vacuity.unchanged:
        equivalent = _some(vacuity.unchanged, _UNCHANGED_SHOWN)
        yield Lines([Heading("Equivalent mutants (same states and steps)"), Bullets(equivalent)])
