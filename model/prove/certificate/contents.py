"""What a certificate consists of, and how its definitions are named."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from model.prove.certificate.syntax import SExpr, symbol


class NotCertified(Exception):
    """There is no certificate, for the reason in the message."""


class Refuted(NotCertified):
    """cvc5 has a counterexample to a check of what the prover has proved."""

    def __init__(self, problem: str | None) -> None:
        super().__init__(f"cvc5 refutes the proof ({problem}). This is a bug in gangproof, not in your spec")


@dataclass(frozen=True, slots=True)
class OfAll:
    """A quantified lemma: ``body`` over ``parameters`` (symbol and sort), applied to each tuple of cells in
    ``arguments``."""

    parameters: tuple[tuple[str, str], ...]
    body: SExpr
    arguments: tuple[tuple[str, ...], ...]


@dataclass(frozen=True, slots=True)
class Invariant:
    """The ``claims``, by name, and the ``lemmas`` over state 0 that are together inductive at depth ``k``."""

    claims: tuple[str, ...]
    k: int
    lemmas: tuple[SExpr | OfAll, ...] = ()


@dataclass(frozen=True, slots=True)
class FilePart:
    """A command with its comments. ``what`` describes it in messages, and ``check`` names the check that it answers."""

    what: str
    expr: SExpr
    comments: tuple[str, ...] = ()
    check: str | None = None


@dataclass(frozen=True, slots=True)
class Written:
    """A certificate of ``claims``, with its induction depth and its number of lemmas."""

    text: str
    claims: tuple[str, ...]
    k: int
    lemmas: int
    covers_only: str | None = None
    """The sizes and values that it covers, if those are fewer than the proof's."""


def in_state(name: str, state: int) -> str:
    """Return the symbol of a definition in a state of a run. It has one prime for each step before that state."""
    return symbol(name + "'" * state)


def with_heading(heading: str, parts: Iterable[FilePart]) -> Iterator[FilePart]:
    """Yield ``parts``, with ``heading`` as the comment of the first."""
    for position, part in enumerate(parts):
        yield replace(part, comments=(heading,)) if position == 0 else part


def conjunction(conditions: Sequence[SExpr]) -> SExpr:
    """Return the condition that all hold. SMT-LIB's ``and`` needs at least two operands."""
    if not conditions:
        return "true"
    return conditions[0] if len(conditions) == 1 else ("and", *conditions)


def disjunction(conditions: Sequence[SExpr]) -> SExpr:
    """Return the condition that one holds. SMT-LIB's ``or`` needs at least two operands."""
    if not conditions:
        return "false"
    return conditions[0] if len(conditions) == 1 else ("or", *conditions)


def renamed(expr: SExpr, names: Mapping[str, str]) -> SExpr:
    """Return ``expr`` with other symbols, where ``names`` has one."""
    if isinstance(expr, str):
        return names.get(expr, expr)
    return tuple(renamed(operand, names) for operand in expr)
