"""The value of a certificate's term in a finite structure, by brute force."""

import itertools
import math
import operator
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from model.prove.any_size.certificate.counters import Counters
from model.prove.any_size.certificate.formulas import Function, Term, Variable

_BINDERS = {"forall": all, "exists": any, "sum": sum, "min": min, "max": max}
_OPERATORS = {
    "true": lambda: True,
    "false": lambda: False,
    "not": operator.not_,
    "and": lambda *parts: all(parts),
    "or": lambda *parts: any(parts),
    "ite": lambda condition, then, otherwise: then if condition else otherwise,
    "+": lambda *parts: sum(parts),
    "*": lambda *parts: math.prod(parts),
    "div": operator.floordiv,
    "mod": operator.mod,
    "=": operator.eq,
    "<": operator.lt,
    "<=": operator.le,
    "!": lambda fact, _: fact,
}


@dataclass
class Structure:
    """The number of elements of each sort, and the value of each function. A counter has that of its definition."""

    sizes: Mapping[str, int]
    apply: Callable[[Function, tuple[int, ...]], int]
    counters: Counters

    def value(self, term: Term, env: Mapping[Term, int]) -> int:
        if isinstance(term, Variable):
            return env[term]
        if isinstance(term.head, int):
            return term.head
        if term.bound:
            choices = itertools.product(*(range(self.sizes[variable.sort]) for variable in term.bound))
            envs = ({**env, **dict(zip(term.bound, chosen, strict=True))} for chosen in choices)
            return _BINDERS[term.head](self.value(term.args[0], inner) for inner in envs)
        args = tuple(self.value(arg, env) for arg in term.args)
        if definition := self.counters.definitions.get(term.head):
            return self.value(definition.term, dict(zip(definition.parameters, args, strict=True)))
        return self.apply(term.head, args) if isinstance(term.head, Function) else _OPERATORS[term.head](*args)
