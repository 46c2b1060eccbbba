"""Random actions, made of moves: small guarded writes, most of which keep every variable inside its domain."""

import enum
import inspect
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from hypothesis import strategies as st

from model.language import Const, Operand, choose, ite, require, then, when
from model.strategies.context import Declared, Names, Symbols, Term, TermContext, is_kind
from model.strategies.terms import boolean, integer, read_of

Write = Callable[[Symbols], Callable[[], None]]
"""Does its reads when called with the symbols in scope, and returns a function that does the writes."""

PARAMETERS = ("p", "q")


@dataclass
class Draft:
    """An action that is being drawn."""

    context: TermContext
    careful: bool
    """Whether guards keep values in range and cells from being written twice."""
    choices: list[tuple[str, Any]] = field(default_factory=list)
    guards: list[Term] = field(default_factory=list)
    writes: list[Write] = field(default_factory=list)
    assigned: dict[int, list[tuple[str, ...]]] = field(default_factory=dict)
    added: set[int] = field(default_factory=set)
    loops: list[Write] = field(default_factory=list)
    looped: set[int] = field(default_factory=set)
    late_guard: Term | None = None
    """A guard after ``then()``."""
    focus: Declared | None = None
    """The variable that the next move writes, if it can."""

    def may_assign(self, variable: Declared, names: tuple[str, ...]) -> bool:
        """Whether ``variable[names] = ...`` avoids a certain clash. Guards rule out the possible ones."""
        others = self.assigned.get(id(variable), [])
        if id(variable) in self.added or names in others or (others and not names):
            return False
        if self.careful and id(variable) in self.looped:
            return False
        if self.careful:
            for other in others:
                mine, theirs = next(p for p in zip(names, other, strict=True) if p[0] != p[1])
                self.guards.append(_different(mine, theirs))
        self.assigned.setdefault(id(variable), []).append(names)
        return True


def _different(name: str, other: str) -> Term:
    return lambda symbols: symbols[name] != symbols[other]


def draw_action(context: TermContext, name: str, variable: Declared) -> None:
    """Draw an action called ``name`` that writes ``variable``, and declare it in the context's machine."""
    sorts = variable.sorts
    if len(sorts) < 2 and context.chance(20):
        sorts = (*sorts, context.pick(context.sorts))
    parameters = dict(zip(PARAMETERS, sorts, strict=False))
    draft = Draft(replace(context, names=parameters), careful=not context.chance(12))
    if context.chance(25):
        _draw_choice(draft)
    draft.focus = variable
    for _ in range(context.draw(st.sampled_from((1, 1, 1, 2)))):
        context.pick((_step,) if context.one_way else _MOVES)(draft)
    if not draft.writes and not draft.loops:
        _assign(draft)
    if not draft.careful and context.chance(40):
        draft.focus = variable
        _assign(draft)
    if context.chance(8):
        draft.guards.append(boolean(draft.context, 2))
    if context.wide:
        _widen(draft, variable, parameters)
    context.machine.action(_function(context.called(name), parameters, draft))


def _widen(draft: Draft, variable: Declared, parameters: Names) -> None:
    """Add a guard that later terms may share, a conditional write, and a guard after the writes."""
    context = draft.context
    if context.chance(50):
        # It reads no choice, so that other actions can use it.
        own = replace(context, names=parameters if context.chance(50) else {}, numbers=())
        left = boolean(own, 2)
        right = boolean(own, 1)

        def guard(symbols: Symbols) -> Any:
            return left(symbols) | right(symbols)

        draft.guards.append(guard)
        context.guards.append((own.names, guard))
    if context.chance(50):
        _assign(draft, conditional_percent=90)
    if context.chance(12):
        draft.late_guard = boolean(context, 1)
        if context.chance(40):
            _conflict(draft, variable)


def _conflict(draft: Draft, variable: Declared) -> None:
    """A cell takes a value under a condition, whatever else writes it."""
    names = draft.context.indices(variable.sorts)
    value = _value(draft, draft.context, variable)
    condition = boolean(draft.context, 1)

    def write(symbols: Symbols) -> Callable[[], None]:
        new = value(symbols)
        # The condition must read the state, because the language refuses a certain conflict.
        is_written = condition(symbols) & (variable.read(symbols, names) != new)
        return lambda: _under(is_written, lambda: variable.write(symbols, names, new))

    draft.writes.append(write)


def _function(name: str, parameters: dict[str, Any], draft: Draft) -> Callable[..., None]:
    def body(*arguments: Any) -> None:
        symbols = dict(zip(parameters, arguments, strict=True))
        for chosen, domain in draft.choices:
            symbols[chosen] = choose(domain, chosen)
        conditions = [guard(symbols) for guard in draft.guards]
        if conditions:
            require(*conditions)
        for write in [write(symbols) for write in (*draft.loops, *draft.writes)]:
            write()
        if draft.late_guard is not None:
            then()
            require(draft.late_guard(symbols))

    body.__name__ = name
    body.__annotations__ = dict(parameters)
    kind = inspect.Parameter.POSITIONAL_OR_KEYWORD
    body.__signature__ = inspect.Signature(  # type: ignore[attr-defined]
        [inspect.Parameter(n, kind, annotation=s) for n, s in parameters.items()]
    )
    return body


def _draw_choice(draft: Draft) -> None:
    context = draft.context
    kinds: list[str] = ["bool"] if context.readable(bool) else []
    ranges = [v.domain for v in context.variables if is_kind(v.domain, range)]
    enums = [v.domain for v in context.variables if is_kind(v.domain, enum.Enum)]
    kinds += [kind for kind, domains in (("range", ranges), ("enum", enums), ("sort", context.sorts)) if domains]
    kind = context.pick(kinds or ["range"])
    if kind == "sort":
        sort = context.pick(context.sorts)
        draft.context = context.inside("c", sort)
        draft.choices.append(("c", sort))
    elif kind == "range":
        domain = context.pick(ranges) if ranges else range(2)
        draft.context = replace(context, numbers=("c",))
        draft.choices.append(("c", domain))
    else:
        draft.choices.append(("c", bool if kind == "bool" else context.pick(enums)))


def _target(draft: Draft, kind: type | None) -> tuple[Declared, tuple[str, ...]] | None:
    found = draft.context.readable(kind)
    if not found:
        return None
    variable = draft.focus if draft.focus in found else draft.context.pick(found)
    draft.focus = None
    return variable, draft.context.indices(variable.sorts)


def _onwards(draft: Draft, variable: Declared, names: tuple[str, ...]) -> None:
    """A cell takes the next value of its domain, once."""
    if isinstance(variable.domain, range):
        if len(variable.domain) > 1:
            _add(draft, variable, names, 1)
    elif draft.may_assign(variable, names):
        values: Sequence[Any] = (False, True) if variable.domain is bool else list(variable.domain)
        start = min(_first_raw(draft.context, variable), len(values) - 2)
        position = start if draft.context.chance(60) else draft.context.draw(st.integers(0, len(values) - 2))
        old, new = values[position : position + 2]
        draft.guards.append(lambda symbols: variable.read(symbols, names) == old)
        draft.writes.append(lambda symbols: lambda: variable.write(symbols, names, new))


def _step(draft: Draft) -> None:
    """A cell moves on: from one member to another, or up or down by a little."""
    target = _target(draft, None)
    if target is None:
        return
    variable, names = target
    if draft.context.one_way:
        _onwards(draft, variable, names)
        return
    if isinstance(variable.domain, range):
        low, size = variable.domain.start, len(variable.domain)
        if draft.context.chance(50):
            if draft.may_assign(variable, names):
                by = draft.context.pick((1, 1, 2))
                draft.writes.append(_reading(variable, names, lambda old: (old - low + by) % size + low))
        elif size > 1:
            first, last = _first_raw(draft.context, variable), variable.domain.stop - 1
            ways = [1] * (1 + (first == low)) + [-1] * (1 + (first == last))
            _add(draft, variable, names, draft.context.pick(ways))
        return
    if not draft.may_assign(variable, names):
        return
    if variable.domain is bool and draft.context.chance(50):
        draft.writes.append(_reading(variable, names, lambda old: ~old))
        return
    values: Sequence[Any] = (False, True) if variable.domain is bool else list(variable.domain)
    free = draft.context.draw(st.integers(0, len(values) - 1))
    position = _first_raw(draft.context, variable) if draft.context.chance(40) else free
    old, new = values[position], values[(position + draft.context.draw(st.sampled_from((1, 1, 1, 2)))) % len(values)]
    if draft.context.chance(30):
        draft.guards.append(lambda symbols: variable.read(symbols, names) == old)
    elif draft.context.chance(60) and len(values) == 3:
        third = next(v for v in values if v not in (old, new))
        draft.writes.append(_reading(variable, names, lambda now: ite(now == old, new, ite(now == new, third, old))))
        return
    draft.writes.append(lambda symbols: lambda: variable.write(symbols, names, new))


def _reading(variable: Declared, names: tuple[str, ...], change: Callable[[Any], Any]) -> Write:
    def read(symbols: Symbols) -> Callable[[], None]:
        new = change(variable.read(symbols, names))
        return lambda: variable.write(symbols, names, new)

    return read


def _add(draft: Draft, variable: Declared, names: tuple[str, ...], amount: int) -> None:
    if id(variable) in draft.assigned:
        return
    first = id(variable) not in draft.added
    draft.added.add(id(variable))
    if draft.careful or not first:
        low, high = variable.domain.start, variable.domain.stop - 1
        if amount > 0:
            draft.guards.append(lambda symbols: variable.read(symbols, names) <= high - amount)
        else:
            draft.guards.append(lambda symbols: variable.read(symbols, names) >= low - amount)
    draft.writes.append(lambda symbols: lambda: variable.add(symbols, names, abs(amount), minus=amount < 0))


def _transfer(draft: Draft) -> None:
    """One cell gives to another; the two may be the same cell."""
    for amount in (1, -1):
        target = _target(draft, range)
        if target is not None:
            _add(draft, *target, amount)


def _assign(draft: Draft, conditional_percent: int = 20) -> None:
    """A cell takes a value, perhaps only under a condition."""
    target = _target(draft, None)
    if target is None or not draft.may_assign(*target):
        return
    variable, names = target
    value = _value(draft, draft.context, variable)
    if draft.context.chance(conditional_percent):
        condition = boolean(draft.context, 1)

        def write(symbols: Symbols) -> Callable[[], None]:
            c, v = condition(symbols), value(symbols)
            return lambda: _under(c, lambda: variable.write(symbols, names, v))

        draft.writes.append(write)
        return

    def plain(symbols: Symbols) -> Callable[[], None]:
        v = value(symbols)
        return lambda: variable.write(symbols, names, v)

    draft.writes.append(plain)


def _under(condition: Operand, write: Callable[[], None]) -> None:
    with when(condition):
        write()


def _for_all(draft: Draft) -> None:
    """Cells of all elements take a value."""
    context = draft.context
    found = [
        (variable, position)
        for variable in context.variables
        for position in range(len(variable.sorts))
        if all(context.named(s) for i, s in enumerate(variable.sorts) if i != position)
    ]
    if not found:
        return
    variable, position = context.pick(found)
    if id(variable) in draft.assigned or id(variable) in draft.added:
        return
    draft.assigned[id(variable)] = [("*",) * len(variable.sorts)]
    sort, bound = variable.sorts[position], context.fresh()
    names = tuple(bound if i == position else context.pick(context.named(s)) for i, s in enumerate(variable.sorts))
    # Reading here what an earlier loop writes would be a read after a write.
    unwritten = tuple(v for v in context.variables if id(v) not in draft.looped)
    inner = replace(context.inside(bound, sort), variables=unwritten)
    if draft.looped:
        inner = replace(inner, guards=[])
    draft.looped.add(id(variable))
    value = _value(draft, inner, variable)
    condition = boolean(inner, 1) if context.chance(40) else None

    def loop(symbols: Symbols) -> Callable[[], None]:
        def one(inside: Symbols) -> None:
            v = value(inside)
            if condition is None:
                variable.write(inside, names, v)
            else:
                _under(condition(inside), lambda: variable.write(inside, names, v))

        def write() -> None:
            for element in sort:
                one({**symbols, bound: element})

        return write

    draft.loops.append(loop)


def _first_raw(context: TermContext, variable: Declared) -> int:
    """The raw initial values of the variable's first cell."""
    return Const(context.machine.initial_choices(variable.handle)[0][1].values[0]).raw


def _value(draft: Draft, context: TermContext, variable: Declared) -> Term:
    """A value for ``variable``, usually one that is always in its domain and differs from the initial one."""
    domain = variable.domain
    values = list(context.machine.values(domain))
    others = [v for v in values if v != _first_raw(context, variable)] or values
    chosen = next((name for name, d in draft.choices if d == domain), None)
    if chosen is not None and context.chance(60):
        return lambda symbols: symbols[chosen]
    if isinstance(domain, range):
        if context.chance(60):
            term, low, size = integer(context, 2), domain.start, len(domain)
            by = context.pick((1, 0, 2))
            return term if not draft.careful else lambda symbols: (term(symbols) + by) % size + low
        number = context.pick(others)
        return lambda _: number
    if domain is bool:
        if context.chance(60):
            return boolean(context, 1)
        return lambda _: bool(others[0])
    same = [v for v in context.readable(enum.Enum) if v.domain is domain]
    member: Any = list(domain)[context.pick(others)]
    if same and context.chance(50):
        read, condition = read_of(context, context.pick(same)), boolean(context, 1)
        return lambda symbols: ite(condition(symbols), read(symbols), member)
    return lambda _: member


_MOVES = (_step, _step, _step, _assign, _assign, _assign, _transfer, _for_all)
