"""Weakest preconditions of ground expressions, by substituting an instance's written values for their cells.

An instance matters to a lemma only if it writes a cell that the lemma reads.
"""

from collections import Counter
from typing import Final

from model.lowering.lower import Program
from model.prove.claims import Claim
from model.results.node import Node


class GroundSteps:
    """The steps of ``program``.

    Substitution can widen an interval beyond the width of the bit vectors. This is sound: the result is only used under
    the instance's guard and without a fault, where it equals an expression of the program in the next state.
    """

    def __init__(self, program: Program) -> None:
        self._graph: Final = program.graph
        self._written: Final = [{w.cell: w.value for w in i.writes} for i in program.instances]
        self._reads: Final[dict[int, int]] = {}
        self._after: Final[list[dict[int, Node]]] = [{} for _ in program.instances]
        no, both = self._graph.no, self._graph.both
        self._enabled: Final = [both(i.conjuncts) for i in program.instances]
        self.sound: Final = [both([*i.conjuncts, no(i.write_fault), no(i.range_fault)]) for i in program.instances]
        """For each instance, the condition under which it takes a step without a fault."""
        self._writes: Final = [sum(1 << cell for cell in written) for written in self._written]

    def into(self, bad: Node) -> list[Node]:
        """For each instance that can change ``bad``, the condition under which its step makes ``bad`` true."""
        reads = self._cells_of(bad)
        places = [place for place, writes in enumerate(self._writes) if writes & reads]
        changed = [(place, after) for place in places if (after := self._put(place, bad)) is not bad]
        return [self._graph.both([self.sound[place], after]) for place, after in changed]

    def violating(self, claim: Claim) -> list[Node]:
        """For each instance, the condition under which its step violates the step property ``claim``."""
        guards = self._enabled if claim.leads_nowhere else self.sound
        return [self._graph.both([guards[place], violated]) for place, violated in claim.steps]

    def failing(self, claim: Claim) -> Node:
        """The condition under which a state violates ``claim``, or has a step that does."""
        return self._graph.either(self.violating(claim)) if claim.state is None else claim.state

    def _cells_of(self, node: Node) -> int:
        """A bit set of the cells that ``node`` reads in the state before the step."""
        stack = [node]
        while stack:
            top = stack[-1]
            missing = [a for a in top.args if a.number not in self._reads]
            if missing:
                stack += missing
                continue
            found = 1 << top.value if top.op == "cell" else 0
            for each in top.args:
                found |= self._reads[each.number]
            self._reads[top.number] = found
            stack.pop()
        return self._reads[node.number]

    def _put(self, place: int, node: Node) -> Node:
        """Substitute the instance's written values for their cells in ``node``."""
        written, writes, known = self._written[place], self._writes[place], self._after[place]
        stack = [node]
        while stack:
            top = stack[-1]
            missing: list[Node] = []
            if top.op == "cell":
                known[top.number] = written.get(top.value, top)
            elif not self._cells_of(top) & writes:
                known[top.number] = top
            elif missing := [a for a in top.args if a.number not in known]:
                stack += missing
            else:
                after = self._graph.rebuild(top, [known[a.number] for a in top.args])
                known[top.number] = self._as_change(top, after) if top.op in ("+", "-") else after
            if not missing:
                stack.pop()
        return known[node.number]

    def _as_change(self, before: Node, after: Node) -> Node:
        """``after`` as ``before`` plus a constant, if possible.

        Moving a pod leaves a total unchanged. Otherwise the solver must compare two adders bit by bit, which takes most
        of a proof's time.
        """
        factors = Counter({after.number: 1})
        factors[before.number] -= 1
        change = 0
        while factors:
            # Operands have lower numbers, so a node's factor is final here, and what both sums share is never opened.
            node = self._graph.nodes[max(factors)]
            factor = factors.pop(node.number)
            if not factor or node.op == "const":
                change += factor * node.value
            elif node.op in ("+", "-"):
                factors[node.args[0].number] += factor
                factors[node.args[1].number] += factor if node.op == "+" else -factor
            else:
                return after
        return self._graph.add(before, self._graph.const(change))
