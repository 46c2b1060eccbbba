"""An open program as formulas over the integers.

Its numbers start with any values that meet the conditions of its path, and each variable is within the range that it
has at those values. A step that leaves that range is a fault, so this holds after every other step too.

z3 rarely decides products of two unknowns, such as a fair share's ``used * weight``. Most properties do not depend on
their values, so a product may be left *opaque*: an unknown of its own. That only adds states, so a proof still holds.
"""

from typing import Final

import z3

from model.language import Const
from model.parameters.ranges.box import is_finite
from model.parameters.ranges.program import OpenProgram
from model.parameters.smt.arithmetic import Formula, Integers
from model.prove.encoding import Encoding, State, View
from model.results.node import Node

_MAX_CASES: Final = 16
"""A product with a factor of at most so many values is written case by case, which is linear."""


def is_nonlinear(node: Node) -> bool:
    """Whether ``node`` is a product of which both factors have many values."""
    return node.op == "*" and all(factor.high - factor.low >= _MAX_CASES for factor in node.args)


class OpenEncoding(Encoding):
    """The formulas of ``opened``. With opaque products it must be used for one state only, as the `Learner` does."""

    def __init__(self, opened: OpenProgram, *, has_opaque_products: bool) -> None:
        super().__init__(opened.program, Integers())
        self._opened: Final = opened
        self.has_opaque_products: Final = has_opaque_products

    def in_domains(self, state: State) -> Formula:
        """The numbers meet the conditions of the path, and every cell is within its range at those numbers."""
        view = View(state)
        conditions = [self.holds(self._opened.in_region, view)]
        for cell, unknown in zip(self.cells, state, strict=True):
            if cell.variable.domain is not bool:
                values = self.machine.values(cell.variable.domain)
                conditions += self._between(unknown, values.start, values.stop - 1)
        for number, (least, greatest) in self._opened.open_ends().items():
            conditions += [self.holds(least, view) <= state[number], state[number] <= self.holds(greatest, view)]
        return self.words.every(conditions)

    def initial(self, state: State) -> Formula:
        """``state`` is an initial state of some set."""
        view = View(state)
        conditions = [self.holds(self.program.initially, view)]
        for number, values in enumerate(self._opened.ordinary_starts()):
            unknown = state[number]
            conditions.append(self.words.some([unknown == self.raw(unknown, Const(value).raw) for value in values]))
        for number, terms in self._opened.start_nodes.items():
            conditions.append(self.words.some([state[number] == self.holds(term, view) for term in terms]))
        return self.words.every(conditions)

    def _between(self, unknown: Formula, least: int, greatest: int) -> list[Formula]:
        lower = [unknown >= least] if is_finite(least) else []
        upper = [unknown <= greatest] if is_finite(greatest) else []
        return [*lower, *upper]

    def _of(self, node: Node, view: View) -> Formula:
        if node.op != "*":
            return super()._of(node, view)
        if not is_nonlinear(node):
            return self._case_by_case(node, view)
        if not self.has_opaque_products:
            return super()._of(node, view)
        return self._opaque(node, view)

    def _case_by_case(self, product: Node, view: View) -> Formula:
        small, other = sorted(product.args, key=lambda factor: factor.high - factor.low)
        factor, rest = view.known[small.number], view.known[other.number]
        found = small.high * rest
        for value in range(small.low, small.high):
            found = z3.If(factor == value, value * rest, found)
        return found

    def _opaque(self, product: Node, view: View) -> Formula:
        """Any number, but no negative one if the product cannot be negative."""
        unknown = self.words.variable(f"product {product.number}")
        return z3.If(unknown < 0, 0, unknown) if product.low >= 0 else unknown
