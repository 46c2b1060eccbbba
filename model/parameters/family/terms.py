"""Terms over open parameters. The name of a tuple means its item at any one position, and ``max(sizes)`` is a name."""

from collections.abc import Mapping
from typing import Final

from model.language import Expr, Lookup, Quantified, Sort
from model.language.terms.indexing import bound_symbol
from model.language.terms.open_values import summary_name, summary_of
from model.language.terms.sizes import Term
from model.language.terms.variables import Parameter, expression_of

_PRECEDENCE: Final = {"+": 1, "-": 1, "*": 2, "//": 2, "%": 2}


def substituted(term: Term, terms: Mapping[str, Term]) -> Term:
    """``term`` with ``terms`` in place of their names."""
    if isinstance(term, tuple):
        sign, left, right = term
        return (sign, substituted(left, terms), substituted(right, terms))
    return terms.get(term, term) if isinstance(term, str) else term


def with_equal_items(term: Term, counts: Mapping[str, Term]) -> Term:
    """``term`` for the case that each tuple in ``counts`` repeats one number that many times."""
    terms: dict[str, Term] = {}
    for name, count in counts.items():
        terms[summary_name("max", name)] = terms[summary_name("min", name)] = name
        terms[summary_name("sum", name)] = ("*", name, count)
    return substituted(term, terms)


def term_text(term: Term, precedence: int = 0) -> str:
    """``term`` as Python, in parentheses if it binds less tightly than ``precedence``."""
    if not isinstance(term, tuple):
        return str(term)
    sign, left, right = term
    own = _PRECEDENCE.get(sign, 0)
    text = f"{term_text(left, own)} {sign} {term_text(right, own + 1)}"
    return f"({text})" if own < precedence else text


def as_expression(term: Term, tables: Mapping[str, Parameter], elements: Mapping[type[Sort], Expr]) -> Expr:
    """``term`` with its parameters read from ``tables``, and the item of a tuple at one of ``elements``."""

    def read(name: str) -> Expr:
        if name in tables:
            return Lookup(tables[name], tuple(elements[sort] for sort in tables[name].sorts))
        function, items = summary_of(name)
        symbols = tuple(map(bound_symbol, tables[items].sorts))
        return Quantified(function, symbols, Lookup(tables[items], symbols))

    return expression_of(term, read)
