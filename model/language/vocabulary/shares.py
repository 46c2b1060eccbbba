"""Shares, such as usage over weight. They are compared by multiplying, so nothing is rounded."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from model.language.python.errors import SpecError, where
from model.language.python.origins import note_built
from model.language.terms.definitions import shared
from model.language.terms.expressions import (
    Const,
    Expr,
    Ite,
    Let,
    Lookup,
    Op,
    Operand,
    Quantified,
    Read,
    Symbol,
    ite,
    read_here,
)
from model.language.terms.open_values import BOUNDS, Open, term_of
from model.language.terms.operators import integer
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.types import BOOL
from model.language.terms.walking import conjunction, disjunction, substitute
from model.language.vocabulary.quantifiers import cases_of

type Comparable = Share | Expr | int


@dataclass(frozen=True, slots=True, eq=False)
class Ratio:
    """``amount / total`` for each value of ``symbols``."""

    amount: Expr
    total: Expr
    symbols: tuple[Symbol, ...] = ()

    def normal(self) -> Ratio:
        """Return the same with new symbols, and a total that is positive, or 0 with the amount 1."""
        fresh = tuple(type(each)(each._name) for each in self.symbols)  # type: ignore[call-arg]
        by: dict[int, Expr] = {old.uid: new for old, new in zip(self.symbols, fresh, strict=True)}
        amount, total = substitute(self.amount, by), substitute(self.total, by)
        least = _least(total)
        if least is None or least < 0:
            amount, total = ite(total < 0, -amount, amount), ite(total < 0, -total, total)
        if least is None or least <= 0:
            amount, total = ite((total == 0) & (amount != 0), 1, amount), ite(amount == 0, 1, total)
        return Ratio(amount, total, fresh)


class Share(NoPythonValue):
    """The greatest of some ratios. It compares with shares and integers, and ``/ weight`` divides it.

    If it ``is_negated``, it is minus that. Negated amounts would not do, because a share may be infinite.
    """

    _hint = ". Compare a share with another, or use it as the key of min() or sorted()"
    _compares_with_symbols = _compares_with_integers = True

    def __init__(self, ratios: tuple[Ratio, ...], *, is_negated: bool = False) -> None:
        self.ratios, self.is_negated = ratios, is_negated
        self._operands = tuple(part for each in ratios for part in (each.amount, each.total))
        self.origin = note_built(self)

    def __repr__(self) -> str:
        refuse_text("a share")
        texts = ", ".join(f"share({each.amount!r}, {each.total!r})" for each in self.ratios)
        text = texts if len(self.ratios) == 1 and not self.ratios[0].symbols else f"dominant({texts})"
        return f"-{text}" if self.is_negated else text

    def __neg__(self) -> Share:
        return Share(self.ratios, is_negated=not self.is_negated)

    def shared(self, name: str) -> Share:
        """Return the same share, whose amounts and totals are each computed once."""
        ratios = tuple(Ratio(shared(name, r.amount), shared(name, r.total), r.symbols) for r in self.ratios)
        other = Share(ratios, is_negated=self.is_negated)
        other.origin = self.origin  # an explanation names it after the helper that has built it
        return other

    def __truediv__(self, weight: Operand) -> Share:
        by = integer(weight, "a share's weight")
        least = _least(by)
        if (least is None or least < 0) and (len(self.ratios) > 1 or self.ratios[0].symbols):
            raise SpecError(f"the weight of a dominant share must not be negative, but {by!r} may be", where())
        ratios = tuple(Ratio(each.amount, _times(each.total, by), each.symbols) for each in self.ratios)
        return Share(ratios, is_negated=self.is_negated)

    def _is_below(self, other: Share) -> Expr:
        low, high = (other, self) if self.is_negated else (self, other)

        def is_above_all(theirs: Ratio) -> Expr:
            mine = [each.normal() for each in low.ratios]
            below = [(each, _times(each.amount, theirs.total) < _times(theirs.amount, each.total)) for each in mine]
            return conjunction(tuple(_over("all", each.symbols, condition) for each, condition in below))

        candidates = [each.normal() for each in high.ratios]
        return disjunction([_over("any", each.symbols, is_above_all(each)) for each in candidates])

    def _compare(self, relation: str, given: Comparable) -> Expr:
        is_number = not isinstance(given, Share)
        other = -_as_share(-integer(given, "a share")) if self.is_negated and is_number else _as_share(given)
        if other.is_negated != self.is_negated:
            raise SpecError(
                f"{self!r} {relation} {other!r} compares a negated share with a plain one. Negate both shares, or "
                "neither",
                where(),
            )
        if relation in ("==", "!="):
            strict = self._is_below(other) | other._is_below(self)
        else:
            strict = self._is_below(other) if relation in ("<", ">=") else other._is_below(self)
        return ShareComparison(relation, self, other, ~strict if relation in ("==", "<=", ">=") else strict)

    def __lt__(self, other: Comparable) -> Expr:
        return self._compare("<", other)

    def __le__(self, other: Comparable) -> Expr:
        return self._compare("<=", other)

    def __gt__(self, other: Comparable) -> Expr:
        return self._compare(">", other)

    def __ge__(self, other: Comparable) -> Expr:
        return self._compare(">=", other)

    def __eq__(self, other: Comparable) -> Expr:  # type: ignore[override]
        return self._compare("==", other)

    def __ne__(self, other: Comparable) -> Expr:  # type: ignore[override]
        return self._compare("!=", other)

    __hash__ = NoPythonValue.__hash__


class ShareComparison(Op):
    """To engines it is ``condition & True``. It keeps the shares, so that an explanation can show their values."""

    __slots__ = ("relation", "shares")

    def __init__(self, relation: str, left: Share, right: Share, condition: Expr) -> None:
        super().__init__("&", BOOL, condition, Const(True))
        self.relation, self.shares = relation, (left, right)


def share(amount: Operand, total: Operand) -> Share:
    """Compute the fraction of a quota that is in use.

    Fair schedulers compare queues by the fraction of its quota that each queue uses. `share(used, quota)` is that
    fraction, computed without rounding. You can compare it with another share or with an integer, as in
    `share(used, quota) < 1`. For weighted fairness, divide the share by the queue's weight.

    To serve the queue with the lowest share first, rank the queues by `share(used, quota)`, for example in the `key` of
    `is_argmin`. To put the highest share first, rank them by `-share(used, quota)`.

    `share(used, quota)` also works for a queue whose quota is 0. The result is 0 if the queue uses nothing, and
    infinite if it uses anything. All infinite shares count as equal.

    Args:
        amount: The amount in use, an integer.
        total: The amount available, an integer.

    Example:
        require(share(size[j], free) <= share(1, 2))
    """
    return Share((Ratio(read_here(integer(amount, "share()")), read_here(integer(total, "share()"))),))


def dominant(shares: Iterable[Share]) -> Share:
    """Get the greatest of several shares.

    Dominant resource fairness (DRF) ranks each job by the resource of which it holds the largest fraction. `dominant`
    returns that fraction. For example, if a job holds 1 of 4 CPUs and 1 of 2 GPUs, then
    `dominant([share(1, 4), share(1, 2)])` is one half.

    Args:
        shares: A generator or a list of shares.

    Example:
        require(dominant(share(size[k], quota) for k in Job) < 1)
    """

    def ratios() -> Iterator[Ratio]:
        for symbols, each in cases_of("dominant", shares):
            if isinstance(each, Share) and each.is_negated:
                raise SpecError(
                    "dominant() takes no negated share. For the greatest first, write -dominant(...)", where()
                )
            yield from (Ratio(r.amount, r.total, (*symbols, *r.symbols)) for r in _as_share(each).ratios)

    if not (found := tuple(ratios())):
        raise SpecError("dominant() needs at least one share", where())
    return Share(found)


def _as_share(value: object) -> Share:
    return value if isinstance(value, Share) else Share((Ratio(integer(value, "a share"), Const(1)),))


def _times(left: Expr, right: Expr) -> Expr:
    return left if isinstance(right, Const) and right.raw == 1 else left * right


def _over(kind: str, symbols: tuple[Symbol, ...], body: Expr) -> Expr:
    return Quantified(kind, symbols, body) if symbols else body


def _least_entry(entry: Any) -> int:
    bounds_of = BOUNDS.get()
    least: int = bounds_of(term_of(entry)).start if bounds_of and type(entry) is Open else entry
    return least


def _least(expr: Expr) -> int | None:
    """Return a lower bound of ``expr`` if one is evident. It must not depend on the sizes of the sorts."""
    match expr:
        case Const(raw=raw):
            return raw
        case Lookup(table=table):
            return min(map(_least_entry, table.values.values()))
        case Read():  # a variation may widen the range, and a loop may leave it for a while
            return None
        case Let(definition=definition) if definition.is_encoding:
            return _least(definition.body)
        case Quantified(kind="count"):
            return 0
        case Quantified(body=body):
            operands: tuple[Expr, ...] = (body,)
        case Ite(then=then, otherwise=otherwise):
            operands = (then, otherwise)
        case Op(op="+" | "*", args=operands):
            pass
        case _:
            return None
    bounds = [_least(each) for each in operands]
    known = [each for each in bounds if each is not None and each >= 0]
    return min(known) if len(known) == len(bounds) else None
