"""The atoms of lemmas: values of cells, the spec's own conditions, and comparisons of its terms."""

import itertools
from collections.abc import Iterable
from dataclasses import dataclass

from model.lowering.ground import parts
from model.lowering.lower import Program
from model.prove.claims import Claim
from model.results.node import Node

_MAX_VALUES = 12
_MAX_TERMS = 60
_MAX_LEAVES = 12
"""An atom that reads more cells would be unreadable."""


@dataclass(frozen=True, slots=True)
class Vocabulary:
    """Distinct boolean expressions over one state, without their negations. The first ``plain`` are about one cell, or
    are linear equalities."""

    atoms: list[Node]
    plain: int


def vocabulary(program: Program, claims: Iterable[Claim], sums: Iterable[Node] = ()) -> Vocabulary:
    """Collect values of cells, ``sums``, the conditions in guards, updates and claims, and comparisons of their
    terms."""
    graph = program.graph
    found: dict[int, Node] = {}

    def add(node: Node) -> None:
        if node.op == "not":
            node = node.args[0]
        if node.op != "const":
            found.setdefault(node.number, node)

    for node in [*cell_atoms(program), *sums]:
        add(node)
    plain = len(found)
    parts = [n for n in expressions_of(program, claims) if leaves(n) <= _MAX_LEAVES]
    for node in parts:
        if node.boolean:
            add(node)
    terms = _terms(parts)
    for a, b in itertools.combinations(terms, 2):
        if a.low <= b.high and b.low <= a.high and leaves(a) + leaves(b) <= _MAX_LEAVES:
            add(graph.equal(a, b))
            add(graph.less(a, b))
            add(graph.less(b, a))
    for term in terms:
        for value in _values(term.low, term.high):
            add(graph.less(term, graph.const(value + 1)))
    return Vocabulary(list(found.values()), plain)


def plain_atoms(program: Program, claims: Iterable[Claim]) -> list[Node]:
    """The spec's own comparisons, and enough atoms to distinguish all values of each cell."""
    graph, machine = program.graph, program.machine
    found = [
        *cell_atoms(program),
        *(n for n in expressions_of(program, claims) if n.op in ("<", "==") and leaves(n) <= _MAX_LEAVES),
    ]
    for number, cell in enumerate(machine.cells()):
        values = machine.values(cell.variable.domain)
        if len(values) > _MAX_VALUES:
            # `cell_atoms` has only the values at the ends. Binary digits cover a domain of any size with few atoms.
            offset = graph.sub(graph.cell(number, values, False), graph.const(values.start))
            digits = (graph.mod(graph.div(offset, 1 << bit), 2) for bit in range((len(values) - 1).bit_length()))
            found += [graph.equal(digit, graph.const(0)) for digit in digits]
    return list({node.number: node for node in found if node.op != "const"}.values())


def cell_atoms(program: Program) -> Iterable[Node]:
    """Comparisons of each cell with constants."""
    graph, machine = program.graph, program.machine
    for number, cell in enumerate(machine.cells()):
        domain = cell.variable.domain
        values = machine.values(domain)
        read = graph.cell(number, values, domain is bool)
        if read.boolean:
            yield read
            continue
        for value in _values(values.start, values.stop - 1):
            yield graph.equal(read, graph.const(value))
            if isinstance(domain, range):
                yield graph.less(read, graph.const(value + 1))


def _terms(parts: Iterable[Node]) -> list[Node]:
    """The numeric terms that the spec compares, without enum members."""
    found: dict[int, Node] = {}
    for node in parts:
        if node.op == "<" or (node.op == "==" and node.args[0].op not in ("cell", "ite")):
            found.update((a.number, a) for a in node.args if a.op != "const")
    return [found[number] for number in sorted(found)][:_MAX_TERMS]


def _values(low: int, high: int) -> Iterable[int]:
    """All values of a small range, or those at the ends of a large one."""
    if high - low < _MAX_VALUES:
        return range(low, high + 1)
    half = _MAX_VALUES // 2
    return [*range(low, low + half), *range(high - half + 1, high + 1)]


def expressions_of(program: Program, claims: Iterable[Claim]) -> Iterable[Node]:
    """Every expression over one state in the machine and ``claims``, in order of creation."""
    roots: list[Node] = [program.terminal]
    for instance in program.instances:
        roots += [*instance.conjuncts, *(w.value for w in instance.writes)]
        roots += [instance.range_fault, instance.write_fault]
    for claim in claims:
        roots += [node for node in (claim.state, *(n for _, n in claim.steps)) if node is not None]
    later: set[int] = set()
    for node in parts(roots):
        if node.op == "next" or any(a.number in later for a in node.args):
            later.add(node.number)
        else:
            yield node


def leaves(node: Node, most: int = _MAX_LEAVES) -> int:
    """Count the reads of cells, with repetition, stopping above ``most``."""
    if node.op in ("cell", "const"):
        return int(node.op == "cell")
    count = 0
    for each in node.args:
        count += leaves(each, most - count)
        if count > most:
            break
    return count
