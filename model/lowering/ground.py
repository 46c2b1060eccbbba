"""Builds ground expressions, which have no symbols or quantifiers, and simplifies them on the way.

Unrolling a spec repeats the same sums and comparisons many times. A `Graph` makes each distinct expression once
(hash-consing), so equal nodes are one object, and a search computes each once per state. Every integer node also has an
interval, which often decides a comparison at once, and shows where 64 bits might overflow::

    held = graph.cell(0, range(3), boolean=False)        # from 0 to 2
    more = graph.add(held, graph.const(1))               # from 1 to 3
    graph.less(more, graph.const(4))                     # is graph.true

So that equal expressions meet, each operator has a normal form: a constant stands on the right, and the operands of
``==``, ``and`` and ``or`` stand in the order in which they were made. All operators are total, so nodes may be
evaluated eagerly.
"""

import copy
from collections.abc import Callable, Iterable, Sequence
from typing import Final

from model.language import Location, SpecError
from model.results.node import Node

LEAST: Final = -(2**63)
GREATEST: Final = 2**63 - 1


class Graph:
    """Builds the ground expressions of one machine. ``at`` is the location being lowered, for error messages."""

    def __init__(self, *, has_64_bits: bool = True) -> None:
        self._has_64_bits = has_64_bits
        self.at: Location | None = None
        self.nodes: list[Node] = []
        self._known: dict[tuple[str, tuple[Node, ...], int, bool], Node] = {}
        """Each node, by its operator, operands, value and type."""
        self._negations: dict[Node, Node] = {}
        """The results of `no`. They are kept because each conjunction asks for those of all its parts."""
        self.true: Final = self._node("const", (), value=1, boolean=True, low=1, high=1)
        self.false: Final = self._node("const", (), value=0, boolean=True, low=0, high=0)

    def copy(self) -> Graph:
        """Return a graph that has the same nodes, and grows separately."""
        other = copy.copy(self)
        other.nodes = self.nodes.copy()
        other._known = self._known.copy()
        other._negations = self._negations.copy()
        return other

    def _node(self, op: str, args: tuple[Node, ...], value: int, boolean: bool, low: int, high: int) -> Node:
        """Return the one node of this form, whose value lies from ``low`` to ``high``. `Node` explains ``value``."""
        key = (op, args, value, boolean)
        found = self._known.get(key)
        if found is None:
            if (low < LEAST or high > GREATEST) and self._has_64_bits:
                raise SpecError(f"an expression may take values from {low} to {high}, which leaves 64 bits", self.at)
            found = Node(op, args, value, boolean, low, high, len(self.nodes))
            self.nodes.append(found)
            self._known[key] = found
        return found

    def _integer_node(self, op: str, args: tuple[Node, ...], low: int, high: int) -> Node:
        return self._node(op, args, value=0, boolean=False, low=low, high=high)

    def _boolean_node(self, op: str, args: tuple[Node, ...]) -> Node:
        return self._node(op, args, value=0, boolean=True, low=0, high=1)

    # ---- leaves

    def const(self, value: int) -> Node:
        return self._node("const", (), value=value, boolean=False, low=value, high=value)

    def truth(self, value: bool) -> Node:
        return self.true if value else self.false

    def cell(self, number: int, values: range, boolean: bool, after: bool = False) -> Node:
        """The value of a cell in the state, or in the state ``after`` the step."""
        low, high = values.start, values.stop - 1
        if low == high:
            return self.truth(bool(low)) if boolean else self.const(low)
        return self._node("next" if after else "cell", (), value=number, boolean=boolean, low=low, high=high)

    # ---- integers

    def add(self, a: Node, b: Node) -> Node:
        if a.op == "const":
            a, b = b, a
        if b.op == "const":
            if a.op == "const":
                return self.const(a.value + b.value)
            if b.value == 0:
                return a
            if a.op == "+" and a.args[1].op == "const":
                return self.add(a.args[0], self.const(a.args[1].value + b.value))
        return self._integer_node("+", (a, b), a.low + b.low, a.high + b.high)

    def sub(self, a: Node, b: Node) -> Node:
        if b.op == "const":
            return self.add(a, self.const(-b.value))
        if a is b:
            return self.const(0)
        return self._integer_node("-", (a, b), a.low - b.high, a.high - b.low)

    def mul(self, a: Node, b: Node) -> Node:
        if a.op == "const":
            a, b = b, a
        if b.op == "const":
            if a.op == "const":
                return self.const(a.value * b.value)
            if b.value == 0:
                return self.const(0)
            if b.value == 1:
                return a
        corners = [x * y for x in (a.low, a.high) for y in (b.low, b.high)]
        return self._integer_node("*", (a, b), min(corners), max(corners))

    def div(self, a: Node, by: int) -> Node:
        """``a // by``, rounded down; ``by`` is positive."""
        if by == 1:
            return a
        low, high = a.low // by, a.high // by
        return self.const(low) if low == high else self._node("//", (a,), value=by, boolean=False, low=low, high=high)

    def mod(self, a: Node, by: int) -> Node:
        """``a - (a // by) * by``, never negative; ``by`` is positive."""
        if a.low // by == a.high // by:
            return self.add(a, self.const(-(a.low // by) * by))
        return self._node("%", (a,), value=by, boolean=False, low=0, high=by - 1)

    def least(self, a: Node, b: Node) -> Node:
        if a is b or a.high <= b.low:
            return a
        if b.high <= a.low:
            return b
        return self._integer_node("min", (a, b), min(a.low, b.low), min(a.high, b.high))

    def greatest(self, a: Node, b: Node) -> Node:
        if a is b or a.low >= b.high:
            return a
        if b.low >= a.high:
            return b
        return self._integer_node("max", (a, b), max(a.low, b.low), max(a.high, b.high))

    def integer(self, a: Node) -> Node:
        """A boolean as 0 or 1."""
        return self.const(a.value) if a.op == "const" else self._integer_node("int", (a,), 0, 1)

    def ite(self, condition: Node, then: Node, otherwise: Node) -> Node:
        """``then`` where ``condition`` holds, else ``otherwise``."""
        if condition.op == "const":
            return then if condition.value else otherwise
        if then is otherwise:
            return then
        if condition.op == "not":
            return self.ite(condition.args[0], otherwise, then)
        if then.boolean:
            if then.op == "const":
                return self.either([condition, otherwise]) if then.value else self.both([self.no(condition), otherwise])
            if otherwise.op == "const":
                return self.either([self.no(condition), then]) if otherwise.value else self.both([condition, then])
        low, high = min(then.low, otherwise.low), max(then.high, otherwise.high)
        return self._node("ite", (condition, then, otherwise), value=0, boolean=then.boolean, low=low, high=high)

    # ---- comparisons

    def equal(self, a: Node, b: Node) -> Node:
        """``a == b``, of two integers or two booleans."""
        if a is b:
            return self.true
        if a.boolean:
            return self._same(a, b)
        if a.high < b.low or b.high < a.low:
            return self.false
        if a.op == "const":
            a, b = b, a
        if b.op == "const":
            if a.op == "const":
                return self.truth(a.value == b.value)
            if a.op == "+" and a.args[1].op == "const":
                return self.equal(a.args[0], self.const(b.value - a.args[1].value))
            if a.op == "ite" and any(branch.op == "const" for branch in a.args[1:]):
                condition, then, otherwise = a.args
                return self.ite(condition, self.equal(then, b), self.equal(otherwise, b))
            if a.op == "int":
                return a.args[0] if b.value else self.no(a.args[0])
        elif a.number > b.number:
            a, b = b, a
        return self._boolean_node("==", (a, b))

    def _same(self, a: Node, b: Node) -> Node:
        """``a == b``, of two booleans."""
        if a.op == "const":
            a, b = b, a
        if b.op == "const":
            return a if b.value else self.no(a)
        if a is self.no(b):
            return self.false
        if a.number > b.number:
            a, b = b, a
        return self._boolean_node("same", (a, b))

    def less(self, a: Node, b: Node) -> Node:
        if a is b or a.low >= b.high:
            return self.false
        if a.high < b.low:
            return self.true
        if b.op == "const" and a.op == "+" and a.args[1].op == "const":
            return self.less(a.args[0], self.const(b.value - a.args[1].value))
        if a.op == "const" and b.op == "+" and b.args[1].op == "const":
            return self.less(self.const(a.value - b.args[1].value), b.args[0])
        # At the edge of its interval an inequality is an equality, which folds better.
        if b.op == "const" and b.value == a.low + 1:
            return self.equal(a, self.const(a.low))
        if a.op == "const" and a.value == b.high - 1:
            return self.equal(b, self.const(b.high))
        return self._boolean_node("<", (a, b))

    # ---- booleans

    def no(self, a: Node) -> Node:
        """The negation of ``a``."""
        negation = self._negations.get(a)
        if negation is not None:
            return negation
        if a.op == "const":
            negation = self.truth(not a.value)
        elif a.op == "not":
            negation = a.args[0]
        else:
            negation = self._boolean_node("not", (a,))
        self._negations[a] = negation
        return negation

    def both(self, parts: Iterable[Node]) -> Node:
        """The conjunction of ``parts``."""
        return self._chain("and", parts, self.true, self.false)

    def either(self, parts: Iterable[Node]) -> Node:
        """The disjunction of ``parts``."""
        return self._chain("or", parts, self.false, self.true)

    def _chain(self, op: str, parts: Iterable[Node], neutral: Node, absorbing: Node) -> Node:
        """Join ``parts`` by "and" or "or". A ``neutral`` part is dropped, and an ``absorbing`` one is the result."""
        kept: dict[int, Node] = {}
        fixed: dict[int, int] = {}  # the constant that a conjunct gives a node, by the node's number
        for part in parts:
            if part is absorbing or self.no(part).number in kept:
                return absorbing
            if part is neutral:
                continue
            known = equality(part) if op == "and" else None
            if known is not None:
                subject, value = known
                if fixed.setdefault(subject.number, value) != value:  # as in x == 1 and x == 2
                    return absorbing
            kept[part.number] = part
        if not kept:
            return neutral
        args = tuple([kept[number] for number in sorted(kept)])
        return args[0] if len(args) == 1 else self._boolean_node(op, args)

    def rebuild(self, node: Node, args: Sequence[Node]) -> Node:
        """``node`` with other operands, folded again."""
        match node.op:
            case "and":
                return self.both(args)
            case "or":
                return self.either(args)
            case "//":
                return self.div(args[0], node.value)
            case "%":
                return self.mod(args[0], node.value)
            case "const" | "cell" | "next":
                return node
        return _BUILDERS[node.op](self, *args)

    def fold(self, step: Callable[[Node, Node], Node], parts: Sequence[Node]) -> Node:
        """Reduce one or more ``parts`` with ``step`` as a balanced tree, whose branches are independent."""
        while len(parts) > 1:
            paired = [step(a, b) for a, b in zip(parts[::2], parts[1::2], strict=False)]
            parts = paired + ([parts[-1]] if len(parts) % 2 else [])
        return parts[0]


_BUILDERS: Final[dict[str, Callable[..., Node]]] = {
    "+": Graph.add,
    "-": Graph.sub,
    "*": Graph.mul,
    "min": Graph.least,
    "max": Graph.greatest,
    "int": Graph.integer,
    "==": Graph.equal,
    "same": Graph.equal,
    "<": Graph.less,
    "not": Graph.no,
    "ite": Graph.ite,
}


def equality(node: Node) -> tuple[Node, int] | None:
    """``(x, c)`` if ``node`` says that x equals the constant c; a boolean cell equals 1, its negation 0."""
    if node.op == "==" and node.args[1].op == "const":
        return node.args[0], node.args[1].value
    if node.op == "cell" and node.boolean:
        return node, 1
    if node.op == "not" and node.args[0].op == "cell":
        return node.args[0], 0
    return None


def fixed_cells(conjuncts: Iterable[Node]) -> dict[int, int]:
    """The cells that ``conjuncts`` equate with a constant, and those constants."""
    return {node.value: value for node, value in filter(None, map(equality, conjuncts)) if node.op == "cell"}


def parts(roots: Iterable[Node]) -> list[Node]:
    """``roots`` and all their subexpressions, operands first."""
    seen: dict[int, Node] = {}
    pending = list(roots)
    while pending:
        node = pending.pop()
        if node.number not in seen:
            seen[node.number] = node
            pending += node.args
    return [seen[number] for number in sorted(seen)]
