"""Coverage and vacuity as text."""

from __future__ import annotations

from collections.abc import Sequence

from gangproof.output.text import counted, paragraph, table
from model.results.coverage import Blocked, Conjunct, Taken, Unseen
from model.results.vacuity import Vacuity

_UNCHANGED_SHOWN = 10
_VARIABLES_SHOWN = 10
_VALUES_SHOWN = 10


def unseen_text(unseen: Unseen) -> list[str]:
    """Return the lines about blocked actions and unused values."""
    parts: list[str] = []
    for blocked in unseen.blocked:
        parts += ["", *_blocked(blocked)]
    never = never_taken(unseen.values)
    if never:
        parts += ["", paragraph(f"Values never taken: {never}.", indent="  ")]
    return parts


def never_taken(values: Sequence[Taken]) -> str:
    """List the first unused values, as in ``held = 3, 5..7; phase = LOST``."""
    never = [taken for taken in values if taken.never]
    words = [f"{taken.variable} = {', '.join(_some(taken.never, _VALUES_SHOWN))}" for taken in never[:_VARIABLES_SHOWN]]
    more = len(never) - _VARIABLES_SHOWN
    words += [f"and {counted(more, 'more variable')}, see --json"] if more > 0 else []
    return "; ".join(words)


def _some(words: Sequence[str], most: int) -> list[str]:
    more = len(words) - most
    return [*words[:most], f"and {more:,} more (see --json)"] if more > 0 else list(words)


def _blocked(blocked: Blocked) -> list[str]:
    arguments = "argument" if blocked.instances == 1 else "combinations of arguments"
    of = "" if blocked.looked_at == blocked.instances else f" (the first {blocked.looked_at:,} were examined)"
    head = (
        f"{blocked.action} never fired, in {blocked.cases:,} cases: states times {blocked.instances:,} {arguments}{of}."
    )
    if blocked.instances == 1:
        head = f"{blocked.action} never fired, in {counted(blocked.cases, 'state')}."
    rows = [(f"{c.false:,}", f"{c.alone:,}", _condition(c)) for c in blocked.conjuncts]
    parts = [paragraph(head, indent="  "), table(["false", "only false one", "condition"], rows)]
    among = "" if blocked.looked_at == blocked.instances else f" in the first {blocked.looked_at:,} {arguments}"
    for chosen in blocked.never_together[:3]:
        words = " and ".join(blocked.conjuncts[n].condition for n in chosen)
        how = "Never true" if len(chosen) == 1 else "Never true together"
        parts.append(paragraph(f"{how}{among}: {words}.", indent="  "))
    nearest = max(blocked.conjuncts, key=lambda c: c.nearest_states, default=None)
    if nearest is not None and nearest.nearest:
        call = f"{blocked.action}({', '.join(value for _, value in nearest.nearest)})"
        parts.append(paragraph(f"Closest to firing: {call}, where only {nearest.condition} is false.", indent="  "))
    return parts


def _condition(conjunct: Conjunct) -> str:
    return f"{conjunct.condition} ({conjunct.at})"


def vacuity_text(vacuity: Vacuity) -> list[str]:
    """Return the mutant that violates each property, the vacuous properties, and the equivalent mutants."""
    head = f"{vacuity.tried:,} of {vacuity.mutants:,} mutants tried ({vacuity.seconds:.2f} s)."
    parts = ["", paragraph(head, indent="  ")]
    if vacuity.broken:
        rows = [(b.property, b.mutant) for b in vacuity.broken]
        parts += ["", table(["property", "violated by"], rows)]
    for title, names in (
        ("No mutant violates", [name for name in vacuity.unbroken if name not in vacuity.accepted]),
        (
            "Built in or intended, and no mutant violates",
            [name for name in vacuity.unbroken if name in vacuity.accepted],
        ),
        (f"Undecided ({vacuity.budget})", vacuity.undecided),
        ("Skipped because they do not hold", vacuity.not_asked),
    ):
        if names:
            parts += ["", paragraph(f"{title}: {', '.join(names)}.", indent="  ")]
    if vacuity.unchanged:
        parts += ["", "Equivalent mutants (same states and steps):"]
        parts += [paragraph(f"- {what}", indent="  ") for what in vacuity.unchanged[:_UNCHANGED_SHOWN]]
        more = len(vacuity.unchanged) - _UNCHANGED_SHOWN
        parts += [f"- and {more:,} more, see --json"] if more > 0 else []
    return parts


__all__ = ["never_taken", "unseen_text", "vacuity_text"]
