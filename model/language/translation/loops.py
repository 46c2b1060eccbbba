"""The ``for`` statement. It takes the first of these forms that has Python's meaning.

1. At once. One pass runs, for a symbol. That fits a loop whose passes do not depend on each other, a sum, and a search.
   Only this form can be proved for any size. See `at_once`.
2. Staged. An ``in_order`` loop, in which each pass sees the writes before it. See `staged`.
3. Unrolled. One pass runs for each element, at the present size. That fits everything, but makes a large machine.

A loop over Python's own values, such as a range, is always unrolled.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from model.language.translation import flow
from model.language.translation.at_once import passes_at_once
from model.language.translation.containers import KEY, Container, Dict, View
from model.language.translation.items import Item, one_by_one
from model.language.translation.iteration import Generated, items_of, unchanged
from model.language.translation.passes import Loop, one_pass
from model.language.translation.reading import Form, Plan, Repetition, caller, current, refuse
from model.language.translation.staged import staged_passes

_MAX_PASSES = 10_000
"""Each unrolled pass is one more copy of the loop's statements in the machine."""


def passes(source: Any, name: str, assigned: tuple[str, ...], may_break: bool) -> Iterator[Any]:
    """Yield the values for which the statements of a loop over ``source`` run. They assign the names ``assigned``."""
    reading, frame = current(), caller()
    before = flow.capture(frame)
    assert before is not None
    own = [(frame, local) for local in assigned if (frame, local) in before.values]
    loop = Loop(frame, name, list(dict.fromkeys([*own, *flow.shared_places()])), before, may_break)
    _note_source(loop, source)
    items = items_of(source, name) if loop.generator is None else list(loop.generator.begin())
    reading.loops.append(loop)
    if len(items) != 1 or not items[0].symbols:
        yield from _unrolled(loop, items)
        return
    plan = reading.plan_for("for")
    scope = Repetition(plan, _form(plan, items[0]), items[0])
    scope.names = {name: value for (owner, name), value in before.values.items() if owner is frame}
    if scope.form is Form.UNROLLED:
        yield from _unrolled(loop, items, plan)
    else:
        yield from (passes_at_once if scope.form is Form.AT_ONCE else staged_passes)(loop, scope)


def _note_source(loop: Loop, source: Any) -> None:
    if isinstance(source, Generated) and source.step is not unchanged:
        loop.generator = source
    followed = [source]
    for part in followed:  # which grows
        if isinstance(part, Generated):
            if part is not source and part.step is not unchanged:
                refuse("this loop would run the inner generator too early. Make that a list")
            followed += part.follows
        elif isinstance(part, View):
            followed.append(part.owner)
            loop.is_backwards ^= part.is_reversed
        elif isinstance(part, Container):
            loop.containers += [option for _, option in part.options] or [part]
    loop.gets_only_keys = isinstance(source, Dict) or (isinstance(source, View) and source.part is KEY)


def _form(plan: Plan, item: Item) -> Form:
    reading = current()
    recording = reading.recording
    may_be_staged = reading.may_write and recording.machine is not None and not recording.loops
    if plan.form is Form.STAGED and not (may_be_staged and len(item.symbols) == 1):
        return Form.UNROLLED
    return plan.form


def _unrolled(loop: Loop, items: list[Item], plan: Plan | None = None) -> Iterator[Any]:
    try:
        sequence = one_by_one(items)
    except Exception:
        if plan is not None and plan.error is not None:  # the mistake that has ended a simpler form
            raise plan.error from None
        raise
    for item in sequence:
        if not current().is_alive:
            return
        current().passes += 1
        if current().passes > _MAX_PASSES:
            refuse(f"the loops of this body have more than {_MAX_PASSES:,} passes in all. Use smaller sizes")
        yield from one_pass(loop, item)


def leave_loop() -> None:
    """Do ``break``."""
    loop = current().loops[-1]
    flow.leave(loop.breaks, loop.frame)


def leave_pass() -> None:
    """Do ``continue``."""
    loop = current().loops[-1]
    flow.leave(loop.continues, loop.frame)


def end_passes() -> None:
    """Go on to the loop's ``else``, in which a ``break`` belongs to the loop around."""
    current().branches.append(current().loops.pop())


def end_loop() -> None:
    """Join the ways that have left the loop by ``break`` with the one that has gone through its ``else``."""
    loop = current().branches.pop()
    flow.restore(flow.merged([*loop.breaks, flow.capture(loop.frame)]))


def end_closed_loop() -> None:
    """End a loop that has no way out but to the statement after it, which therefore has the path before the loop."""
    before = current().branches[-1].before
    end_loop()
    if (state := flow.capture(None)) is not None:
        flow.restore(replace(state, path=before.path))
