"""Terms of first-order logic with integers and finite sums. The constructors fold constants."""

import operator
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from model.prove.certificate import syntax
from model.prove.certificate.syntax import SExpr

INT: Final = "Int"
BOOL: Final = "Bool"
COMPARISONS: Final = {"=": operator.eq, "<": operator.lt, "<=": operator.le}
# Printed, a larger term takes megabytes. Shared subexpressions can make a term exponential in its source.
_MAX_SIZE: Final = 200_000


class Inexpressible(Exception):
    """The certificate cannot state a part of the spec or of its proof."""


@dataclass(frozen=True, slots=True)
class Function:
    """An uninterpreted function, with the names of its sorts."""

    name: str
    domain: tuple[str, ...]
    sort: str

    def __call__(self, *args: Term) -> Term:
        return Term(self, self.sort, args)


class Term:
    """A number, or an operator or function with its ``args``. A quantifier, sum, min or max has ``bound`` variables."""

    __slots__ = ("_hash", "args", "bound", "free", "head", "size", "sort")

    def __init__(
        self, head: str | int | Function, sort: str, args: tuple[Term, ...] = (), bound: tuple[Variable, ...] = ()
    ) -> None:
        self.head = head
        self.sort = sort
        self.args = args
        self.bound = bound
        self.free: frozenset[Variable] = frozenset().union(*[arg.free for arg in args]).difference(bound)
        self.size: int = 1 + sum([arg.size for arg in args])
        self._hash = hash((head, args, bound))
        if self.size > _MAX_SIZE:
            raise Inexpressible(f"a formula has more than {_MAX_SIZE:,} parts")

    def __hash__(self) -> int:
        return self._hash

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Term) or self._hash != other._hash:
            return False
        return (self.head, self.args, self.bound) == (other.head, other.args, other.bound)

    @property
    def is_element(self) -> bool:
        """Whether it is an element of a sort of the spec."""
        return self.sort not in (INT, BOOL)


class Variable(Term):
    """A new variable, which differs from all others. It gets a name only when it is printed."""

    __slots__ = ()

    def __init__(self, sort: str) -> None:
        super().__init__("variable", sort)
        self._hash = id(self)
        self.free = frozenset([self])


def number(value: int) -> Term:
    """An integer."""
    return Term(value, INT)


TRUE: Final = Term("true", BOOL)
FALSE: Final = Term("false", BOOL)
ZERO: Final = number(0)
ONE: Final = number(1)


def variables(sorts: Iterable[str]) -> tuple[Variable, ...]:
    """A new variable of each sort."""
    return tuple(map(Variable, sorts))


def not_(term: Term) -> Term:
    """The negation."""
    if term in (TRUE, FALSE):
        return FALSE if term == TRUE else TRUE
    return term.args[0] if term.head == "not" else Term("not", BOOL, (term,))


def and_(*terms: Term) -> Term:
    """The conjunction."""
    return _connected("and", terms, neutral=TRUE)


def or_(*terms: Term) -> Term:
    """The disjunction."""
    return _connected("or", terms, neutral=FALSE)


def _connected(head: str, terms: Iterable[Term], neutral: Term) -> Term:
    parts = dict.fromkeys(part for term in terms for part in (term.args if term.head == head else [term]))
    parts.pop(neutral, None)
    if not_(neutral) in parts:
        return not_(neutral)
    return Term(head, BOOL, tuple(parts)) if len(parts) > 1 else next(iter(parts), neutral)


def implies(premise: Term, conclusion: Term) -> Term:
    """The implication."""
    return or_(not_(premise), conclusion)


def ite(condition: Term, then: Term, otherwise: Term) -> Term:
    """``then`` if ``condition`` holds, else ``otherwise``."""
    if condition == TRUE or then == otherwise:
        return then
    if condition == FALSE:
        return otherwise
    if then in (TRUE, FALSE):
        return or_(condition, otherwise) if then == TRUE else and_(not_(condition), otherwise)
    return Term("ite", then.sort, (condition, then, otherwise))


def compare(sign: str, left: Term, right: Term) -> Term:
    """One of the `COMPARISONS`."""
    if isinstance(left.head, int) and isinstance(right.head, int):
        return TRUE if COMPARISONS[sign](left.head, right.head) else FALSE
    if left == right:
        return FALSE if sign == "<" else TRUE
    if left.head == "ite" and isinstance(left.args[1].head, int) and isinstance(right.head, int):
        condition, then, otherwise = left.args
        return ite(condition, compare(sign, then, right), compare(sign, otherwise, right))
    return Term(sign, BOOL, (left, right))


def equal(left: Term, right: Term) -> Term:
    """The equation."""
    return compare("=", left, right)


def at_most(left: Term, right: Term) -> Term:
    """``left <= right``."""
    return compare("<=", left, right)


def summands(term: Term) -> Iterator[tuple[int, Term]]:
    """Yield the coefficients and parts of ``term`` as a linear combination. A number is a multiple of `ONE`."""
    for part in term.args if term.head == "+" else [term]:
        if part.head == "*" and isinstance(part.args[0].head, int):
            yield part.args[0].head, part.args[1]
        elif not isinstance(part.head, int):
            yield 1, part
        elif part.head:
            yield part.head, ONE


def combination(weighted: Iterable[tuple[int, Term]]) -> Term:
    """The sum of these multiples, with like parts collected."""
    weights: dict[Term, int] = {}
    for weight, term in weighted:
        for coefficient, part in summands(term):
            weights[part] = weights.get(part, 0) + weight * coefficient
    parts = [_multiple(weight, part) for part, weight in weights.items() if weight]
    return Term("+", INT, tuple(parts)) if len(parts) > 1 else next(iter(parts), ZERO)


def _multiple(weight: int, part: Term) -> Term:
    if part == ONE:
        return number(weight)
    return part if weight == 1 else Term("*", INT, (number(weight), part))


def plus(*terms: Term) -> Term:
    """The sum."""
    return combination((1, term) for term in terms)


def minus(left: Term, right: Term) -> Term:
    """The difference."""
    return combination([(1, left), (-1, right)])


def times(left: Term, right: Term) -> Term:
    """The product."""
    for factor, other in ((left, right), (right, left)):
        if isinstance(factor.head, int):
            return combination([(factor.head, other)])
    return Term("*", INT, (left, right))


def over(head: str, bound: Iterable[Variable], body: Term) -> Term:
    """The forall, exists, sum, min or max of ``body``. No sort is empty, so only a sum needs an unused variable."""
    kept = tuple(variable for variable in bound if head == "sum" or variable in body.free)
    return Term(head, body.sort, (body,), kept) if kept and body != ZERO else body


def forall(bound: Iterable[Variable], body: Term) -> Term:
    """``body`` holds for all values of ``bound``."""
    return over("forall", bound, body)


def wherever(trigger: Term, fact: Term) -> Term:
    """``fact`` holds for all arguments of ``trigger``. A solver uses it only where such a term occurs."""
    bound = [arg for arg in trigger.args if isinstance(arg, Variable)]
    return forall(bound, Term("!", BOOL, (fact, trigger))) if bound and fact != TRUE else fact


def with_args(term: Term, args: Sequence[Term]) -> Term:
    """``term`` with other operands."""
    if all(map(operator.is_, args, term.args, strict=True)):
        return term
    match term.head:
        case str(head) if term.bound:
            return over(head, term.bound, *args)
        case str(sign) if sign in COMPARISONS:
            return compare(sign, *args)
        case str(head) if head in _CONSTRUCTORS:
            return _CONSTRUCTORS[head](*args)
    return Term(term.head, term.sort, tuple(args))


_CONSTRUCTORS: Final[Mapping[str, Callable[..., Term]]] = {
    "not": not_, "and": and_, "or": or_, "ite": ite, "+": plus, "*": times,
}  # fmt: skip


def replaced(term: Term, old: Sequence[Term], new: Sequence[Term]) -> Term:
    """``term`` with each of ``old`` replaced at once. A bound variable that would capture one of theirs is renamed."""
    by = dict(zip(old, new, strict=True))
    involved = frozenset().union(*(part.free for part in (*old, *new)))

    def visit(part: Term) -> Term:
        if part in by:
            return by[part]
        if not any(wanted.free <= part.free for wanted in by):
            return part
        if not involved.isdisjoint(part.bound):
            bound, body = opened(part)
            return over(str(part.head), bound, visit(body))
        return with_args(part, [visit(arg) for arg in part.args])

    return visit(term)


def opened(term: Term) -> tuple[tuple[Variable, ...], Term]:
    """New variables for those that ``term`` binds, and its body over them."""
    bound = variables(variable.sort for variable in term.bound)
    return bound, replaced(term.args[0], term.bound, bound)


def subterms(*terms: Term) -> Iterator[Term]:
    """Yield each distinct part of ``terms``, from left to right and parents first."""
    seen: set[Term] = set()
    todo = list(reversed(terms))
    while todo:
        if (term := todo.pop()) not in seen:
            seen.add(term)
            yield term
            todo += reversed(term.args)


def free_in(*terms: Term) -> list[Variable]:
    """The free variables, in the order of their first use."""
    free = frozenset().union(*(term.free for term in terms))
    return [part for part in subterms(*terms) if isinstance(part, Variable) and part in free] if free else []


def smt(term: Term, names: Mapping[Variable, str], depth: int = 0) -> SExpr:
    """``term`` in SMT-LIB, given the ``names`` of its free variables. Bound ones are numbered by their ``depth``."""
    if isinstance(term, Variable):
        return names[term]
    if isinstance(term.head, int):
        return syntax.number(term.head)
    head = term.head.name if isinstance(term.head, Function) else term.head
    if term.bound:
        inner = {variable: f"?{position}" for position, variable in enumerate(term.bound, depth)}
        binders = tuple((name, variable.sort) for variable, name in inner.items())
        return (head, binders, smt(term.args[0], {**names, **inner}, depth + len(inner)))
    args = [smt(arg, names, depth) for arg in term.args]
    if head == "!":
        return (head, args[0], ":pattern", (args[1],))
    return (head, *args) if args else head
