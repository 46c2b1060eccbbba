"""States what a query knows about a sum over any number of elements.

z3 sees ``sum_(held[j] for j in Job)`` only as one unknown, its *counter*. These laws tie it to the elements that the
query names, such as the jobs ``a`` and ``b``:

- If no term is negative, the counter is at least 0, and at least the total of the named elements:
  ``held[a] + (0 if b == a else held[b])``. If it is positive, then so is the term of some *witness* element.
- A sum over several sorts is then also at least the total of any distinct *rows*. A row is the part of one element,
  such as one job's pods on all nodes.
- A counter may be the total of finer counters, or just one term if a fixed map selects that.
- A factor that all terms have can be taken out of the sum.

That no term is negative may rest on the bounds of a variable's range, which a proof must prove to use. So it comes as a
condition, under which the laws are stated. `ground` adds one further law: a sum of zeros is zero.

`ghost` builds a sum as an expression of the spec, and `named_elements` explains generations.
"""

import functools
import itertools
from collections.abc import Mapping, Sequence
from typing import Final

import z3

from model.language import Const, Expr, Quantified, Sort, Symbol
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.signature import Signature
from model.prove.any_size.logic.encoder import Counter, Encoder
from model.prove.any_size.logic.named_elements import MAX_GENERATIONS, Env, NamedElements, sort_of
from model.prove.any_size.logic.products import common_factor, multiplied_out
from model.prove.any_size.logic.sums import ghost


class CounterLaws:
    """Appends to ``clauses`` the laws of the counters that ``encoder`` has met.

    A witness makes a query larger, so a counter gets one only on request, or if all are to (``has_witnesses``).
    """

    def __init__(
        self,
        signature: Signature,
        elements: NamedElements,
        encoder: Encoder,
        clauses: list[Formula],
        *,
        has_witnesses: bool,
    ) -> None:
        self._signature: Final = signature
        self._elements: Final = elements
        self._encoder: Final = encoder
        self._clauses: Final = clauses
        self._has_witnesses: Final = has_witnesses
        # The keys below are those of `Encoder.counters`.
        self._stated_at: Final[dict[str, int]] = {}
        """For each counter, how many elements of its sorts were named when its laws were last stated."""
        self._witnessed: Final[set[str]] = set()
        self._factored: Final[set[str]] = set()

    def continue_from(self, other: CounterLaws) -> None:
        """Know which laws ``other`` has stated."""
        if not self._has_witnesses:  # otherwise the laws are stated again, which gives the counters their witnesses
            self._stated_at.update(other._stated_at)
        self._factored.update(other._factored)

    def state_new(self) -> bool:
        """State the laws of each counter that is new, or whose sorts have new elements. Return whether any was."""
        summed = self._elements.summed()
        named_now = {
            key: sum(len(summed[sort_of(symbol)]) for symbol in counter.expr.symbols)
            for key, counter in self._encoder.counters.items()
        }
        outdated = [key for key, count in named_now.items() if self._stated_at.get(key) != count]
        # A witness that arises inside a term gets the last generation, and so is not summed in turn.
        self._encoder.generation = MAX_GENERATIONS - 1
        for key in outdated:
            if key not in self._stated_at:
                self._state_equations(self._encoder.counters[key])
            self._stated_at[key] = named_now[key]
            self._state_lower_bounds(key)
        self._encoder.generation = 0
        return bool(outdated)

    def _state_equations(self, counter: Counter) -> None:
        """These do not depend on the named elements, so they are stated once."""
        if (finer := self._signature.split(counter.expr)) is not None:
            self._clauses.append(counter.term == self._encoder.number(finer, counter.env))
        if (at_image := self._encoder.at_image(counter.expr, counter.env)) is not None:
            self._clauses.append(counter.term == self._encoder.number(counter.expr.body, at_image))

    def _state_lower_bounds(self, key: str) -> None:
        counter = self._encoder.counters[key]
        symbols, body = counter.expr.symbols, counter.expr.body
        no_term_is_negative = self._signature.never_negative(counter.expr)
        if no_term_is_negative is None:  # that is not known under any condition
            return

        def is_at_least_the_total(over: tuple[Symbol, ...], part: Expr) -> None:
            total = self.total(over, part, counter.env, self._elements.summed())
            self._clauses.append(z3.Implies(no_term_is_negative, counter.term >= total))

        self._clauses.append(z3.Implies(no_term_is_negative, counter.term >= 0))
        if self._has_witnesses:
            self._state_witness(key)
        is_at_least_the_total(symbols, body)
        if len(symbols) > 1:
            for symbol in symbols:
                row = ghost(tuple(other for other in symbols if other is not symbol), body)
                is_at_least_the_total((symbol,), row)

    def witness(self, expr: Quantified) -> None:
        """Give the sum ``expr``, which has no free symbol, an element with a positive term if it is positive."""
        self._state_witness(str(self._encoder.number(expr, {}).get_id()))

    def _state_witness(self, key: str) -> None:
        """Nothing is stated twice, nor for a counter that is about an element of the last generation."""
        if key in self._witnessed:
            return
        self._witnessed.add(key)
        counter = self._encoder.counters[key]
        generation = self._elements.generation_of(counter.env)
        if generation < MAX_GENERATIONS:
            env = self._elements.with_witnesses(counter.expr.symbols, counter.env, generation)
            self._clauses.append(z3.Implies(counter.term > 0, self._encoder.number(counter.expr.body, env) > 0))

    def factor_out(self) -> bool:
        """Take the common factor out of each counter that is new to this law. Return whether there was such a one."""
        new = [key for key in self._encoder.counters if key not in self._factored]
        self._factored.update(new)
        for key in new:
            counter = self._encoder.counters[key]
            factor, rest = common_factor(counter.expr)
            if not isinstance(factor, Const):
                product = multiplied_out(factor, ghost(counter.expr.symbols, rest))
                self._clauses.append(counter.term == self._encoder.number(product, counter.env))
        return bool(new)

    def total(
        self, symbols: tuple[Symbol, ...], part: Expr, env: Env, named: Mapping[type[Sort], Sequence[Formula]]
    ) -> Formula:
        """The sum of ``part`` over the ``named`` elements. Those that are equal count once."""
        pools = [named[sort_of(symbol)] for symbol in symbols]
        terms = []
        for chosen in itertools.product(*map(self._elements.with_repeats, pools)):
            self._encoder.check_size()
            inner = {symbol.uid: element for symbol, (element, _) in zip(symbols, chosen, strict=True)}
            value = self._encoder.number(part, {**env, **inner})
            again = [is_repeat for _, is_repeat in chosen if is_repeat is not None]
            terms.append(z3.If(functools.reduce(z3.Or, again), 0, value) if again else value)
        return z3.Sum(terms) if terms else self._signature.terms.constant(0)
