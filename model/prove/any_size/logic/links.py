"""Recognises a quantifier that only one element decides, because a fixed map selects that element.

The language writes a map such as ``queue_of`` as a table over two sorts, whose entry is 1 if the job is in the queue.
So ``limit[queue_of[j]]`` becomes a sum over all queues q of ``limit[q] if queue_of[j, q] == 1 else 0``. That sum equals
its body at one queue, the *image* of ``j``. A condition such as ``queue_of[j, q] == 1`` is a *link*.
"""

from typing import NamedTuple

from model.language import Const, Expr, Ite, Lookup, Op, Quantified, Symbol
from model.language.data.mappings import MappingTable
from model.language.terms.walking import operands


class Link(NamedTuple):
    """The element to which ``table`` maps ``source``."""

    table: MappingTable
    source: Symbol


def deciding_link(expr: Quantified) -> Link | None:
    """The link at whose image ``expr`` equals its body, or None.

    In a sum or an ``any`` over q with the conjunct ``queue_of[j] == q``, no other q contributes. An ``all`` over q of
    ``(queue_of[j] == q) == (queue_of[k] == q)`` says that two images are equal, which ``queue_of[j]`` decides.
    """
    match expr:
        case Quantified(kind="sum", symbols=(target,), body=Ite(condition=condition, otherwise=Const(raw=0))):
            links = [_link(conjunct, target) for conjunct in operands(condition, "&")]
        case Quantified(kind="any", symbols=(target,), body=condition):
            links = [_link(conjunct, target) for conjunct in operands(condition, "&")]
        case Quantified(kind="all", symbols=(target,), body=Op(op="==", args=(left, right))) if _link(right, target):
            links = [_link(left, target)]
        case _:
            links = []
    return next(filter(None, links), None)


def _link(condition: Expr, target: Symbol) -> Link | None:
    """The map and its source, if ``condition`` says that ``target`` is the image of another symbol."""
    match condition:
        case Op(op="==", args=(Lookup(table=MappingTable() as table, indices=(source, image)), Const(raw=1))):
            if isinstance(source, Symbol) and isinstance(image, Symbol) and source.uid != image.uid == target.uid:
                return Link(table, source)
    return None
