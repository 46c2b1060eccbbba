"""The blocks about coverage and vacuity."""

from collections.abc import Iterator, Sequence

from gangproof.output.document import Block, Bullets, Duration, Heading, Lines, Section, Table, Timed
from gangproof.runtime.english import counted
from model.results.coverage import BlockedAction, Conjunct, Taken, Unseen
from model.results.vacuity import Vacuity

_UNCHANGED_SHOWN = 10
_VARIABLES_SHOWN = 10
_VALUES_SHOWN = 10


def why_never(blocked: BlockedAction, *, with_places: bool) -> Block:
    """Return the fewest conditions of an action that are never true together."""
    among = _among(blocked)
    texts = [_condition(conjunct) if with_places else conjunct.condition for conjunct in blocked.conjuncts]
    if not blocked.never_together:
        title = f"{blocked.action} needs all of these conditions, but they are never true together{among}:"
        return Section(title, [Bullets(texts)])
    if alone := [texts[numbers[0]] for numbers in blocked.never_together if len(numbers) == 1]:
        which = "this condition, which is" if len(alone) == 1 else "these conditions, which are"
        return Section(f"{blocked.action} needs {which} never true{among}:", [Bullets(alone)])
    conditions = [texts[number] for number in blocked.never_together[0]]
    return Section(
        f"{blocked.action} needs these conditions, which are never true together{among}:", [Bullets(conditions)]
    )


def _among(blocked: BlockedAction) -> str:
    is_whole = blocked.looked_at == blocked.instances
    return "" if is_whole else f" in the first {blocked.looked_at:,} combinations of arguments"


def unseen_blocks(unseen: Unseen) -> Iterator[Block]:
    """Yield the blocked actions with the counts for each condition, and the unused values."""
    yield from (Lines(_blocked(blocked)) for blocked in unseen.blocked)
    yield never_taken_text(unseen.values)


def never_taken_text(values: Sequence[Taken]) -> Block:
    """Return a sentence on the declared values that no state has, if there are any."""
    never = never_taken(values)
    return Lines([f"Values that never occur: {never}."] if never else [])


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
    head = (
        f"{blocked.action} never happens. Of {counted(blocked.cases, 'attempt')}, this many failed on each condition:"
    )
    rows = [(f"{c.false:,}", f"{c.alone:,}", _condition(c)) for c in blocked.conjuncts]
    parts: list[Block] = [head, Table(["false", "only this one false", "condition"], rows)]
    among = _among(blocked)
    for chosen in blocked.never_together[:3]:
        clauses = " and ".join(blocked.conjuncts[n].condition for n in chosen)
        how = "Never true" if len(chosen) == 1 else "Never true together"
        parts.append(f"{how}{among}: {clauses}.")
    nearest = max(blocked.conjuncts, key=lambda c: c.nearest_states, default=None)
    if nearest is not None and nearest.nearest:
        call = f"{blocked.action}({', '.join(value for _, value in nearest.nearest)})"
        parts.append(f"{call} comes closest to happening: only {nearest.condition} is false.")
    return parts


def _condition(conjunct: Conjunct) -> str:
    return f"{conjunct.condition} ({conjunct.at})"


def vacuity_blocks(vacuity: Vacuity) -> Iterator[Block]:
    """Yield the mutant that violates each property, the vacuous properties, and the equivalent mutants."""
    yield Timed(
        f"The check tried {vacuity.tried:,} of {vacuity.mutants:,} mutants, which are small deliberate mistakes",
        Duration(vacuity.seconds),
        ".",
    )
    yield Table(("property", "violated by"), [(broken.property, broken.mutant) for broken in vacuity.broken])
    accepted = [name for name in vacuity.unbroken if name in vacuity.accepted]
    for title, names in (
        ("No mutant violates", [name for name in vacuity.unbroken if name not in accepted]),
        ("No mutant violates these either, but they are built in or marked as intended", accepted),
        (f"Undecided ({vacuity.budget})", vacuity.undecided),
        ("Not tested, because they do not hold", vacuity.not_asked),
    ):
        if names:
            yield Lines([f"{title}: {', '.join(names)}."])
    if vacuity.unchanged:
        equivalent = _some(vacuity.unchanged, _UNCHANGED_SHOWN)
        yield Lines([Heading("These mutants change no state and no step"), Bullets(equivalent)])
