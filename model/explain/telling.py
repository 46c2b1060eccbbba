"""Chooses what the story of a run says about its steps.

    1-9  submit(job1), begin(), ..., launch(node1)      a *fold*: many steps in one row
     10  restart(node1) [new]: phase = LOST             a step that a variation has added or changed
    11-13  tick() x3: clock = 3                         a series of equal calls
     14  admit(job1): phase = RUNNING
           "Admit a job that fits."                     the docstring of its action
           because fits(job1) is true                   its *notes*: what it has decided

The cause is mostly in the loop, or else in the last step. So those steps get notes, and the way there is folded if it
is long. A *notable* step gets a row and notes wherever it is: one that a variation has added or changed, and a timeout.
"""

import functools
import itertools
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from model.explain.blocked import awaited_calls, blocked_lines, is_timeout
from model.explain.cast import constants_of
from model.explain.decisions import Part, arguments_of, parts_of
from model.explain.edits import CHANGED
from model.explain.facts import Fact
from model.explain.notes import Notes, few_changes
from model.explain.original import Original
from model.explain.replayed import Replayed
from model.explain.terms import terms_text
from model.language import Action, Read
from model.language.printing.statements import doc_summary
from model.language.terms.types import BOOL, INT, domain_type
from model.language.terms.walking import walk
from model.results.story import Reason, Row, Story
from model.results.trace import show, summary

_MAX_ROWS: Final = 20
"""With the headline and the ending, so many still fit on a screen or two. In a longer run, some steps are folded."""
_LAST_ROWS: Final = 14
"""Of a longer run without a loop, the last ones are kept."""
_RARE_ROWS: Final = 6
"""Of a longer loop, those of its rarest actions are kept. The others mostly open and close a cycle of the scheduler."""
_MAX_EDITED_ROWS: Final = 8
"""If a variation's actions take more steps, only the first and the last of each are sure of a row."""
_MAX_COMPARED: Final = 200
"""Steps of changed actions that the unchanged spec takes too. Each may cost some milliseconds."""
_LONG_SERIES: Final = 3
"""Two equal calls are easier to follow in two rows, each with its own changes."""
_MAX_NOTES: Final = 30
"""Below all steps together. Later steps of a loop then show only their changes."""
_MAX_DOCS: Final = 3
"""More quotations would hide the run."""
_CALLS_IN_FOLD: Final = 12
_CALLS_IN_FOLD_OF_LOOP: Final = 4
"""A loop may have several folds, so each is shorter."""
_BLANK: Final = {"0", "false", "none", "off", "[]", "{}"}


def story_of(run: Replayed, ending: Sequence[Reason], key_steps: Collection[int], *, explains_last: bool) -> Story:
    """Tell ``run``. The ``ending`` refers to the ``key_steps``, so their docstrings are quoted."""
    last, start, teller = run.last, run.trace.loop_start, _Teller(run)
    if start is not None and start < last:
        rows = teller.rows(range(1, start + 1), kept=(), explained=(), quoted=())
        steps = range(start + 1, last + 1)
        loop = teller.rows(steps, kept=_kept_in_loop(run, steps), explained=steps, quoted=steps)
    else:
        steps = range(1, last + 1)
        explained = [last] if explains_last else []
        quoted = sorted({*explained, *key_steps}, reverse=True)
        rows, loop = teller.rows(steps, kept=_kept_at_end(run, steps), explained=explained, quoted=quoted), []
    return Story(
        constants=constants_of(
            run.semantics.machine, {element for each in run.instances for element in arguments_of(each)}
        ),
        parameters=tuple(run.naming.parameters.items()),
        rows=(*_start(run), *rows),
        loop=tuple(loop),
        ending=tuple(ending),
    )


def _start(run: Replayed) -> list[Row]:
    """List the variables whose start a reader cannot guess: those that the spec leaves open, and remarks."""
    machine, initial = run.semantics.machine, run.trace.initial
    enums = {machine.show_cell(c) for c in run.semantics.cells if domain_type(c.variable.domain) not in (INT, BOOL)}
    listed = {cell.partition("[")[0] for cell in initial if cell not in enums and show(initial[cell]) not in _BLANK}
    for variable in machine.variables:
        if any(len(choice.values) > 1 for _, choice in machine.initial_choices(variable)):
            listed.add(variable.label)
    words = summary({cell: value for cell, value in initial.items() if cell.partition("[")[0] in listed})
    return [Row(0, 0, "at the start", few_changes(words))] if words else []


def _series(run: Replayed, steps: Sequence[int]) -> list[list[int]]:
    """Split ``steps`` into series of equal calls."""
    return [list(same) for _, same in itertools.groupby(steps, lambda number: run.trace.steps[number - 1].call)]


def _kept_at_end(run: Replayed, steps: range) -> Collection[int]:
    series = _series(run, steps)
    return steps if len(series) <= _MAX_ROWS else range(series[-_LAST_ROWS][0], steps.stop)


def _kept_in_loop(run: Replayed, steps: range) -> Collection[int]:
    series = _series(run, steps)
    if len(series) <= _MAX_ROWS:
        return steps
    starts: dict[Action, list[int]] = {}
    for first, *_ in series:
        starts.setdefault(run.instances[first - 1].action, []).append(first)
    return [numbers[0] for numbers in sorted(starts.values(), key=len)[:_RARE_ROWS]]


class _Teller:
    """Writes the rows of a run in order. It remembers what it has explained, so that it does not repeat itself."""

    def __init__(self, run: Replayed) -> None:
        self._run, self._edits, self._notes = run, run.naming.edits, Notes(run.semantics)
        self._named = [run.trace.initial, *(step.state for step in run.trace.steps)]
        self._told: set[object] = set()
        self._notes_left = _MAX_NOTES

    def rows(self, steps: range, kept: Collection[int], explained: Collection[int], quoted: Sequence[int]) -> list[Row]:
        """Fold the ``steps`` that are neither ``kept`` nor notable. Of the ``quoted`` ones, the first few get a doc."""
        notable = self._notable(steps)
        shown = {*kept, *notable}
        edited = [number for number in notable if self._edits.mark(self._action(number))]
        with_doc = self._first_with_docs([number for number in (*edited, *quoted) if number in shown])
        rows: list[Row] = []
        for is_shown, group in itertools.groupby(steps, shown.__contains__):
            numbers = list(group)
            if not is_shown and len(numbers) > 1:
                rows.append(self._folded(numbers))
                continue
            for series in _series(self._run, numbers):
                own = [self._row(n, is_explained=is_shown and n in explained, is_notable=n in notable) for n in series]
                own = [replace(row, doc=self._doc(row.last)) if row.last in with_doc else row for row in own]
                rows += self._merged(own) if len(own) >= _LONG_SERIES else own
        return rows

    def _action(self, number: int) -> Action:
        return self._run.instances[number - 1].action

    def _notable(self, steps: range) -> list[int]:
        """Return the last of each timeout and the steps of a variation's actions, or those that tell most."""
        by_action: dict[Action, list[int]] = {}
        for number in steps:
            by_action.setdefault(self._action(number), []).append(number)
        found = {numbers[-1] for action, numbers in by_action.items() if is_timeout(action) and not _is_clock(action)}
        edited = []
        for action, numbers in by_action.items():
            if self._edits.mark(action) == CHANGED:  # many of its steps may do just what they did before
                edited.append([number for number in numbers if self._matters(number)] or numbers[:1])
            elif self._edits.mark(action):
                edited.append(numbers)
        if sum(map(len, edited)) > _MAX_EDITED_ROWS:
            edited = [[numbers[0], numbers[-1]] for numbers in edited]
        return sorted(found.union(*edited))

    def _matters(self, number: int) -> bool:
        """Return whether the unchanged spec has no such step, or the step writes a variable of the variation."""
        assert self._edits.base is not None
        inherited = {variable.name for variable in self._edits.base.variables}
        values = zip(self._run.semantics.cells, *self._run.states[number - 1 : number + 1], strict=True)
        writes_own = any(before != after and cell.variable.name not in inherited for cell, before, after in values)
        return writes_own or bool(self._without_change.get(number))

    @functools.cached_property
    def _without_change(self) -> dict[int, tuple[Reason, ...]]:
        """For the steps of changed actions, what the unchanged spec would do instead."""
        run = self._run
        changed = [n for n in range(1, run.last + 1) if self._edits.mark(self._action(n)) == CHANGED]
        if self._edits.base is None or not (changed and run.reads_guards):
            return {}
        original = Original(self._edits.base, run.semantics.machine)
        return {n: original.instead_of(run.trace.steps[n - 1], run.states[n - 1]) for n in changed[-_MAX_COMPARED:]}

    def _folded(self, steps: list[int]) -> Row:
        """Return one row with the calls of these steps. Outside the loop, it has the state that they lead to."""
        trace, first, last = self._run.trace, steps[0], steps[-1]
        is_in_loop = trace.loop_start is not None and first > trace.loop_start
        calls = [_repeated(trace.steps[same[0] - 1].call, len(same)) for same in _series(self._run, steps)]
        if len(calls) > (most := _CALLS_IN_FOLD_OF_LOOP if is_in_loop else _CALLS_IN_FOLD):
            calls[most // 2 : -most // 2] = ["..."]
        changes = "" if is_in_loop else self._notes.changes(self._named[first - 1], self._named[last])
        return Row(
            first, last, ", ".join(calls), "", notes=(Reason(0, f"after these steps, {changes}"),) if changes else ()
        )

    def _merged(self, series: list[Row]) -> list[Row]:
        """Let the equal calls that have nothing to say, such as ticks, share a row."""
        rows = series[:1]
        for row in series[1:]:
            earlier = rows[-1]
            if row.notes or row.doc or earlier.notes or self._run.trace.steps[row.last - 1].fault:
                rows.append(row)
            else:
                calls = _repeated(row.calls, row.last - earlier.first + 1)
                rows[-1] = replace(earlier, last=row.last, calls=calls, changes=self._changes(earlier.first, row.last))
        return rows

    def _changes(self, first: int, last: int) -> str:
        return self._notes.changes(self._named[first - 1], self._named[last]) or "nothing changes"

    def _row(self, number: int, *, is_explained: bool, is_notable: bool) -> Row:
        step, action = self._run.trace.steps[number - 1], self._action(number)
        changes = self._changes(number, number) if step.fault is None else f"ERROR: {step.fault}"
        notes: list[Reason] = []
        if self._run.reads_guards and (is_notable or (is_explained and self._notes_left > 0)):
            parts = self._new_parts(number, is_explained=is_explained)
            is_by_pass = self._notes.has_writes_by_pass(parts)
            if is_by_pass and step.fault is None:
                changes = ""
            details = functools.partial(self._details, number)
            notes += self._notes.of(action, parts, details, has_all_writes=is_by_pass)
            notes += self._awaited(number)
            if self._is_first(instead := self._without_change.get(number, ())):
                notes += instead
            self._notes_left -= len(notes)
        return Row(number, number, step.call, changes, notes=tuple(notes), mark=self._edits.mark(action))

    def _new_parts(self, number: int, *, is_explained: bool) -> list[Part]:
        """Return the parts of a step, unless an earlier step has taken the same decisions for other elements."""
        run, action = self._run, self._action(number)
        parts = parts_of(run.reasoner(number - 1), run.instances[number - 1])
        if not is_explained:  # only a variation's own conditions are notable
            parts = [replace(part, facts=[fact for fact in part.facts if fact.is_edit_of(action)]) for part in parts]
        facts = [fact for part in parts for fact in part.facts]
        orders = [order for order in (*(part.order for part in parts), *(fact.order for fact in facts)) if order]
        decisions = tuple((id(fact.expr), fact.holds) for fact in facts), tuple(len(order.ties) for order in orders)
        remarks = tuple(text for part in parts for text in part.remarks)
        return parts if (facts or orders or remarks) and self._is_first((decisions, remarks)) else []

    def _is_first(self, topic: object) -> bool:
        is_first = topic not in self._told
        self._told.add(topic)
        return is_first

    def _awaited(self, number: int) -> list[Reason]:
        """If a step may only fire while others cannot, say what blocks those. Only a timeout says it again."""
        instance = self._run.instances[number - 1]
        if _is_clock(instance.action) or not (is_timeout(instance.action) or self._is_first(instance.action)):
            return []
        calls = awaited_calls(instance, self._run.reasoner(number - 1, is_thorough=True))
        return list(blocked_lines(calls, opening="meanwhile, "))

    def _details(self, number: int, fact: Fact) -> Iterator[str]:
        """Yield the lines below a fact. A loop has many facts, so there only the limits that are hit get terms."""
        is_in_loop = self._run.trace.loop_start is not None and number > self._run.trace.loop_start
        if not (is_in_loop and fact.holds) or fact.is_edit_of(self._action(number)):
            yield from terms_text(fact, only_sums=True)
        if fact.order and self._run.trace.loop_start is None:
            yield from self._stale_keys(fact, number)

    def _stale_keys(self, fact: Fact, number: int) -> Iterator[str]:
        """Name a tied key that reads only what no step has changed yet. The flaw may be that it is out of date."""
        assert fact.order is not None
        semantics = self._run.semantics
        states = [*self._run.states[:number], fact.reasoner.state]  # an earlier pass of this step counts too
        for key in fact.order.ties:
            read = {part.variable.name: part.variable.label for part in walk(key.expr) if isinstance(part, Read)}
            cells = [place for place, cell in enumerate(semantics.cells) if cell.variable.name in read]
            if cells and all(state[place] == states[0][place] for state in states for place in cells):
                actions = semantics.machine.actions
                writers = [each.name for each in actions if any(u.variable.name in read for u in each.updates)]
                names = ", ".join(sorted(read.values()))
                yield f"{key.name} reads {names}, which {' or '.join(writers) or 'a step'} has not changed yet"

    def _first_with_docs(self, steps: list[int]) -> Collection[int]:
        """Return one step for each of the first few actions that have a docstring which was not quoted yet."""
        found: list[int] = []
        for number in steps:
            action = self._action(number)
            is_wanted = len(found) < _MAX_DOCS and self._edits.doc(action) and not _is_clock(action)
            if is_wanted and self._is_first(("doc", action)):
                found.append(number)
        return found

    def _doc(self, number: int) -> str:
        """A parameter of one letter becomes its element, unless it is the word "a"."""
        given = dict(self._run.trace.steps[number - 1].arguments)
        letters = r"(?<![\w'.-])[b-z](?![\w-]|\.\w)"
        text = re.sub(letters, lambda letter: given.get(letter[0], letter[0]), doc_summary(self._action(number).doc))
        return re.sub(r"(?i)\b([a-z]+) (\1\d+)", r"\2", text)  # "node node2"


def _is_clock(action: Action) -> bool:
    return action.name == "tick"


def _repeated(call: str, count: int) -> str:
    return f"{call} x{count}" if count > 1 else call
