"""Puts the parts of a step into lines: what each pass of a loop has written, and which facts have decided that.

    for job1: nothing changes
      not may_take: in_leaf(leaf1, stays) = 1 <= 1 = deserved[leaf1]
    for job2: runs[job2] = false

A step that fires and one that is blocked after its loop are told alike.
"""

import itertools
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Final

from model.explain.decisions import Part, pick_of
from model.explain.edits import CHANGED
from model.explain.facts import Fact
from model.language import Action, Const, Symbol
from model.language.terms.definitions import stage_of
from model.results.story import Reason, marked
from model.results.trace import NamedState, is_generated, named_state, show
from model.semantics import Semantics, State

_MAX_FACTS: Final = 4
"""Of one pass. With the next two limits, a step takes at most a screen."""
_MAX_PASSES: Final = 5
_MAX_CHANGES: Final = 16
_MAX_TESTS: Final = 2
"""Behind the name of one guard or helper."""


class Notes:
    """Writes the lines about the steps of one machine."""

    def __init__(self, semantics: Semantics) -> None:
        self._semantics = semantics

    def has_writes_by_pass(self, parts: list[Part]) -> bool:
        """Return whether a loop has written something, in few enough passes for the notes to show all writes."""
        writing = [part for part in parts if self._written(part)]
        return any(part.title for part in writing) and len(writing) <= _MAX_PASSES

    def of(
        self, action: Action, parts: list[Part], details: Callable[[Fact], Iterable[str]], *, has_all_writes: bool
    ) -> Iterator[Reason]:
        """Tell each part that writes or decides something new. Of many passes, those that write come first.

        ``details`` gives the lines below a fact. ``has_all_writes`` adds the writes outside the loops.
        """
        listed = [
            part
            for part in _without_repeats(action, parts)
            if part.facts or part.remarks or self._written(part) or (part.title and self._written_locally(action, part))
        ]
        passes = sorted((part for part in listed if part.title), key=lambda part: not self._written(part))
        left_out = passes[_MAX_PASSES:]
        for part in listed:
            if part in left_out:
                continue
            if part.title:
                changes = self._written(part) or self._written_locally(action, part)
                order = [Reason(0, str(part.order))] if part.order and part.order.is_by_key and not changes else []
                heading = f"{part.title}: {changes or 'nothing changes'}"
                yield from section(heading, [*order, *_decided(action, part, details)])
            else:
                # Below the new values, the old ones would read as a contradiction.
                is_overwritten = part.before is parts[0].before and bool(self._written(part))
                yield from _decided(action, part, details, start=part.before if is_overwritten else None)
                if has_all_writes and (changes := self._written(part)):
                    yield Reason(0, changes)
        if more := len(left_out):
            yield Reason(0, f"and {more} more {'round' if more == 1 else 'rounds'} of the step's loop")

    def changes(self, before: NamedState, after: NamedState) -> str:
        """Return the new values."""
        changed = {name: value for name, value in after.items() if before[name] != value and not is_generated(name)}
        return few_changes([f"{name} = {show(value)}" for name, value in changed.items()])

    def _written(self, part: Part) -> str:
        size = len(self._semantics.cells)
        if part.before[:size] == part.after[:size]:
            return ""
        before, after = (named_state(self._semantics.machine, state[:size]) for state in (part.before, part.after))
        return self.changes(before, after)

    def _written_locally(self, action: Action, part: Part) -> str:
        """Return how a pass has changed the variables from ``local()``, such as ``victim[job1]`` or a running total."""
        machine = self._semantics.machine
        before, after = (self._semantics.local_values(state) for state in (part.before, part.after))
        old, new = ({machine.show_cell(cell): raw for cell, raw in values.items()} for values in (before, after))
        changes = set()
        for cell in (*before, *after):
            name, variable = machine.show_cell(cell), cell.variable
            if old.get(name) != new.get(name) and not (variable.is_generated or pick_of(action, variable)):
                changes.add(f"{name} = {machine.show(variable.domain, new.get(name, 0))}")
        return few_changes(sorted(changes))


def section(heading: str, lines: Iterable[Reason]) -> tuple[Reason, ...]:
    """Return ``lines`` below ``heading``."""
    return Reason(0, heading), *(replace(line, depth=line.depth + 1) for line in lines)


def few_changes(changes: list[str]) -> str:
    """Join the first of ``changes``, and count the others."""
    if len(changes) > _MAX_CHANGES:
        changes = [*changes[: _MAX_CHANGES - 1], f"and {len(changes) - _MAX_CHANGES + 1} more"]
    return "; ".join(changes)


def _decided(
    action: Action, part: Part, details: Callable[[Fact], Iterable[str]], start: State | None = None
) -> Iterator[Reason]:
    """If the state ``start`` is given, the facts about it say that they were true before the step."""
    tests = [fact for fact in part.facts if not fact.is_decision]
    follows_earlier = False
    for facts in filter(None, [tests, *([fact] for fact in part.facts if fact.is_decision)]):
        first = facts[0]
        is_earlier = not first.is_skip and all(_is_about(fact, start) for fact in facts)
        if is_earlier:
            opening = "and " if follows_earlier else "because, before this step, "
        else:
            opening = "" if first.is_skip else "because "
        follows_earlier = is_earlier
        if first.is_decision:
            yield from section(opening + first.stated_in(action), (Reason(0, text) for text in details(first)))
        else:
            yield Reason(0, opening + _tests_text(action, facts))
    yield from (Reason(0, text) for text in part.remarks[:_MAX_FACTS])


def _is_about(fact: Fact, state: State | None) -> bool:
    return fact.reasoner.state == state and not fact.reasoner.is_later and not stage_of(fact.expr)


def _tests_text(action: Action, tests: list[Fact]) -> str:
    """Plain tests share a line, which must not read like writes. A name stands for the many tests behind it."""
    texts = []
    for label, group in itertools.groupby(tests, lambda fact: fact.label):
        facts = list(group)
        if label and len(facts) > _MAX_TESTS:
            texts.append(label)
        else:
            texts.append((f"{label}: " if label else "") + " and ".join(fact.text for fact in facts))
    is_changed = any(fact.is_marked_in(action) for fact in tests)
    return marked("; ".join(texts), CHANGED if is_changed else "")


def _is_evident(fact: Fact) -> bool:
    """Whether it compares only the step's own numbers with literals, so that it would read "1 = 1"."""
    return bool(fact.sides) and all(isinstance(side, Symbol | Const) for side in fact.sides)


def _without_repeats(action: Action, parts: list[Part]) -> Iterator[Part]:
    """Drop the facts that an earlier part has stated, and keep only a few of the others in each part.

    The conditions that a variation has added have a much higher limit, because the answer is about them. Of the
    inherited conditions, those that read no state are dropped first.
    """
    told: set[object] = set()
    for part in parts:
        new = []
        for fact in part.facts:
            if (gist := fact.gist) not in told and not _is_evident(fact):
                told.add(gist)
                new.append(fact)
        inherited = [fact for fact in new if not fact.is_edit_of(action)]
        left_out = sorted(inherited, key=lambda fact: fact.is_constant)[_MAX_FACTS:]
        yield replace(part, facts=[fact for fact in new if fact not in left_out][: 3 * _MAX_FACTS])
