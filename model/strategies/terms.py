"""Draws random expressions over a random machine's declarations, for the tests that compare engines.

An expression can only be built inside the function of an action or a property, where its *symbols* exist: the
parameters and bound variables, each of which stands for an element of a *sort*, such as App. So it is made in two
steps. Drawing needs only names and types, and gives a `Term`, which is a function. The action later calls that with its
symbols, and the term builds the expression through the public language, as a user's spec would::

    term = boolean(context, depth=2)     # perhaps: lambda symbols: held[symbols["a"]] < 2
    require(term({"a": a}))              # inside the action

Each kind of expression has a *maker*: a function from a `TermContext` and a depth to a term. `integer` and `boolean`
list the makers that the context allows, and pick one. A maker that is listed several times is picked more often: reads
of variables are, since an expression of constants tests little. ``depth`` bounds the nesting.

The context makes the random choices (``pick``, ``chance`` in percent), and says what may be used at this place:

    names, named(sort)   the symbols that are bound. ``inside`` binds another, and ``fresh`` gives an unused name.
    readable(kind)       the variables of a kind whose indices those symbols can fill. ``range`` means integers.
    tables               the constants with an index
    numbers              the names of the integers that the action has chosen with ``choose``
    actions              the actions that may be tested with ``machine.enabled``
    in_step              whether this is a property of a step, which may read the next state with ``after``
    wide                 whether to draw also what is hard to translate: ``let``, ratios, rankings, more products
    guards               conditions that were drawn earlier, each with the symbols that it needs
"""

import enum
import functools
from collections.abc import Callable
from operator import add, and_, eq, floordiv, ge, gt, le, lt, mod, mul, ne, or_, sub
from typing import Any

from hypothesis import strategies as st

from model.language import (
    Expr,
    Sort,
    Symbol,
    Table,
    after,
    all_,
    among,
    any_,
    count_,
    first,
    implies,
    is_argmin,
    ite,
    let,
    max_,
    min_,
    share,
    sum_,
)
from model.strategies.context import Declared, Names, Symbols, Term, TermContext, index_of

type Maker = Callable[[TermContext, int], Term]
type Comparison = Callable[[Any, Any], Any]

# ---- integers


def integer(context: TermContext, depth: int) -> Term:
    """A random integer term."""
    makers: list[Maker] = [_constant]
    if context.numbers:
        makers.append(_number)
    if context.readable(range):
        makers += [_read_integer] * 4
    if _readable_tables(context):
        makers.append(_lookup)
    if depth > 0:
        makers += [_arithmetic, _ite]
        if context.sorts:
            makers += [_aggregate] * 2
        if context.wide:
            makers += [functools.partial(_operation, mul), _named]
    return context.pick(makers)(context, depth - 1)


def _constant(context: TermContext, depth: int) -> Term:
    value = context.draw(st.integers(-1, 3))
    return lambda _: value


def _number(context: TermContext, depth: int) -> Term:
    name = context.pick(context.numbers)
    return lambda symbols: symbols[name]


def _read_integer(context: TermContext, depth: int) -> Term:
    return read_of(context, context.pick(context.readable(range)))


def read_of(context: TermContext, variable: Declared) -> Term:
    """A random entry of ``variable``."""
    names = context.indices(variable.sorts)
    if context.in_step and context.chance(40):
        return lambda symbols: after(variable.read(symbols, names))
    return lambda symbols: variable.read(symbols, names)


def _readable_tables(context: TermContext) -> list[Table[Any]]:
    return [table for table in context.tables if all(context.named(sort) for sort in table.sorts)]


def _lookup(context: TermContext, depth: int) -> Term:
    """An entry of a constant table."""
    table = context.pick(_readable_tables(context))
    names = context.indices(table.sorts)
    return lambda symbols: table[index_of(symbols, names)]


def _arithmetic(context: TermContext, depth: int) -> Term:
    return _operation(context.pick((add, sub, mul, floordiv, mod)), context, depth)


def _operation(operator: Callable[[Any, Any], Any], context: TermContext, depth: int) -> Term:
    left = integer(context, depth)
    if operator in (floordiv, mod):
        divisor = context.draw(st.integers(1, 3))  # the language divides only by a positive constant
        return lambda symbols: operator(left(symbols), divisor)
    right = integer(context, depth)
    return lambda symbols: operator(left(symbols), right(symbols))


def _named(context: TermContext, depth: int) -> Term:
    """A term inside ``let``."""
    value = integer(context, depth)
    return lambda symbols: let(value(symbols))


def _ite(context: TermContext, depth: int) -> Term:
    condition, then, otherwise = boolean(context, depth), integer(context, depth), integer(context, depth)
    return lambda symbols: ite(condition(symbols), then(symbols), otherwise(symbols))


def _aggregate(context: TermContext, depth: int) -> Term:
    """A sum, count, minimum or maximum over one sort, or sometimes over two."""
    aggregate = context.pick((sum_, count_, min_, max_))
    make_body = boolean if aggregate is count_ else integer
    sort, name = context.pick(context.sorts), context.fresh()
    inner = context.inside(name, sort)
    if context.chance(15):
        second_sort, second_name = context.pick(context.sorts), inner.fresh()
        body = make_body(inner.inside(second_name, second_sort), depth)
        return lambda symbols: aggregate(body({**symbols, name: x, second_name: y}) for x in sort for y in second_sort)
    body = make_body(inner, depth)
    return lambda symbols: aggregate(body({**symbols, name: x}) for x in sort)


# ---- booleans


def boolean(context: TermContext, depth: int) -> Term:
    """A random boolean term."""
    makers = [_compare] * 2
    if context.readable(bool):
        makers += [_read_boolean] * 3
    if context.readable(enum.Enum):
        makers += [_is_member] * 3
    if any(len(context.named(sort)) > 1 for sort in context.sorts):
        makers.append(_compare_elements)
    if depth > 0:
        makers += [_connective] * 2
        if context.sorts:
            makers += [_quantified] * 2
        if any(context.machine.sorts[sort].ordered for sort in context.names.values()):
            makers.append(_first)
        if context.actions:
            makers.append(_enabled)
        if context.wide:
            makers.append(compare_shares)
        if context.wide and context.names:
            makers.append(ranked)
    if context.wide and _usable_guards(context):
        makers += [_shared_guard] * 3
    return context.pick(makers)(context, depth - 1)


def _usable_guards(context: TermContext) -> list[tuple[Names, Term]]:
    """The earlier guards for which a symbol of each sort that they need is bound here."""
    return [(names, term) for names, term in context.guards if all(map(context.named, names.values()))]


def _shared_guard(context: TermContext, depth: int) -> Term:
    """An earlier guard, used again with the symbols that are bound here, as a spec would call a helper function."""
    names, guard = context.pick(_usable_guards(context))
    arguments = {name: context.pick(context.named(sort)) for name, sort in names.items()}

    def called(symbols: Symbols) -> Any:
        return guard({name: symbols[given] for name, given in arguments.items()})

    if context.chance(40):
        return called
    other = _compare(context, 1)
    return lambda symbols: called(symbols) & other(symbols)


def compare_shares(context: TermContext, depth: int) -> Term:
    """A comparison of two fractions, which the language turns into a comparison of products."""
    left = integer(context, depth)
    right = integer(context, depth)
    totals = context.pick(((2, 3), (3, 2), (1, 2)))
    operator: Comparison = context.pick((lt, ge, eq))
    return lambda symbols: operator(share(left(symbols), totals[0]), share(right(symbols), totals[1]))


def ranked(context: TermContext, depth: int) -> Term:
    """`is_argmin` of an element in scope. It uses the element both outside and inside a quantifier."""
    name = context.pick(list(context.names))
    rival = context.fresh()
    inner = context.inside(rival, context.names[name])
    key = integer(inner, depth)
    where = boolean(inner, depth)
    return lambda symbols: is_argmin(
        symbols[name], lambda x: key({**symbols, rival: x}), where=lambda x: where({**symbols, rival: x})
    )


def _compare(context: TermContext, depth: int) -> Term:
    operator: Comparison = context.pick((eq, lt, le, gt, ge, ne))
    left, right = integer(context, max(depth, 0)), integer(context, max(depth, 0))
    return lambda symbols: operator(left(symbols), right(symbols))


def _read_boolean(context: TermContext, depth: int) -> Term:
    read = read_of(context, context.pick(context.readable(bool)))
    return read if context.draw(st.booleans()) else lambda symbols: ~read(symbols)


def _is_member(context: TermContext, depth: int) -> Term:
    """A test of an enum variable against one or two of its members."""
    variable = context.pick(context.readable(enum.Enum))
    read, members = read_of(context, variable), list(variable.domain)
    if context.chance(20):
        chosen = context.draw(st.lists(st.sampled_from(members), min_size=1, max_size=2, unique=True))
        return lambda symbols: among(read(symbols), *chosen)
    member = context.pick(members)
    operator = context.pick((eq, eq, ne))
    return lambda symbols: operator(read(symbols), member)


def _compare_elements(context: TermContext, depth: int) -> Term:
    """A comparison of two symbols of one sort. Only an ordered sort has ``<``."""
    sort = context.pick([candidate for candidate in context.sorts if len(context.named(candidate)) > 1])
    left, right = context.draw(st.permutations(context.named(sort)))[:2]
    operators: tuple[Comparison, ...] = (eq, ne, lt, le, gt, ge) if context.machine.sorts[sort].ordered else (eq, ne)
    operator = context.pick(operators)
    return lambda symbols: operator(symbols[left], symbols[right])


def _connective(context: TermContext, depth: int) -> Term:
    connectives: tuple[Callable[..., Any], ...] = (and_, or_, negation, implies)
    connective = context.pick(connectives)
    left = boolean(context, depth)
    if connective is negation:
        return lambda symbols: negation(left(symbols))
    right = boolean(context, depth)
    return lambda symbols: connective(left(symbols), right(symbols))


def negation(value: Any) -> Any:
    """Negate a condition. A comparison of two constants is a Python bool, of which ``~`` would make a number."""
    return ~value if isinstance(value, Expr) else not value


def _quantified(context: TermContext, depth: int) -> Term:
    quantifier = context.pick((all_, any_))
    sort, name = context.pick(context.sorts), context.fresh()
    body = boolean(context.inside(name, sort), depth)
    return lambda symbols: quantifier(body({**symbols, name: x}) for x in sort)


def _first(context: TermContext, depth: int) -> Term:
    """Whether a symbol is the first element of its ordered sort that satisfies a random condition."""
    name = context.pick([name for name, sort in context.names.items() if context.machine.sorts[sort].ordered])
    bound = context.fresh()
    body = boolean(context.inside(bound, context.names[name]), depth)
    return lambda symbols: first(symbols[name], lambda x: body({**symbols, bound: x}))


def _enabled(context: TermContext, depth: int) -> Term:
    """Whether an action is enabled, either for symbols that are bound here or for any arguments."""
    action = context.pick(context.actions)
    wanted = [type(parameter) for parameter in _parameters(context, action) if isinstance(parameter, Sort)]
    machine = context.machine
    if wanted and all(context.named(sort) for sort in wanted) and context.draw(st.booleans()):
        names = context.indices(wanted)
        return lambda symbols: machine.enabled(action, *(symbols[name] for name in names))
    return lambda _: machine.enabled(action)


def _parameters(context: TermContext, action: Callable[..., Any]) -> tuple[Symbol, ...]:
    return next(declared.parameters for declared in context.machine.actions if declared.name == action.__name__)
