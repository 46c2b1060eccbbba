"""Decides whether a ground condition is *valid*: true for all values of the cells, reachable or not.

A valid property, such as ``x <= 3 or x > 2``, holds whatever the actions do, so its HOLDS would mean nothing. Every
`check` of a user's spec asks this, and loading z3 is slow. But most properties are false for many values. So the
condition is first evaluated on random samples, all at once with numpy, and z3 gets only those that no sample refutes.
"""

import functools
import operator
from collections.abc import Callable, Mapping
from typing import Any, Final

import numpy as np

from model.lowering.ground import GREATEST, LEAST, parts
from model.results.node import Node

_SAMPLES: Final = 256
"""With numpy these cost hardly more than one. A missed counterexample costs only a call of z3."""
_MAX_VALUES: Final = 1 << 23
"""The values of all nodes together, which take 64 MB. A large condition gets fewer samples, down to the next limit."""
_MIN_SAMPLES: Final = 8
_WORK: Final = 20_000_000
"""The limit for z3, in its resource units. Unlike seconds, they give the same answer on every computer."""

_SHARED: Final[Mapping[str, Callable[..., Any]]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "==": operator.eq,
    "same": operator.eq,
    "<": operator.lt,
    "%": operator.mod,
}
"""The operators that are written alike for numpy and for z3."""


class Undecided(Exception):
    """z3 has given up."""


def is_valid(condition: Node) -> bool | None:
    """Return whether ``condition`` is true for all values before and after a step, or None if z3 gives up."""
    try:
        return counterexample(condition) is None
    except Undecided:
        return None


def counterexample(condition: Node) -> dict[Node, int] | None:
    """Return values of its cells for which ``condition`` is false, if there are any. Raises Undecided."""
    if condition.op == "const":
        return None if condition.value else {}
    nodes = parts([condition])
    can_sample = all(node.low >= LEAST and node.high <= GREATEST for node in nodes)
    sampled = _sampled_counterexample(nodes) if can_sample else None
    return sampled or _solved_counterexample(nodes)


def _evaluate(nodes: list[Node], leaf: Callable[[Node], Any], operators: Mapping[str, Callable[..., Any]]) -> Any:
    """Return the value of the last of ``nodes``, in which operands come first."""
    values: dict[int, Any] = {}
    for node in nodes:
        if not node.args:
            values[node.number] = leaf(node)
            continue
        operands = [values[operand.number] for operand in node.args]
        if node.op in ("//", "%"):
            operands.append(node.value)
        operation = _SHARED.get(node.op) or operators[node.op]
        values[node.number] = operation(*operands)
    return values[nodes[-1].number]


def _sampled_counterexample(nodes: list[Node]) -> dict[Node, int] | None:
    random = np.random.default_rng(0)
    count = min(_SAMPLES, max(_MIN_SAMPLES, _MAX_VALUES // len(nodes)))
    # Each sample leans towards the low or the high ends, because sums of uniform values stay near their mean.
    lean = np.linspace(-1, 1, count)
    samples = {}

    def leaf(node: Node) -> Any:
        values = random.integers(node.low, node.high, count, endpoint=True)
        is_at_end = random.random(count) < abs(lean)
        ends = np.where(lean < 0, node.low, node.high)
        values = np.where(is_at_end, ends, values)
        samples[node] = values
        return values != 0 if node.boolean else values

    operators: dict[str, Callable[..., Any]] = {
        "//": operator.floordiv,
        "min": np.minimum,
        "max": np.maximum,
        "int": lambda x: x.astype(np.int64),
        "and": lambda *x: functools.reduce(operator.and_, x),
        "or": lambda *x: functools.reduce(operator.or_, x),
        "not": np.logical_not,
        "ite": np.where,
    }
    refuting = np.flatnonzero(~_evaluate(nodes, leaf, operators))
    if not refuting.size:
        return None
    most_extreme = refuting[abs(lean[refuting]).argmax()]
    return {node: int(values[most_extreme]) for node, values in samples.items()}


def _solved_counterexample(nodes: list[Node]) -> dict[Node, int] | None:
    import z3

    from model.lowering.z3_context import Context

    context = Context()
    solver = z3.Solver(ctx=context)
    solver.set("rlimit", _WORK, "ctrl_c", False)
    numbers = {}

    def leaf(node: Node) -> Any:
        if node.op == "const":
            return z3.BoolVal(bool(node.value), context) if node.boolean else z3.IntVal(node.value, context)
        if node.boolean:
            unknown = z3.Bool(repr(node), context)
            numbers[node] = z3.If(unknown, 1, 0)
            return unknown
        unknown = z3.Int(repr(node), context)
        numbers[node] = unknown
        solver.add(node.low <= unknown, unknown <= node.high)
        return unknown

    operators: dict[str, Callable[..., Any]] = {
        "//": operator.truediv,  # z3 rounds down if the divisor is positive
        "min": lambda a, b: z3.If(a <= b, a, b),
        "max": lambda a, b: z3.If(a >= b, a, b),
        "int": lambda x: z3.If(x, 1, 0),
        "and": z3.And,
        "or": z3.Or,
        "not": z3.Not,
        "ite": z3.If,
    }
    solver.add(z3.Not(_evaluate(nodes, leaf, operators)))
    answer = solver.check()
    if answer == z3.unknown:
        raise Undecided
    if answer == z3.unsat:
        return None
    model = solver.model()
    return {node: model.eval(number, model_completion=True).as_long() for node, number in numbers.items()}
