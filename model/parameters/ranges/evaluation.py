"""Evaluates the nodes of an open program in one state, for all sets at once.

A *state* has the values of the cells other than the numbers, as the bit fields of one integer.
"""

import functools
import itertools
import operator
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Final

from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams
from model.parameters.ranges.program import OpenProgram
from model.results.node import Node


@dataclass(frozen=True, slots=True, eq=False)
class _Integer:
    """Terms over the numbers, each with the sets at which it is the value. Bit vectors would need far more nodes."""

    cases: tuple[tuple[Node, Sets], ...]


class Evaluation:
    """A result is remembered for the values of the cells that its node reads."""

    def __init__(self, opened: OpenProgram, diagrams: Diagrams) -> None:
        self._graph: Final = opened.program.graph
        self._diagrams: Final = diagrams
        self._circuit: Final = diagrams.circuit
        machine = opened.machine
        cells = machine.cells()[: -len(opened.cells)]
        self._domains: Final = [machine.values(cell.variable.domain) for cell in cells]
        widths = [(domain.stop - domain.start - 1).bit_length() for domain in self._domains]
        self._shifts: Final = [0, *itertools.accumulate(widths)][:-1]
        self._fields: Final = [((1 << width) - 1) << shift for width, shift in zip(widths, self._shifts, strict=True)]
        self._results: Final[dict[Node, tuple[int, dict[int, Any]]]] = {}
        """For each node, the fields that it reads, and its result for each of their values."""
        self._applied: Final[dict[object, Any]] = {}

    def where(self, condition: Node, state: int) -> Sets:
        """The sets at which ``condition`` is true in ``state``."""
        sets: Sets = self._value(condition, state)
        return sets

    def value_of(self, cell: int, state: int) -> int:
        """The raw value of ``cell`` in ``state``."""
        return ((state & self._fields[cell]) >> self._shifts[cell]) + self._domains[cell].start

    def with_value(self, state: int, cell: int, value: int) -> int:
        """``state`` with a raw ``value`` in ``cell``."""
        return state & ~self._fields[cell] | (value - self._domains[cell].start) << self._shifts[cell]

    def values(self, node: Node, state: int, cell: int) -> Iterator[tuple[int, Sets]]:
        """Yield each raw value of the domain of ``cell`` that ``node`` may have, with the sets at which it does."""
        result = self._value(node, state)
        if node.boolean:
            yield from ((0, ~result), (1, result))
            return
        graph, domain = self._graph, self._domains[cell]
        for term, sets in result.cases:
            for value in range(max(term.low, domain.start), min(term.high + 1, domain.stop)):
                self._diagrams.count_step()
                yield value, sets & self._circuit.where(graph.equal(term, graph.const(value)))

    def _value(self, node: Node, state: int) -> Any:
        """`Sets` for a boolean node, and else an `_Integer`."""
        fields, results = self._results.get(node) or self._entry(node)
        if (result := results.get(key := state & fields)) is None:
            result = results[key] = self._evaluated(node, state)
            self._diagrams.count_item()
        return result

    def _entry(self, node: Node) -> tuple[int, dict[int, Any]]:
        if node not in self._results:
            own = self._fields[node.value] if self._is_in_state(node) else 0
            self._results[node] = functools.reduce(operator.or_, (self._entry(each)[0] for each in node.args), own), {}
        return self._results[node]

    def _is_in_state(self, node: Node) -> bool:
        return node.op == "cell" and node.value < len(self._fields)

    def _evaluated(self, node: Node, state: int) -> Any:
        circuit, op = self._circuit, node.op
        if op in ("and", "or"):
            return self._junction(node, state)
        if op == "not":
            return ~self._value(node.args[0], state)
        if self._is_in_state(node):
            value = ((state & self._fields[node.value]) >> self._shifts[node.value]) + node.low
            node = self._graph.truth(bool(value)) if node.boolean else self._graph.const(value)
        if not node.args:
            return circuit.where(node) if node.boolean else self._integer([(node, circuit.true)])
        if op == "ite" and (condition := self._value(node.args[0], state)) in (circuit.true, circuit.false):
            return self._value(node.args[1 if condition == circuit.true else 2], state)
        operands = [self._value(each, state) for each in node.args]
        if (result := self._applied.get(key := (op, node.value, *operands))) is None:
            result = self._applied[key] = self._apply(node, operands)
        return result

    def _junction(self, node: Node, state: int) -> Sets:
        """It stops at the first operand that decides, because most guards are false in most states."""
        combine = operator.and_ if node.op == "and" else operator.or_
        result = self._circuit.true if node.op == "and" else self._circuit.false
        deciding = ~result
        for operand in node.args:
            result = combine(result, self._value(operand, state))
            if result == deciding:
                break
        return result

    def _apply(self, node: Node, operands: list[Any]) -> Any:
        circuit, graph = self._circuit, self._graph
        if node.op == "same":
            return operands[0].equiv(operands[1])
        if node.op == "int":
            return self._integer([(graph.const(1), operands[0]), (graph.const(0), ~operands[0])])
        if node.op == "ite":
            condition, then, otherwise = operands
            if node.boolean:
                return condition.ite(then, otherwise)
            branches = ((condition, then), (~condition, otherwise))
            return self._integer((term, taken & sets) for taken, branch in branches for term, sets in branch.cases)
        cases = []
        for combination in itertools.product(*(operand.cases for operand in operands)):
            self._diagrams.count_step()
            terms, conditions = zip(*combination, strict=True)
            if (sets := functools.reduce(operator.and_, conditions)) != circuit.false:
                cases.append((graph.rebuild(node, terms), sets))
        if node.boolean:
            return circuit.some(circuit.where(term) & sets for term, sets in cases)
        return self._integer(cases)

    def _integer(self, cases: Iterable[tuple[Node, Sets]]) -> _Integer:
        """Equal integers are one object, so that `_applied` finds them."""
        none = self._circuit.false
        merged: dict[Node, Sets] = {}
        for term, sets in cases:
            if sets != none:
                merged[term] = merged.get(term, none) | sets
        integer: _Integer = self._applied.setdefault(frozenset(merged.items()), _Integer(tuple(merged.items())))
        return integer
