"""Tells the comparisons that are *decisions* of a design from those that are only preconditions.

An explanation puts decisions first, because the steps of a run show the rest already:

    used + size[j] <= quota      a decision: it weighs amounts
    asks[a] > 0                  none: it only asks whether there are any
    attempt[j] == 2              none: the number serves as a name

This is a guess from the form of the expression. A wrong one makes an explanation less helpful, but not untrue.
"""

from typing import Final

from model.explain.naming import Naming
from model.language import Const, Expr, Lookup, Op, Read, Symbol
from model.language.terms.types import INT
from model.language.terms.variables import Table
from model.language.vocabulary.ranking import Ranked
from model.language.vocabulary.shares import ShareComparison

OPPOSITE: Final = {"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}

Ordering = ShareComparison | Ranked  # no `type` alias, since isinstance refuses those
"""A comparison of two ratios, or a test such as ``is_argmin``. Both are encoded as an ``&``, but explained whole."""


def compares_integers(naming: Naming, expr: Expr) -> bool:
    """Return whether ``expr`` compares two integers, and is no encoding of something else, such as a set."""
    match expr:
        # Subclasses of `Table` encode other constants, such as booleans and named elements.
        case Op(args=(Lookup(table=table), _)) if type(table) is not Table:
            return False
        case Op(op=op, args=(left, _)) if op in OPPOSITE and left.type == INT:
            return not naming.is_construct(expr)
    return False


def weighs_amounts(naming: Naming, comparison: Op) -> bool:
    """Return whether a comparison of integers is a decision."""
    left, right = comparison.args
    asks_for_any = isinstance(right, Const) and right.raw == 0 and comparison.op in ("==", "!=", ">")
    if asks_for_any:
        # ``quota - used > 0`` weighs amounts all the same, and so does a test of a sum that the action has computed.
        is_difference = isinstance(left, Op) and left.op == "-"
        return is_difference or (isinstance(left, Read) and left.variable.is_local)
    if comparison.op not in ("==", "!="):
        return True
    is_name = isinstance(left, Read | Symbol) and isinstance(right, Const)
    return not is_name and naming.reads_state(comparison)
