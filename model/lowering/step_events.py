"""Specializes the events of step properties to one action instance, so that a search needs no second state for them.

A step property is first grounded as a *template*, over ``cell`` nodes (before the step) and ``next`` nodes (after it).
An instance's writes say what each ``next`` is, and its guard may fix some cells. For the violation ``next0 < cell0``::

    an instance that sets cell 0 to 1       1 < cell0
    one that does not write cell 0          cell0 < cell0, which is false, so the event is dropped

There may be thousands of instances, and each touches few cells. So a subexpression that reads none of them is not
visited. It takes its *unchanged* form, with ``cell`` for ``next``, which all instances share.
"""

import copy

from model.lowering.ground import fixed_cells
from model.lowering.grounding import Grounder
from model.results.node import Node


class StepEvents:
    """Remembers the work that the instances of one graph share."""

    def __init__(self) -> None:
        self._reads: dict[int, int] = {}
        """The results of `_cells_read`, by the number of the node."""
        self._unchanged: dict[int, Node] = {}
        """The results of `_without_change`, by the number of the node."""
        self._rebuilt: dict[tuple[Node, ...], Node] = {}
        """What a node has become with new operands, by the node and those operands."""
        self._in_step: dict[object, dict[int, Node]] = {}
        """For a guard and its writes, what each template has become, by the number of its node."""

    def copy(self) -> StepEvents:
        """Return tables that have the same entries, and grow separately."""
        other = copy.copy(self)
        other._reads = self._reads.copy()
        other._unchanged = self._unchanged.copy()
        other._rebuilt = self._rebuilt.copy()
        other._in_step = self._in_step.copy()
        return other

    def of_instance(
        self, grounder: Grounder, templates: list[tuple[int, Node]], conjuncts: tuple[Node, ...], after: dict[int, Node]
    ) -> list[tuple[int, Node]]:
        """Return the events that a step may cause, each with its condition on the state before the step.

        ``templates`` pairs events with conditions. ``conjuncts`` are the guard, and ``after`` has the writes.
        """
        if not templates:
            return []
        graph = grounder.graph
        for _, template in templates:
            self._cells_read(template)
        before = {
            cell: graph.truth(bool(value)) if grounder.read(cell).boolean else graph.const(value)
            for cell, value in fixed_cells(conjuncts).items()
        }
        touched = sum(_bit(cell, is_after=False) for cell in before)
        touched |= sum(_bit(cell, is_after=True) for cell in after.keys() | before.keys())
        reads, unchanged, rebuilt = self._reads, self._unchanged, self._rebuilt  # locals are faster in `rewrite`
        step = (conjuncts, *after.items())
        done = dict(self._in_step.get(step, {}))

        def rewrite(node: Node) -> Node:
            number = node.number
            if not reads[number] & touched:
                return unchanged.get(number) or self._without_change(grounder, node)
            found = done.get(number)
            if found is None:
                if node.op == "cell":
                    found = before.get(node.value, node)
                elif node.op == "next":
                    cell = node.value
                    found = after[cell] if cell in after else before.get(cell, grounder.read(cell))
                else:
                    # Many instances change a subexpression in the same way.
                    key = (node, *map(rewrite, node.args))
                    found = rebuilt.get(key)
                    if found is None:
                        found = graph.rebuild(node, key[1:])
                        rebuilt[key] = found
                done[number] = found
            return found

        rewritten = [(event, rewrite(node)) for event, node in templates]
        self._in_step[step] = {node.number: done[node.number] for _, node in templates if node.number in done}
        return [(event, node) for event, node in rewritten if node is not graph.false]

    def _cells_read(self, node: Node) -> int:
        """Return the `_bit` of each cell that ``node`` reads."""
        found = self._reads.get(node.number)
        if found is None:
            found = _bit(node.value, is_after=node.op == "next") if node.op in ("cell", "next") else 0
            for operand in node.args:
                found |= self._cells_read(operand)
            self._reads[node.number] = found
        return found

    def _without_change(self, grounder: Grounder, node: Node) -> Node:
        """Return ``node`` in a step that changes nothing it reads."""
        found = self._unchanged.get(node.number)
        if found is None:
            if node.op == "next":
                found = grounder.read(node.value)
            else:
                operands = [self._without_change(grounder, operand) for operand in node.args]
                found = grounder.graph.rebuild(node, operands)
            self._unchanged[node.number] = found
        return found


def _bit(cell: int, *, is_after: bool) -> int:
    """A set of cells is an integer, with two bits for each: one before the step, and one after it."""
    return 1 << (2 * cell + is_after)
