"""Line breaks do not change the meaning of an expression in TLA+."""

import itertools
from collections.abc import Iterator
from pathlib import Path

import pytest

from model.export.tla import Module, tla
from model.export.tla.derived import Derived
from model.export.tla.expressions import Writer, hanging
from model.export.tla.names import ModuleNames
from model.language import Const, Expr, Machine, Quantified, Sort, Symbol, implies, ite, when
from model.language.terms.types import BOOL
from model.semantics import Semantics
from tests.helpers.model.peers import missing_for_tlc, run_tlc
from tests.model.export.test_peers import needs


class Node(Sort):
    """A node."""


def marking() -> Machine:
    m = Machine("marking")
    m.sort(Node, 2)
    up, seen = m.variable("up", Node, bool, init=True), m.variable("seen", (Node, Node), bool, init=False)

    @m.action
    def mark(a: Node) -> None:
        for b in Node:
            with when(up[a] | up[b]):
                seen[a, b] = True

    return m


def layouts(expr: Expr) -> set[tuple[str, ...]]:
    machine = marking()
    naming = ModuleNames(machine, None)
    writer = Writer(naming, Derived(machine, naming))
    return {tuple(writer.block(expr, {}, room)) for room in range(len(writer.flat(expr, {})) + 1)}


def compounds(booleans: list[Expr], integers: list[Expr]) -> Iterator[Expr]:
    """Every operator, with each of the given expressions in each place."""
    for p in booleans:
        yield from (~p, ite(p, 3, 5), ite(False, True, p), Quantified("all", (Symbol("k", range(2)),), p))
        for q in map(Const, (False, True)):
            yield from (p & q, q & p, p | q, q | p, implies(p, q), implies(q, p), p == q, q != p)
    for x in integers:
        yield from (x + 2, 2 + x, x - 2, 9 - x, x * 2, 2 * x, x // 2, x % 3, x < 5, Const(5) <= x)


def test_a_negation_keeps_its_parentheses() -> None:
    assert all(lines[0].startswith("~(") for lines in layouts(~(Const(True) | Const(True))))


def test_a_disjunction_beside_an_index_has_parentheses() -> None:
    assert "IF node = a /\\ (up[a] \\/ up[b]) THEN" in tla(marking()).text


@pytest.mark.peers
def test_tlc_computes_the_interpreters_value_in_every_layout(tmp_path: Path) -> None:
    needs(missing_for_tlc())
    inner = list(compounds([Const(False), Const(True)], [Const(7)]))
    outer = compounds([e for e in inner if e.type == BOOL], [e for e in inner if e.type != BOOL])
    semantics = Semantics(marking())
    state = next(iter(semantics.initial_states()))
    lines = []
    for expr in itertools.chain(inner, outer):
        value = semantics.evaluate(expr, state, {})
        wanted = ("FALSE", "TRUE")[value] if expr.type == BOOL else f"({value})"
        for layout in sorted(layouts(expr)):
            lines += [*hanging(f"ASSUME {wanted} = (", list(layout)), ")"]
    text = "\n".join(["---- MODULE Layouts ----", "EXTENDS Integers", *lines, "===="])
    assert run_tlc(Module("Layouts", text, "", ()), tmp_path).violated is None
