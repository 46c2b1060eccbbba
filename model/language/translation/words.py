"""The words of the core inside plain Python: ``require`` inside an ``if``, or ``sum_`` with a filter."""

import contextlib
import functools
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from model.language.data.queues import ElementQueue
from model.language.data.subsets import choose_subset
from model.language.machine.stages import in_order, then
from model.language.python.errors import where as user_line
from model.language.terms.expressions import lift
from model.language.terms.operators import boolean, integer
from model.language.terms.sorts import is_sort
from model.language.terms.tracing import Kind, recording
from model.language.translation import functions
from model.language.translation.comparisons import truth
from model.language.translation.compiling import translated
from model.language.translation.conditions import Condition, both, either, for_all, negation
from model.language.translation.containers import List, sorted_items
from model.language.translation.items import declaration_of
from model.language.translation.iteration import Fresh, Generated, for_item, items_of
from model.language.translation.reading import Form, current, refuse
from model.language.translation.values import definite
from model.language.vocabulary.quantifiers import Cases, all_, any_, count_, max_, min_, sum_
from model.language.vocabulary.shares import Share, dominant
from model.language.vocabulary.statements import choose, require, when


@contextlib.contextmanager
def _outside_blocks() -> Iterator[None]:
    """Hide the path and the loops from a word that the core allows only outside them."""
    body = current().recording
    conditions, loops = body.conditions, body.loops
    body.conditions, body.loops = [], []
    yield
    body.conditions, body.loops = conditions, loops


def _require(*conditions: Any, **named: Any) -> None:
    """A guard must hold only where Python reaches it."""
    body = recording("require()", Kind.ACTION)
    current().unroll_loops(Form.STAGED)
    is_skipped = negation(both(*body.conditions))

    def where_reached(condition: Any) -> Condition:
        return for_all(tuple(body.loops), either(is_skipped, truth(condition)))

    guards = list(map(where_reached, conditions))
    named_guards = {name: where_reached(condition) for name, condition in named.items()}
    with _outside_blocks():
        require(*guards, **named_guards)


def _choice(word: Callable[..., Any], *arguments: Any, **keywords: Any) -> Any:
    """Each pass of a loop has a choice of its own."""
    current().unroll_loops(Form.AT_ONCE, Form.STAGED)
    if any(scope.plan is None for scope in current().scopes):
        refuse(f"{word.__name__}() inside a generator would choose once for all elements. Choose before it")
    plain = [argument.as_python() if isinstance(argument, List) else argument for argument in arguments]
    with _outside_blocks():
        return word(*plain, **keywords)


@dataclass(frozen=True, eq=False)
class _Block:
    """What ``when`` returns."""

    condition: Any

    __bool__ = when.__bool__
    __eq__ = when.__eq__


def _when(condition: Any) -> _Block:
    recording("when()", Kind.ACTION)
    reading = current()
    reading.was_core |= reading.has_bundled_cause and owner_of(user_line().file).is_users
    return _Block(boolean(definite(condition), "when()"))


def condition_of(manager: Any) -> Any:
    """Return the condition of ``with when(...):``, which is translated like an ``if``."""
    if not isinstance(manager, _Block):
        refuse("a with statement is not supported in a spec. Call its set-up and its clean-up as plain statements")
    return manager.condition


def is_block(value: Any) -> bool:
    """Return whether ``value`` is the result of ``when``."""
    return isinstance(value, _Block)


def _then() -> None:
    """Each statement sees the writes before it anyway."""
    recording("then()", Kind.ACTION)


def _in_order(*domains: Any, key: Any = None, where: Any = None) -> List:
    recording("in_order()", Kind.ACTION)
    if not domains or not all(is_sort(domain) or isinstance(domain, range | ElementQueue) for domain in domains):
        refuse("in_order() takes ranges, a queue, or sorts that are declared ordered=True")
    if not all(function is None or callable(function) for function in (key, where)):
        refuse("in_order(): key and where are functions of an element, as in lambda j: size[j]")
    for domain in filter(is_sort, domains):
        declaration_of(domain)
    items = items_of(functions.product(*domains) if len(domains) > 1 else domains[0])
    if where is not None:
        taken = []
        for item in items:
            with for_item(item):
                taken.append(item.where(truth(translated(where)(item.value))))
        items = taken
    return List(items if key is None else sorted_items(items, translated(key), is_descending=False))


def _quantifier(word: Callable[..., Any], check: Any, function: Callable[..., Any], *arguments: Any) -> Any:
    """Unlike the built-in ``function``, the core's ``word`` takes values of one type only."""
    if len(arguments) != 1:
        return word(*map(definite, arguments))
    name = word.__name__
    if not isinstance(arguments[0], Generated | List | list | tuple):
        return word(*arguments)
    items = Fresh(replace(item, value=check(definite(item.value), name)) for item in items_of(arguments[0]))
    return lift(function(items))


def _dominant(shares: Any) -> Share:
    items = items_of(shares)
    if any(item.is_present is not True for item in items):
        refuse("dominant() takes no filter. Use a share of 0 instead, as in share(held[r] if counts[r] else 0, ...)")
    cases: Any = Cases((item.symbols, definite(item.value)) for item in items)
    return dominant(cases)


REPLACEMENTS: Final[dict[Any, Callable[..., Any]]] = {
    require: _require,
    when: _when,
    then: _then,
    dominant: _dominant,
    in_order: _in_order,
    choose: functools.partial(_choice, choose),
    choose_subset: functools.partial(_choice, choose_subset),
    all_: functools.partial(_quantifier, all_, boolean, functions.all_of),
    any_: functools.partial(_quantifier, any_, boolean, functions.any_of),
    count_: functools.partial(_quantifier, count_, boolean, functions.sum_of),
    sum_: functools.partial(_quantifier, sum_, integer, functions.sum_of),
    min_: functools.partial(_quantifier, min_, integer, functools.partial(functions.extreme, is_greatest=False)),
    max_: functools.partial(_quantifier, max_, integer, functools.partial(functions.extreme, is_greatest=True)),
}
