"""The effects of a change as text, for ``what-if`` and for a review of two inputs."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Final

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Question
from gangproof.output.text import counted, paragraph
from gangproof.placements.wording.placement import caveats_text
from gangproof.review.causes import about, cause_key
from gangproof.review.change import Change
from gangproof.review.difference import Changes
from reference.cluster import Reason
from reference.errors import one_line, series

_SHOWN: Final = 8
_STATES: Final = {
    "blocked": "blocked (waiting for other work does not help)",
    Outlook.WAIT.value: "waits for other work",
    Outlook.STUCK.value: "blocked by work that cannot finish",
    Outlook.NEVER.value: "cannot start even alone",
    Outlook.EXTERNAL.value: "waits for a user or controller",
}
"""The states of a gang whose names in JSON do not explain themselves."""


def effects_text(changed: Changes, *, verbose: bool = False) -> str:
    """Return the effects, regressions first. Gangs that change alike for one cause share a line, unless ``verbose``."""
    groups: dict[Hashable, list[Change]] = {}
    for number, each in enumerate(changed.effects):
        groups.setdefault(number if verbose or each.kind != "gang" else _key(each), []).append(each)
    shown = list(groups.values())[: None if verbose else _SHOWN]
    lines = [f"{counted(len(changed.effects), 'effect')}, {counted(len(changed.regressions), 'regression')}"]
    lines += map(_effect, shown)
    if rest := [each for own in list(groups.values())[len(shown) :] for each in own]:
        worse = counted(sum(each.regression for each in rest), "regression")
        lines.append(f"... and {counted(len(rest), 'more effect')} ({worse}); --verbose lists all")
    return _wrapped(lines)


def _key(change: Change) -> Hashable:
    reason = Reason.of(change.why)
    return change.before, change.after, change.regression, cause_key(reason) if reason.details else reason


def _effect(alike: Sequence[Change]) -> str:
    first = alike[0]
    if first.kind in ("property", "future"):
        name = f"'{Question(first.name).title}'"
        if first.kind == "future":
            name += " with more gangs"
    else:
        kind = f"{first.kind}s" if len(alike) > 1 else first.kind
        name = f"{kind} {series([each.name for each in alike], 3)}"
    before, after = (_STATES.get(each, each) for each in (first.before, first.after))
    text = f"{'!' if first.regression else '-'} {name}: {before} -> {after}"
    if not first.why:
        return text
    return f"{text}. For example, {about(first.name, first.why)}" if alike[1:] else f"{text}: {first.why}"


def doubts_text(changed: Changes, caveat_limit: int | None = None) -> str:
    """Return what may hide other effects."""
    sides: dict[str, list[str]] = {}
    for side, review in (("before", changed.before), ("after", changed.after)):
        undecided = [] if review.decided or review.timeout else ["a check or the optimum is undecided"]
        for caution in dict.fromkeys((*undecided, *review.cautions)):
            sides.setdefault(caution, []).append(side)
    lines = [f"caution, {' and '.join(own)}: {caution}" for caution, own in sides.items()]
    lines += [f"not checked: {each.summary}" for each in changed.after.not_checked[:1]]
    return "\n".join(filter(None, (_wrapped(lines), caveats_text(changed.after.caveats, caveat_limit))))


def _wrapped(lines: Sequence[str]) -> str:
    return "\n".join(paragraph(one_line(line), indent="  ") for line in lines)
