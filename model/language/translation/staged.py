"""A loop of an action in which each pass sees the writes before it. It becomes an ``in_order`` loop.

for j in sorted(Job, key=rank):             placed, stopped = local(0), local(False)
    if placed == 2:                         for j in in_order(Job, key=rank):
        break                                   with when(~stopped):
    placed += 1                                     stopped.next = placed == 2
                                                    placed.next = ite(placed == 2, placed, placed + 1)
"""

import contextlib
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from model.language.data.base import fresh, write
from model.language.machine.stages import MAX_PASSES, pick_in_turn
from model.language.python.errors import where
from model.language.python.origins import ORIGINS, current_site
from model.language.terms.expressions import Expr, Read, Symbol, lift
from model.language.terms.sorts import Sort
from model.language.terms.tracing import Stage
from model.language.terms.types import BOOL, INT
from model.language.terms.variables import local_variable
from model.language.terms.walking import conjunction
from model.language.translation import flow
from model.language.translation.conditions import both, exists, negation
from model.language.translation.containers import List, Set
from model.language.translation.items import ARBITRARY, Item, Rank, declaration_of, is_in_order_of_sort
from model.language.translation.passes import Loop, one_pass
from model.language.translation.reading import Place, Repetition, Replan, current
from model.language.translation.values import Element, Unknown, holds, renamed, sort_of, type_of
from model.language.vocabulary.shares import Share


class _Carried:
    """A local variable that takes the value of a name from one pass to the next. An element has one cell for each."""

    def __init__(self, name: str, value: Any, sort: type[Sort] | None) -> None:
        self._name, self._sort, self._type = name, sort, type_of(value)
        unique = current().recording.unique(name)
        self._variable = local_variable(unique, (sort,) if sort else (), self._type or BOOL, name)
        self.write(value)

    def can_hold(self, value: Any) -> bool:
        return value is None or sort_of(value) is self._sort if self._sort else type_of(value) == self._type

    def read(self) -> Any:
        symbols = fresh(self._variable.sorts)
        cell = Read(self._variable, symbols)
        return Element(symbols[0], cell, negation(exists(symbols, cell)), self._name) if symbols else cell

    def write(self, value: Any) -> None:
        recording, symbols = current().recording, fresh(self._variable.sorts)
        new = lift(holds(value, symbols[0]) if symbols else value)
        condition = conjunction(tuple(recording.conditions))
        write(recording, self._variable, symbols, new, binders=symbols, condition=condition, origin=current_site())


class _Collected:
    """A local variable that says which passes have added their own element to a list or a set."""

    def __init__(self, name: str, scope: Repetition) -> None:
        self.container, self._scope = scope.names[name], scope
        is_plain = type(self.container) in (List, Set) and not self.container.options
        is_outermost = current().scopes == [scope]  # so that the variable starts empty
        if not (is_plain and is_outermost and scope.item.value is scope.item.symbols[0]):
            scope.give_up()
        self._variable = local_variable(current().recording.unique(name), (type(scope.item.value),), BOOL, name)
        symbols = fresh(self._variable.sorts)
        write(current().recording, self._variable, symbols, lift(False), binders=symbols, origin=current_site())
        scope.added[id(self.container)] = []

    def read(self) -> Item:
        """Return the elements that have been added so far, in the order of the loop."""
        item: Item = self._scope.item.copy()
        return replace(item, is_present=Read(self._variable, item.symbols))

    def write(self, element: Symbol) -> None:
        """End the pass of ``element``. A loop that adds anything else must be unrolled."""
        recording, added = current().recording, self._scope.added[id(self.container)]
        if len(added) != 1 or added[0].value is not element or added[0].symbols:
            self._scope.give_up()
        condition = conjunction(tuple(recording.conditions))
        is_added = lift(added[0].is_present)
        write(recording, self._variable, (element,), is_added, condition=condition, origin=current_site())


def staged_passes(loop: Loop, scope: Repetition) -> Iterator[Any]:
    """Run the one pass of ``loop``, inside a loop of stages."""
    reading = current()
    recording, outer = reading.recording, reading.recording.stages[-1]
    assert scope.plan is not None
    reading.has_sequence = True
    reading.scopes.append(scope)
    carried = _carried_names(loop, scope)
    stopped = _Carried("stopped", False, None) if loop.may_break else None
    collected = [_Collected(name, scope) for name in sorted(scope.plan.collections)]
    reading.begin_stage(outer)
    item = _begin_passes(loop, scope, outer)

    start = {place: _stand_in(loop.before.values[place], scope) for place in loop.assigned}
    start |= {place: variable.read() for place, variable in carried.items()}
    flow.assign(start)
    is_running = both(negation(stopped.read()) if stopped else True, item.is_present)
    recording.conditions.extend(flow.as_path(is_running))
    path = tuple(recording.conditions)
    with contextlib.ExitStack() as stack:
        for elements in collected:
            stack.enter_context(elements.container.extended_by(elements.read()))
        yield from one_pass(loop, replace(item, is_present=True))

    end = flow.merged([*(replace(state, result=True) for state in loop.breaks), flow.capture(loop.frame, False)])
    if end is None:
        scope.give_up()
    recording.conditions[:] = path
    changed = [place for place in loop.assigned if end.values[place] is not start[place]]
    for place in changed:
        _keep(place, end.values[place], start[place], carried.get(place), scope)
    for elements in collected:
        elements.write(item.value)
    if stopped is not None:
        stopped.write(end.result)
    recording.conditions[:] = loop.before.path
    reading.scopes.pop()
    reading.begin_stage(outer)
    for elements in collected:
        elements.container.add_items([elements.read()])

    values = {place: carried[place].read() if place in carried else Unknown(scope) for place in changed}
    after = replace(loop.before, values=loop.before.values | values)
    loop.breaks = []
    if stopped is not None:
        has_stopped = stopped.read()
        loop.breaks.append(replace(after, path=(*after.path, has_stopped)))
        after = replace(after, path=(*after.path, ~has_stopped))
    flow.restore(after)


def _carried_names(loop: Loop, scope: Repetition) -> dict[Place, _Carried]:
    assert scope.plan is not None
    carried = {}
    for place in loop.assigned:
        name, value = place[1], loop.before.values[place]
        sort = scope.plan.sorts.get(name) if value is None else sort_of(value)
        if name != loop.name and (sort is not None or type_of(value) is not None):
            carried[place] = _Carried(name, value, sort)
    return carried


def _stand_in(value: Any, scope: Repetition) -> Any:
    """Return what a name that is not carried holds at the start of a pass."""
    return None if value is None else Unknown(scope)


def _keep(place: Place, value: Any, start: Any, variable: _Carried | None, scope: Repetition) -> None:
    """Keep the ``value`` that a pass has given to a name, for the next pass."""
    assert scope.plan is not None
    if variable is not None and variable.can_hold(value):
        variable.write(value)
    elif start is None and (sort := sort_of(value)) is not None:
        scope.plan.sorts[place[1]] = sort
        raise Replan
    elif not isinstance(start, Unknown):
        scope.give_up()


def _begin_passes(loop: Loop, scope: Repetition, outer: Stage) -> Item:
    """Begin the first stage inside the loop, and return the item of its pass."""
    reading = current()
    item: Item = scope.item
    (symbol,) = item.symbols
    assert isinstance(symbol, Sort)
    if any(rank.value is ARBITRARY for rank in _deciding_ranks(item)):
        scope.give_up()
    count = declaration_of(type(symbol)).size
    for around in outer.symbols:
        assert reading.recording.machine is not None
        count *= len(reading.recording.machine.values(around.domain))
    if count > MAX_PASSES:
        scope.give_up()
    if is_in_order_of_sort(item):
        reading.begin_stage(Stage((*outer.symbols, symbol), where(), outer.picks))
        return item

    *ranks, last = _deciding_ranks(item)
    is_reversed = last.value is symbol and last.is_descending
    ranks += [] if last.value is symbol else [last]
    keys = tuple(_key(rank, scope, is_reversed=is_reversed) for rank in ranks)

    def key(element: Symbol) -> Any:
        return renamed(keys, {symbol.uid: element})

    def is_taken(element: Symbol) -> Any:
        return renamed(item.is_present, {symbol.uid: element})

    origins = ORIGINS.get()
    assert origins is not None
    origins.end_site()  # explanations take all that the site of the pick builds for the order of the loop
    pick = pick_in_turn(
        reading.recording,
        type(symbol),
        loop.name,
        key if keys else None,
        None if item.is_present is True else is_taken,
        is_reversed=is_reversed,
    )
    origins.end_site()
    reading.begin_stage(Stage((*outer.symbols, pick.turn), where(), (*outer.picks, pick)))
    picked: Item = replace(item, is_present=True).renamed({symbol.uid: pick.element})
    return picked


def _deciding_ranks(item: Item) -> list[Rank]:
    """Return the ranks that may differ between two elements, up to the element itself."""
    ranks = []
    for rank in item.ranks:
        if type(rank.value) is not int:
            ranks.append(rank)
        if rank.value is item.symbols[0]:
            break
    return ranks


def _key(rank: Rank, scope: Repetition, *, is_reversed: bool) -> Any:
    if rank.is_descending == is_reversed:
        return rank.value
    if not isinstance(rank.value, Share) and not (isinstance(rank.value, Expr) and rank.value.type == INT):
        scope.give_up()
    return -rank.value
