"""The nodes of an expression tree: what a spec's guards, updates and properties are made of.

The function of an action or a property, its *body*, runs once, on symbols in place of values. What it computes is a
tree, which a checker can evaluate in millions of states, and a prover can turn into a formula::

    held[j] + 1 <= size[j]      Op("<=", Op("+", Read(held, j), Const(1)), Lookup(size, j))

Engines walk these classes and no others:

    Const, Op           a literal, and an operator; both are in `operators`, with the base class `Expr`
    Symbol              a parameter or a bound variable, such as j
    Read, Lookup        an entry of a variable, and one of a constant table
    Ite, Quantified     ite(c, x, y), and all_, any_, sum_ and their like
    After               after(e): the value of e in the next state
    Let                 a use of an expression that is stored once

The text of a symbol is "j" for every job, so a body that tested or looked up that text would treat all jobs alike.
Hence each ``__repr__`` that shows a name calls ``refuse_text``, which raises unless the text is only for a message.

An ``in_order`` loop or ``then()`` divides an action into *stages*, each of which sees the writes before it.
"""

from __future__ import annotations

import copy
import itertools
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, Final

from model.language.python.errors import SpecError, standing_at, where
from model.language.python.origins import STAGE
from model.language.terms.operators import Const, Expr, Op, Operand, arithmetic, boolean, compare, integer, lift, logic
from model.language.terms.per_element import refuse_text
from model.language.terms.types import BOOL, INT, Domain, domain_type

if TYPE_CHECKING:
    from model.language.terms.definitions import Definition
    from model.language.terms.variables import Table, VariableBase

_symbol_numbers = itertools.count()


class Symbol(Expr):
    """A name that stands for one value of a domain: an action's parameter, a choice, or a bound variable."""

    __slots__ = ("_name", "domain", "uid")

    def __init__(self, name: str, domain: Domain) -> None:
        super().__init__(domain_type(domain))
        self._name = name
        self.domain: Final = domain
        self.uid = next(_symbol_numbers)
        """Identifies the symbol. Names may repeat, and ``==`` builds an expression."""

    @property
    def name(self) -> str:
        """The symbol's name in the source. It is not the name of an element."""
        refuse_text(self._name)
        return self._name

    @name.setter
    def name(self, name: str) -> None:
        self._name = name

    def __repr__(self) -> str:
        refuse_text(self._name)
        return self._name


class Read(Expr):
    """The value of one entry of a variable, before the step."""

    __slots__ = ("indices", "variable")

    def __init__(self, variable: VariableBase, indices: tuple[Expr, ...]) -> None:
        super().__init__(domain_type(variable.domain))
        self.variable = variable
        self.indices = indices

    def __repr__(self) -> str:
        refuse_text(self.variable.name)
        return self.variable.name + (f"[{', '.join(map(repr, self.indices))}]" if self.indices else "")

    # Python runs ``x[j] += 1`` as a read, this method and an assignment. The `Addition` tells the assignment to add.
    def __iadd__(self, amount: Operand) -> Any:
        from model.language.terms.variables import Addition

        return Addition(self, integer(amount, "+="))

    def __isub__(self, amount: Operand) -> Any:
        from model.language.terms.variables import Addition

        subtracted = integer(amount, "-=")
        negated = Const(-subtracted.raw) if isinstance(subtracted, Const) else arithmetic("-", 0, subtracted)
        return Addition(self, negated)


class Lookup(Expr):
    """An entry of a constant table."""

    __slots__ = ("indices", "table")

    def __init__(self, table: Table[Any], indices: tuple[Expr, ...]) -> None:
        super().__init__(INT)
        self.table = table
        self.indices = indices

    def __repr__(self) -> str:
        return f"{self.table.name}[{', '.join(map(repr, self.indices))}]"


class Ite(Expr):
    """``then`` where ``condition`` holds, else ``otherwise``."""

    __slots__ = ("condition", "otherwise", "then")

    def __init__(self, condition: Expr, then: Expr, otherwise: Expr) -> None:
        super().__init__(then.type)
        self.condition = condition
        self.then = then
        self.otherwise = otherwise

    def __repr__(self) -> str:
        return f"ite({self.condition!r}, {self.then!r}, {self.otherwise!r})"


class Quantified(Expr):
    """``kind`` (sum, all, any, count, min or max) of ``body`` over every value of ``symbols``."""

    __slots__ = ("body", "kind", "symbols")

    def __init__(self, kind: str, symbols: tuple[Symbol, ...], body: Expr) -> None:
        super().__init__(BOOL if kind in ("all", "any") else INT)
        self.kind = kind
        self.symbols = symbols
        self.body = body

    def __repr__(self) -> str:
        from model.language.terms.walking import without_shadowing

        symbols, body = without_shadowing(self)
        over = " ".join(f"for {symbol!r} in {getattr(symbol.domain, '__name__', symbol.domain)}" for symbol in symbols)
        return f"{self.kind}_({body!r} {over})"


class After(Expr):
    """``body`` read in the state after the step; only in step properties."""

    __slots__ = ("body",)

    def __init__(self, body: Expr) -> None:
        super().__init__(body.type)
        self.body = body

    def __repr__(self) -> str:
        return f"after({self.body!r})"


class Let(Expr):
    """A use of a shared expression: the value of ``definition`` for ``arguments``, which are symbols.

    It keeps the tree small where a large expression is used many times. It is like the call of a function, whose
    ``parameters`` and ``body`` the definition has. There are three kinds of definitions:

    - The user makes one with ``let``.
    - The language makes an *encoding*, as for ``argmin``. It may pass ``expand``, which then computes `body`.
    - One with a ``stage`` is a guard that follows writes, and reads the state after them.
    """

    __slots__ = ("_body", "_expand", "arguments", "definition")

    def __init__(
        self, definition: Definition, arguments: tuple[Expr, ...], expand: Callable[[], Expr | None] | None = None
    ) -> None:
        super().__init__(definition.body.type)
        self.definition = definition
        self.arguments = arguments
        self._expand = expand
        self._body: Expr | None = None

    @property
    def body(self) -> Expr:
        """The definition's body with the arguments in place. Engines use `environment`, which copies nothing."""
        definition = self.definition
        has_own_parameters = list(map(id, self.arguments)) == list(map(id, definition.parameters))
        if has_own_parameters and not definition.is_encoding:
            return definition.body
        if self._body is None:
            with standing_at(self.at):  # the new nodes get the line of this use
                self._body = self._expand() if self._expand else definition.expanded(self.arguments)
        assert self._body is not None
        return self._body

    def environment(self, env: Mapping[int, int]) -> dict[int, int]:
        """Return the values of the definition's parameters, given those of the arguments. Keys are `Symbol.uid`."""
        values = (env[argument.uid] for argument in self.arguments if isinstance(argument, Symbol))
        return {parameter.uid: value for parameter, value in zip(self.definition.parameters, values, strict=True)}

    def with_definition(self, definition: Definition) -> Let:
        """Return the same use of a changed definition."""
        if definition is self.definition:
            return self
        other = copy.copy(self)
        other.definition = definition
        other._body = None
        other._expand = None
        return other

    def __repr__(self) -> str:
        if self.definition.stage is not None:
            return f"afterwards({self.body!r})"
        refuse_text(self.definition.name)
        return self.definition.name + (f"[{', '.join(map(repr, self.arguments))}]" if self.arguments else "")


# ---- functions that build nodes


def read_here(expr: Expr) -> Expr:
    """Tie ``expr`` to the state of the stage that is being recorded.

    That stage is in the context variable STAGE. An expression that was built outside all bodies has no stage, so it
    would read the state of whichever stage uses it.
    Constants and symbols read no state.
    """
    if expr.stage is not None or STAGE.get() is None or isinstance(expr, Const | Symbol):
        return expr
    other = copy.copy(expr)
    other.stage = STAGE.get()
    return other


def ite(condition: Operand, then: Operand, otherwise: Operand) -> Expr:
    """Return `then if condition else otherwise`. Both values must have the same type.

    Args:
        condition: The condition.
        then: The value where the condition is true.
        otherwise: The value where it is false, which must have the same type.

    Example:
        free.next += ite(phase[j] == Phase.RUNNING, size[j], 0)
    """
    test = boolean(condition, "ite's condition")
    if_true = lift(then)
    if_false = lift(otherwise)
    if if_true.type != if_false.type:
        raise SpecError(
            f"the two branches differ in type: {if_true!r} is {if_true.type}, but {if_false!r} is {if_false.type}",
            where(),
        )
    return Ite(test, if_true, if_false)


def implies(premise: Operand, conclusion: Operand) -> Expr:
    """Say "if this, then that".

    `implies(a, b)` means "if `a`, then `b`", as in "if a job runs, then it has all of its pods". It has the same value
    as `not a or b`, but is safer in a property. If no job ever runs, such a property has tested nothing, and with
    `implies`, `gangproof check` tells you so by answering VACUOUS.

    Args:
        premise: The "if" part.
        conclusion: The "then" part.

    Example:
        @m.always
        def running_jobs_fit_the_quota():
            return all(implies(phase[j] is Phase.RUNNING, size[j] <= quota) for j in Job)
    """
    return logic("=>", premise, conclusion)


def among(value: Expr, *options: Operand) -> Expr:
    """Return whether a value equals one of the options, as `in` does.

    Args:
        value: The value to test.
        options: The values to compare it with.

    Example:
        require(among(phase[j], Phase.WAITING, Phase.RUNNING))
    """
    if not options:
        raise SpecError("among() takes at least one option", where())
    result = compare("==", value, options[0])
    for option in options[1:]:
        result = logic("|", result, compare("==", value, option))
    return result


__all__ = [
    "Expr",
    "Const",
    "Op",
    "Symbol",
    "Read",
    "Lookup",
    "Ite",
    "Quantified",
    "After",
    "Let",
    "Operand",
    "lift",
    "read_here",
    "ite",
    "implies",
    "among",
]
