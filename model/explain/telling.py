"""Chooses what the story of a run says about its steps: which are folded, which are explained, and how briefly."""

from __future__ import annotations

import itertools
import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from model.explain.cast import constants_of
from model.explain.decisions import Part, parts_of
from model.explain.naming import Naming
from model.explain.reasons import Fact
from model.language import Action, Read
from model.language.printing.statements import doc_summary
from model.language.terms.components import Cell
from model.language.terms.types import BOOL, INT, domain_type
from model.language.terms.walking import walk
from model.semantics import Instance, Semantics, State
from model.story import Reason, Row, Story
from model.trace import NamedState, Trace, named_state, show, summary

_MAX_ROWS: Final = 20
"""With the headline and the ending, so many still fit on a screen or two. In a longer run, some steps are folded."""
_LAST_ROWS: Final = 14
"""Of a longer run without a loop, the last ones are kept."""
_RARE_ROWS: Final = 6
"""Of a longer loop, those of its rarest actions are kept. The others mostly open and close a cycle of the scheduler."""
_LONG_SERIES: Final = 3
"""Two equal calls are easier to follow in two rows, each with its own changes."""
_MAX_NOTES: Final = 30
"""Below all steps together. Later steps of a loop then show only their changes."""
_MAX_FACTS: Final = 4
"""Of one pass."""
_MAX_PASSES: Final = 5
_MAX_DOCS: Final = 3
_MAX_CALLS: Final = 12
_MAX_CALLS_IN_LOOP: Final = 4
_MAX_CHANGES: Final = 16
_BLANK: Final = {"0", "false", "none", "off", "[]", "{}"}


class Teller:
    """Tells a trace, whose steps are ``instances`` and whose raw states are ``states``.

    Without ``reads_guards`` it explains no step, because the guards are too large for the interpreter.
    """

    def __init__(
        self,
        semantics: Semantics,
        naming: Naming,
        trace: Trace,
        states: Sequence[State],
        instances: Sequence[Instance],
        *,
        reads_guards: bool,
    ) -> None:
        self._semantics, self._naming, self._trace = semantics, naming, trace
        self._states, self._instances = states, instances
        self._named = [trace.initial, *(step.state for step in trace.steps)]
        self._cells = {semantics.machine.show_cell(cell): cell for cell in semantics.cells}
        self._shapes: set[object] = set()
        self._notes_left = _MAX_NOTES if reads_guards else 0

    def story(self, ending: Sequence[Reason], key_steps: Collection[int] = (), *, explains_last: bool = True) -> Story:
        """Explain the steps of the loop, or else the last. The docstrings of the ``key_steps`` are quoted too."""
        last, start = len(self._trace), self._trace.loop_start
        if start is not None and start < last:
            steps = range(start + 1, last + 1)
            rows, loop = [self._folded(1, start)] if start else [], self._rows(steps, explained=steps, described=steps)
        else:
            steps = range(1, last + 1)
            explained = [last] if explains_last else []
            rows, loop = self._rows(steps, explained, sorted({*explained, *key_steps}, reverse=True)), []
        involved = {
            (symbol.domain, raw)
            for instance in self._instances
            for symbol, raw in zip(instance.action.symbols, instance.values, strict=True)
        }
        return Story(
            constants=constants_of(self._semantics.machine, involved),
            parameters=tuple(self._naming.parameters.items()),
            rows=(*self._start(), *rows),
            loop=tuple(loop),
            ending=tuple(ending),
        )

    def _start(self) -> list[Row]:
        """List the variables whose start a reader cannot guess: those that the spec leaves open, and amounts."""
        machine, initial = self._semantics.machine, self._trace.initial
        telling = set()
        for name, value in initial.items():
            variable = self._cells[name].variable if name in self._cells else None
            is_enum = variable is not None and domain_type(variable.domain) not in (INT, BOOL)
            if show(value) not in _BLANK and not is_enum:
                telling.add(name.partition("[")[0])
        for variable in machine.variables:
            if any(len(choice.values) > 1 for _, choice in machine.initial_choices(variable)):
                telling.add(variable.label)
        words = summary({name: value for name, value in initial.items() if name.partition("[")[0] in telling})
        return [Row(0, 0, "at the start", _few(words))] if words else []

    def _folded(self, first: int, last: int) -> Row:
        """Return one row with the calls of these steps. Outside the loop, it has the state that they lead to."""
        is_in_loop = self._trace.loop_start is not None and first > self._trace.loop_start
        groups = itertools.groupby(step.call for step in self._trace.steps[first - 1 : last])
        calls = [_repeated(call, len(list(same))) for call, same in groups]
        if len(calls) > (most := _MAX_CALLS_IN_LOOP if is_in_loop else _MAX_CALLS):
            calls[most // 2 : -most // 2] = ["..."]
        changes = "" if is_in_loop else self._changes(self._named[first - 1], self._named[last])
        return Row(first, last, ", ".join(calls), "", notes=(Reason(0, f"now {changes}"),) if changes else ())

    def _rows(self, steps: range, explained: Collection[int], described: Sequence[int]) -> list[Row]:
        """A long series of equal calls without decisions, such as ticks, shares a row."""
        calls = {number: self._trace.steps[number - 1].call for number in steps}
        starts = [number for number in steps if calls[number] != calls.get(number - 1)]
        kept = self._unfolded(steps, starts)
        series = (range(start, end) for start, end in itertools.pairwise([*starts, steps.stop]))
        repeats = {number for equal in series if len(equal) >= _LONG_SERIES for number in equal[1:]}
        docs: dict[Action, int] = {}
        for number in (number for number in described if number in kept):
            action = self._instances[number - 1].action
            if action.doc and len(docs) < _MAX_DOCS and not _is_clock(action):
                docs.setdefault(action, number)
        rows: list[Row] = []
        for is_kept, group in itertools.groupby(steps, kept.__contains__):
            numbers = list(group)
            if not is_kept:
                rows.append(self._folded(numbers[0], numbers[-1]))
                continue
            for number in numbers:
                row = self._row(number, is_explained=number in explained and self._notes_left > 0)
                if number in docs.values():
                    row = replace(row, doc=self._doc(self._instances[number - 1]))
                is_plain = not (row.notes or row.doc or self._trace.steps[number - 1].fault)
                if is_plain and number > numbers[0] and number in repeats and not rows[-1].notes:
                    row = self._merged(rows.pop(), row)
                rows.append(row)
        return rows

    def _unfolded(self, steps: range, starts: list[int]) -> Collection[int]:
        """Return the steps that are told one by one. Each of ``starts`` begins a series of equal calls."""
        if len(starts) <= _MAX_ROWS:
            return steps
        if self._trace.loop_start in (None, len(self._trace)):
            return range(starts[-_LAST_ROWS], steps.stop)
        actions = {number: self._trace.steps[number - 1].action for number in starts}
        counts, firsts = Counter(actions.values()), {action: number for number, action in reversed(actions.items())}
        return sorted(firsts.values(), key=lambda number: (counts[actions[number]], number))[:_RARE_ROWS]

    def _merged(self, earlier: Row, row: Row) -> Row:
        changes = self._changes(self._named[earlier.first - 1], self._named[row.last], self._instances[row.last - 1])
        calls = _repeated(row.calls, row.last - earlier.first + 1)
        return replace(earlier, last=row.last, calls=calls, changes=changes or "nothing changes")

    def _row(self, number: int, *, is_explained: bool) -> Row:
        instance, step = self._instances[number - 1], self._trace.steps[number - 1]
        parts = parts_of(self._semantics, self._naming, instance, self._states[number - 1]) if is_explained else []
        # A step that takes the same decisions as an earlier one, for other elements, needs no second telling.
        shape: tuple[object, ...] = tuple((id(fact.expr), fact.holds) for part in parts for fact in part.facts)
        orders = (order for part in parts for order in (part.order, *(fact.order for fact in part.facts)))
        shape += tuple(len(order.ties) for order in orders if order)
        is_told = not shape or shape in self._shapes
        self._shapes.add(shape)
        # The writes of a loop are told pass by pass, unless there are too many.
        writing = [part for part in parts if self._written(part)]
        is_by_pass = not is_told and any(part.title for part in writing) and len(writing) <= _MAX_PASSES
        notes = () if is_told else tuple(self._notes(number, parts, is_by_pass=is_by_pass))
        self._notes_left -= len(notes)
        if step.fault is not None:
            return Row(number, number, step.call, f"FAULT: {step.fault}", notes=notes)
        changes = self._changes(self._named[number - 1], step.state, instance) or "nothing changes"
        return Row(number, number, step.call, "" if is_by_pass else changes, notes=notes)

    def _notes(self, number: int, parts: list[Part], *, is_by_pass: bool) -> Iterator[Reason]:
        """Tell each part that writes or decides something new. Of many passes, those that write come first."""
        listed = [
            part
            for part in _without_repeats(parts)
            if part.facts or self._written(part) or (part.title and self._marked(part))
        ]
        passes = sorted((part for part in listed if part.title), key=lambda part: not self._written(part))
        left_out = passes[_MAX_PASSES:]
        for part in (part for part in listed if part not in left_out):
            changes, depth = self._written(part), int(bool(part.title))
            if part.title:
                changes = changes or self._marked(part)
                yield Reason(0, f"{part.title}: {changes or 'nothing changes'}")
            if part.order and part.order.is_by_key and not changes:
                yield Reason(1, str(part.order))
            for fact in part.facts:
                yield Reason(depth, str(fact))
                yield from (Reason(depth + 1, text) for text in self._stale(fact, number))
            if changes and is_by_pass and not part.title:
                yield Reason(0, changes)
        if more := len(left_out):
            yield Reason(0, f"and {more} more {'pass' if more == 1 else 'passes'}")

    def _stale(self, fact: Fact, number: int) -> Iterator[str]:
        """Name a tied key that reads only what no step has changed yet. The flaw may be that it is out of date."""
        machine = self._semantics.machine
        if not fact.order or self._trace.loop_start is not None:
            return
        for key in fact.order.ties:
            read = {part.variable for part in walk(key.expr) if isinstance(part, Read)}
            cells = [i for i, cell in enumerate(self._semantics.cells) if any(cell.variable is v for v in read)]
            if cells and all(state[i] == self._states[0][i] for state in self._states[:number] for i in cells):
                writers = [a.name for a in machine.actions if any(u.variable is v for u in a.updates for v in read)]
                names = ", ".join(sorted(variable.label for variable in read))
                yield f"{key.name} reads {names}, which {' or '.join(writers) or 'a step'} has not changed yet"

    def _doc(self, instance: Instance) -> str:
        """A parameter of one letter becomes its element, unless it is the word "a"."""
        given = dict(self._semantics.arguments(instance))
        letters = r"(?<![\w'.-])[b-z](?![\w-]|\.\w)"
        text = re.sub(letters, lambda letter: given.get(letter[0], letter[0]), doc_summary(instance.action.doc))
        return re.sub(r"(?i)\b([a-z]+) (\1\d+)", r"\2", text)  # "node node2"

    def _written(self, part: Part) -> str:
        size = len(self._semantics.cells)
        if part.before[:size] == part.after[:size]:
            return ""
        before, after = (named_state(self._semantics.machine, state[:size]) for state in (part.before, part.after))
        return self._changes(before, after)

    def _marked(self, part: Part) -> str:
        """Return how a pass has changed the marks on elements that last for one step, such as ``victim[job1]``."""
        before, after = (
            {self._semantics.machine.show_cell(cell) for cell in self._semantics.local_values(state) if _is_mark(cell)}
            for state in (part.before, part.after)
        )
        return "; ".join(f"{name} = {show(name in after)}" for name in sorted(before ^ after))

    def _changes(self, before: NamedState, after: NamedState, instance: Instance | None = None) -> str:
        """The indices of a cell are left out if they are just the arguments of the call."""
        changed = {name: value for name, value in after.items() if before[name] != value}
        cells = {name: self._cells[name] for name in changed if name in self._cells}
        counts = Counter(cell.variable.name for cell in cells.values())
        short = {
            name: cell.variable.label
            for name, cell in cells.items()
            if instance is not None and counts[cell.variable.name] == 1 and _is_implied(cell, instance)
        }
        return _few([f"{short.get(name, name)} = {show(value)}" for name, value in changed.items()])


def _without_repeats(parts: list[Part]) -> Iterator[Part]:
    """State each fact once, and at most a few in each part. Those about constants give way first."""
    told: set[object] = set()
    for part in parts:
        new = []
        for fact in part.facts:
            if (gist := fact.gist) not in told:
                told.add(gist)
                new.append(fact)
        kept = sorted(new, key=lambda fact: fact.is_constant)[:_MAX_FACTS]
        yield replace(part, facts=[fact for fact in new if fact in kept])


def _is_implied(cell: Cell, instance: Instance) -> bool:
    """Return whether the arguments of a call name one element of each sort of ``cell``, and that is its index."""
    arguments = [(symbol.domain, raw) for symbol, raw in zip(instance.action.symbols, instance.values, strict=True)]
    indices = zip(cell.variable.sorts, cell.indices, strict=True)
    return all([raw for domain, raw in arguments if domain is sort] == [index] for sort, index in indices)


def _is_mark(cell: Cell) -> bool:
    return bool(cell.indices) and not cell.variable.is_generated and domain_type(cell.variable.domain) == BOOL


def _is_clock(action: Action) -> bool:
    return action.name == "tick"


def _repeated(call: str, count: int) -> str:
    return f"{call} x{count}" if count > 1 else call


def _few(changes: list[str]) -> str:
    if len(changes) > _MAX_CHANGES:
        changes = [*changes[: _MAX_CHANGES - 1], f"and {len(changes) - _MAX_CHANGES + 1} more"]
    return "; ".join(changes)
