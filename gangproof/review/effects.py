"""The effects of a change, for ``what-if`` and for a review of two inputs."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import TYPE_CHECKING, Final

from gangproof.analysis.diagnosis import Outlook
from gangproof.output.document import (
    Block,
    Details,
    Hint,
    Lines,
    Medium,
    Only,
    Status,
    Table,
)
from gangproof.placements.wording.placement import caveat_list
from gangproof.placements.wording.reasons import as_example, cause_sentence
from gangproof.review.causes import cause_key
from gangproof.review.change import Change
from gangproof.runtime.english import counted
from reference.cluster import Caveat, Reason
from reference.cluster.features import Feature
from reference.errors import one_line, series

if TYPE_CHECKING:
    from gangproof.review.build import Review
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


def paragraphs(texts: Iterable[str | Hint]) -> Lines:
    """Return the texts as a group of paragraphs, each on one line whatever the names in it."""
    return Lines([one_line(text) if isinstance(text, str) else text for text in texts])


def effect_list(changed: Changes, *, verbose: bool = False) -> Lines:
    """Return the effects, regressions first. Gangs that change alike for one cause share a line, unless ``verbose``."""
    groups: dict[Hashable, list[Change]] = {}
    for number, each in enumerate(changed.effects):
        groups.setdefault(number if verbose or each.kind != "gang" else _key(each), []).append(each)
    shown = list(groups.values())[: None if verbose else _SHOWN]
    lines = [_count_of_effects(changed)]
    lines += map(_effect, shown)
    blocks: list[Block] = list(map(one_line, lines))
    if rest := [each for own in list(groups.values())[len(shown) :] for each in own]:
        worse = counted(sum(each.regression for each in rest), "regression")
        blocks.append(
            Hint(f"... and {counted(len(rest), 'more effect')} ({worse})", command="To list them all, add --verbose")
        )
    table = _effect_table(changed)
    # A comment has no gutter in which "!" and "-" could be told apart.
    in_comment = Only(Medium.COMMENT, [blocks[0], table])
    return Lines([Only(~Medium.COMMENT, blocks), in_comment, Details("Every effect", lambda: [table])])


def _count_of_effects(changed: Changes) -> str:
    if not changed.effects:
        return "The review found no effect on a gang or a check."
    regressions = f"{counted(len(changed.regressions), 'regression')} (marked !)"
    return (
        f"The change has {counted(len(changed.effects), 'effect')}, "
        f"with {regressions if changed.regressions else 'no regression'}:"
    )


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
        name = f"check '{first.name.replace('_', ' ')}'"
        if first.kind == "future":
            name += " with more gangs"
    else:
        kind = f"{first.kind}s" if len(alike) > 1 else first.kind
        name = f"{kind} {series([each.name for each in alike], 3)}"
    before, after = (_STATES.get(each, each) for each in (first.before, first.after))
    text = f"{'!' if first.regression else '-'} {name}: {before} -> {after}"
    if not first.why:
        return text
    return f"{text}. {as_example(first.name, first.why) if alike[1:] else cause_sentence(first.why)}"


def _why_undecided(review: Review) -> str:
    why_unknown = review.draws.why_unknown if review.draws else ""
    return why_unknown or "a check or the search for the best placement has no answer, so an effect may be missing"


def is_about_answer(caveat: Caveat) -> bool:
    """Return false for the note that the solver ignores fair shares. A better placement comes with its own."""
    return caveat.subject != Feature.SHARES.value


def doubt_list(changed: Changes, caveat_limit: int | None = None, *, verbose: bool = False) -> Lines:
    """Return what may hide other effects."""
    sides: dict[str, list[str]] = {}
    for side, review in (("before", changed.before), ("after", changed.after)):
        has_caution = review.timeout or review.uncertain_gangs
        undecided = [] if review.decided or has_caution else [_why_undecided(review)]
        for caution in dict.fromkeys((*undecided, *review.cautions)):
            sides.setdefault(caution, []).append(side)
    lines = [f"caution, {' and '.join(own)}: {caution}" for caution, own in sides.items()]
    lines += [f"not checked: {each.summary}" for each in changed.after.not_checked[:1]]
    caveats = [caveat for caveat in changed.after.caveats if verbose or is_about_answer(caveat)]
    return Lines([*map(one_line, lines), caveat_list(caveats, caveat_limit)])
