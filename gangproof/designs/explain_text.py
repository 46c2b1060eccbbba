"""Explanations as text."""

from __future__ import annotations

from gangproof.designs.check.answer import with_spec_line
from gangproof.designs.explain import Explained
from gangproof.output.text import WIDTH, paragraph
from model.explain.guards import Enabling
from model.explain.reach import Reached
from model.results.story import filled
from model.results.trace import show, summary
from model.results.verdict import Outcome


def explained_text(result: Explained) -> str:
    """Return the text of ``explain``."""
    text = explanation_text(result.condition, result.reached, result.enabling, result.place)
    return with_spec_line(text, result.spec, result.about)


def explanation_text(condition: str | None, reached: Reached | None, enabling: Enabling | None, place: str) -> str:
    """Return the run to the state, and why the action is enabled there or not."""
    parts: list[str] = []
    if reached is not None:
        parts.append(paragraph(_headline(condition or "", reached)))
        if reached.trace is not None:
            parts += ["", reached.trace.table(WIDTH)]
            if reached.note is not None:
                parts += ["", paragraph(f"Note on this trace: {reached.note}.")]
    if enabling is not None:
        parts += [""] if parts else []
        parts += _guard(enabling, place)
    return "\n".join(parts)


def _headline(condition: str, reached: Reached) -> str:
    if reached.outcome is Outcome.UNKNOWN:
        return f"UNKNOWN: {condition}: {reached.how}."
    answer, rest = reached.how.split(maxsplit=1)
    return f"{answer.upper()} {rest}: {condition}"


def _guard(enabling: Enabling, place: str) -> list[str]:
    lines = [paragraph(f"{enabling.call} is {f'enabled {place}.' if enabling.enabled else f'blocked {place} by'}")]
    for guard in enabling.guards:
        if not guard.holds:
            lines += [text for line in guard.lines for text in filled(line.text, "  " * (line.depth + 1), WIDTH)]
            lines += filled(f"({guard.at} requires {guard.requirement})", "    ", WIDTH)
    if enabling.choices is not None:
        able, of = enabling.choices
        lines.append(f"It is enabled for {able or 'none'} of the {of} values of its choices.")
    if holding := [guard.requirement for guard in enabling.guards if guard.holds]:
        lines += ["", "Guards that hold:", *(line for text in holding for line in filled(text, "  ", WIDTH))]
    lines += ["", paragraph(f"State: {'; '.join(summary(enabling.state))}", indent="  ")]
    if enabling.fault is not None:
        lines += ["", paragraph(f"The step is an error in the spec: {enabling.fault}")]
    elif enabling.enabled:
        words = [f"{name}: {show(a)} -> {show(b)}" for name, (a, b) in enabling.effect.items()] or ["nothing"]
        lines += ["", "Changes:", *(paragraph(f"  {word}", indent="    ") for word in words)]
    return lines


__all__ = ["explanation_text"]
