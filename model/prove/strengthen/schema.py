"""Generalises a clause about some elements to all elements of their sorts.

The search learns clauses about single cells, such as ``not running[app1] or held[app1, node2] > 0``. Applications are
usually alike, so we *rename* app1 to each other application, and node2 to each other node. If all those clauses hold in
the sampled states, they become one quantified lemma, a `Schema`, which is shown, counted and certified once.

This is only a guess. Each of the clauses must still be proved.
"""

import itertools
from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Final

from model.language import Machine, Sort
from model.language.terms.types import SortType, domain_type
from model.lowering.ground import parts
from model.lowering.lower import Program
from model.prove.strengthen.samples import States, truth
from model.results.lemmas import Schema
from model.results.node import Node

type Clause = tuple[Node, ...]
type Element = tuple[type[Sort], int]
"""A sort, and the number of one of its elements."""
type _Renaming = Mapping[Element, int]
"""For some elements, the number of the element that takes their place."""
type _Generalised = tuple[Schema, tuple[Clause, ...]]
"""A schema, and the clauses for which it stands."""

MAX_INSTANCES: Final = 24
"""Each instance is a further clause to prove, so a schema with many more is given up."""
_LETTERS: Final = "abcdefghijklmnopqrstuvwxyz"


class Schemas:
    """Finds the schemas of a machine that hold in ``states``."""

    def __init__(self, program: Program, states: States) -> None:
        self._program: Final = program
        self._machine: Final[Machine] = program.machine
        self._states: Final = states
        self._cells: Final = program.machine.cells()
        self._number: Final = {(cell.variable.name, cell.indices): n for n, cell in enumerate(self._cells)}
        # The node that reads each cell, created before any substitution.
        self._reads: Final[dict[int, Node]] = {n.value: n for n in program.graph.nodes if n.op == "cell"}

    def of(self, clause: Clause) -> _Generalised | None:
        """Quantify over the sorts that give the most instances. Return None if the clause does not generalise."""
        cells = _cells_of(clause)
        if any(isinstance(domain_type(self._cells[number].variable.domain), SortType) for number in cells):
            return None  # such a cell holds an element, which would have to be renamed too
        elements = list(dict.fromkeys(element for number in cells for element in self._indices_of(number)))
        mentioned = {sort for sort, _ in elements}
        sorts = [sort for sort in self._machine.sorts if sort in mentioned]
        best, most_instances = None, 0
        for count in range(1, len(sorts) + 1):  # so that among equals, the one with the fewest sorts wins
            for chosen in itertools.combinations(sorts, count):
                renamed = [(sort, index) for sort, index in elements if sort in chosen]
                found = self._quantified_over(renamed, clause, cells)
                if found is not None and len(found[1]) > most_instances:
                    best, most_instances = found, len(found[1])
        return best

    def _quantified_over(
        self, elements: Sequence[Element], clause: Clause, cells: Sequence[int]
    ) -> _Generalised | None:
        """Return None if the renamings give a false clause, no new one, or too many."""
        instances, clauses, seen = [tuple(cells)], [clause], {_clause_key(clause)}
        for renaming in self._renamings(elements):
            if len(clauses) > MAX_INSTANCES:
                return None
            new_cells = {number: self._renamed_cell(number, renaming) for number in cells}
            new_clause = tuple(self._with_cells(literal, new_cells) for literal in clause)
            key = _clause_key(new_clause)
            if key in seen:
                continue
            seen.add(key)
            if not self._holds_in_samples(new_clause):
                return None
            instances.append(tuple(new_cells[number] for number in cells))
            clauses.append(new_clause)
        if len(clauses) == 1:
            return None
        return Schema(clause, self._letters_of(elements), tuple(cells), tuple(instances)), tuple(clauses)

    def _letters_of(self, elements: Sequence[Element]) -> dict[Element, str]:
        sorts = list(self._machine.sorts)
        in_order = sorted(elements, key=lambda element: (sorts.index(element[0]), element[1]))
        taken = {name for declared in self._machine.sorts.values() for name in declared.names}
        return _free_letters(in_order, taken)

    def _renamings(self, elements: Sequence[Element]) -> Iterator[_Renaming]:
        """Yield each way to rename ``elements`` within their sorts so that different ones stay different."""
        by_sort: dict[type[Sort], list[Element]] = {}
        for sort, index in elements:
            by_sort.setdefault(sort, []).append((sort, index))
        grouped = list(itertools.chain(*by_sort.values()))
        choices = [
            itertools.permutations(range(self._machine.sorts[sort].size), len(own)) for sort, own in by_sort.items()
        ]
        for new_indices in itertools.product(*choices):
            yield dict(zip(grouped, itertools.chain(*new_indices), strict=True))

    def _indices_of(self, number: int) -> list[Element]:
        cell = self._cells[number]
        return list(zip(cell.variable.sorts, cell.indices, strict=True))

    def _renamed_cell(self, number: int, renaming: _Renaming) -> int:
        indices = tuple(renaming.get((sort, index), index) for sort, index in self._indices_of(number))
        return self._number[self._cells[number].variable.name, indices]

    def _with_cells(self, root: Node, new_cells: Mapping[int, int]) -> Node:
        """Return ``root`` with other cells. A long sum is too deep for recursion."""
        graph, rebuilt = self._program.graph, dict[int, Node]()
        stack = [root]
        while stack:
            node = stack[-1]
            if missing := [operand for operand in node.args if operand.number not in rebuilt]:
                stack += missing
                continue
            if node.op == "cell":
                rebuilt[node.number] = self._read_of(new_cells[node.value])
            else:
                rebuilt[node.number] = graph.rebuild(node, [rebuilt[operand.number] for operand in node.args])
            stack.pop()
        return rebuilt[root.number]

    def _read_of(self, number: int) -> Node:
        if number not in self._reads:
            domain = self._cells[number].variable.domain
            self._reads[number] = self._program.graph.cell(number, self._machine.values(domain), domain is bool)
        return self._reads[number]

    def _holds_in_samples(self, clause: Clause) -> bool:
        graph = self._program.graph
        condition = graph.either(clause)
        if condition.op == "const":
            return True
        return not truth([graph.no(condition)], self._states).any()


def _cells_of(clause: Clause) -> list[int]:
    """The cells that it reads, in order."""
    return sorted(n.value for n in parts(clause) if n.op == "cell")


def _clause_key(clause: Clause) -> frozenset[str]:
    """A key that is equal for clauses that differ only in the order of summands."""
    return frozenset(map(_canonical_text, clause))


def _canonical_text(node: Node) -> str:
    """Return ``node`` with nested sums flattened, and with the operands sorted where their order does not matter."""
    if node.op == "+":
        summands, todo = [], [node]
        while todo:
            top = todo.pop()
            if top.op == "+":
                todo += top.args
            else:
                summands.append(_canonical_text(top))
        return f"(+ {' '.join(sorted(summands))})"
    if node.op in ("and", "or", "==", "same"):
        return f"({node.op} {' '.join(sorted(map(_canonical_text, node.args)))})"
    return f"({node.op} {node.value} {' '.join(map(_canonical_text, node.args))})"


def _free_letters(elements: Sequence[Element], taken: Set[str]) -> dict[Element, str]:
    """For each element, the initial of its sort or the next letter that is not ``taken``."""
    found: dict[Element, str] = {}
    for element in elements:
        first = max(_LETTERS.find(element[0].__name__[0].lower()), 0)
        free = (x for x in _LETTERS[first:] + _LETTERS[:first] if x not in taken and x not in found.values())
        found[element] = next(free, f"{element[0].__name__.lower()}_{len(found)}")
    return found
