"""The effects of a change, for ``what-if`` and for a review of two inputs."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import TYPE_CHECKING, Final

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Question
from gangproof.output.document import (
    Details,
    Lines,
    Status,
    Table,
)
from gangproof.output.text import counted
from gangproof.placements.wording.placement import caveat_list
from gangproof.review.causes import about, cause_key
from gangproof.review.change import Change
from reference.cluster import Reason
from reference.errors import one_line, series

if TYPE_CHECKING:
    from gangproof.review.difference import Changes

_SHOWN: Final = 8
_STATES: Final = {
    "blocked": "blocked (waiting for other work does not help)",
    Outlook.WAIT.value: "waits for other work",
    Outlook.STUCK.value: "blocked by work that cannot finish",
    Outlook.NEVER.value: "cannot start even alone",
    Outlook.EXTERNAL.value: "waits for a user or controller",
}
"""The states of a gang whose names in JSON do not explain themselves."""


def effect_list(changed: Changes, *, verbose: bool = False) -> Lines:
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
    return Lines([*map(one_line, lines), Details("Every effect", lambda: [_effect_table(changed)])])


def _effect_table(changed: Changes) -> Table:
    rows = [
        (
            f"{effect.kind} {effect.name}",
            effect.before,
            effect.after,
            Status("worse") if effect.regression else "",
            effect.why,
        )
        for effect in changed.effects
    ]
    return Table(("effect on", "before", "after", "", "detail"), rows, may_be_cut=True)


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


def doubt_list(changed: Changes, caveat_limit: int | None = None) -> Lines:
    """Return what may hide other effects."""
    sides: dict[str, list[str]] = {}
    for side, review in (("before", changed.before), ("after", changed.after)):
        undecided = [] if review.decided or review.timeout else ["a check or the optimum is undecided"]
        for caution in dict.fromkeys((*undecided, *review.cautions)):
            sides.setdefault(caution, []).append(side)
    lines = [f"caution, {' and '.join(own)}: {caution}" for caution, own in sides.items()]
    lines += [f"not checked: {each.summary}" for each in changed.after.not_checked[:1]]
    return Lines([*map(one_line, lines), caveat_list(changed.after.caveats, caveat_limit)])
