"""The PodGroup cycle for pods of unequal sizes (K12), where their order and the nodes' scores decide the result.

The rest of the spec counts identical pods. Here each pod has its own state, and a cycle is one step.
"""

import itertools
from collections.abc import Callable, Sequence

from model.language import (
    Expr,
    Machine,
    Sort,
    Variable,
    after,
    all_,
    any_,
    argmin,
    count_,
    implies,
    in_order,
    ite,
    let,
    local,
    require,
    sum_,
    when,
)
from specs.kubernetes.design import Node, PodGroup
from specs.kubernetes.parameters import CheckedParameters, Scoring


class Pod(Sort):
    """A pod of a group. All groups have the same requests."""


class Pods:
    """The variables.

    ``seen`` has a group's pods in the order in which they were observed. A pod is ``assigned`` to a node, and later
    ``bound``.
    """

    def __init__(self, m: Machine, scope: CheckedParameters, requests: Sequence[int], scoring: Scoring) -> None:
        self.scope, self.requests, self.scoring = scope, requests, scoring
        m.sort(PodGroup, scope.groups, symmetric=True)
        m.sort(Pod, scope.pods, ordered=True)
        m.sort(Node, scope.nodes, ordered=True)
        self.request = m.constant("request", Pod, requests)
        self.seen = m.queue("seen", Pod, over=PodGroup)
        self.assigned = m.variable("assigned", (PodGroup, Pod, Node), bool, init=False)
        self.bound = m.variable("bound", (PodGroup, Pod), bool, init=False)
        self.unschedulable = m.variable("unschedulable", PodGroup, bool, init=False)
        self.done = m.variable("done", PodGroup, bool, init=False)
        self.failures = m.scalar("failures", range(scope.failures + 1), init=0)

    def is_pending(self, g: PodGroup, p: Pod) -> Expr:
        """Whether the pod exists and has no node."""
        return self.seen[g].contains(p) & ~self.done[g] & ~any_(self.assigned[g, p, n] for n in Node)

    def is_active(self, g: PodGroup) -> Expr:
        """Whether the group has passed PreEnqueue and waits for a cycle."""
        has_pods = (self.seen[g].length() >= self.scope.gate) & any_(self.is_pending(g, p) for p in Pod)
        return has_pods & ~self.unschedulable[g]

    def placed(self, g: PodGroup) -> Expr:
        """Its pods that have a node."""
        return count_(self.assigned[g, p, n] for p in Pod for n in Node)

    def free(self, n: Node) -> Expr:
        """The units of a node that are not assigned."""
        return self.scope.capacity - sum_(
            ite(self.assigned[g, p, n], self.request[p], 0) for g in PodGroup for p in Pod
        )

    def place_greedily(
        self, g: PodGroup, nodes: Callable[[Node], Expr | bool] = lambda n: True
    ) -> Variable[tuple[Pod, Node]]:
        """Propose for each pending pod, oldest first, the best of ``nodes`` that has room. No choice is revised."""
        sign = -1 if self.scoring is Scoring.LEAST_ALLOCATED else 1
        proposed, taken = local(False, over=(Pod, Node)), local(0, over=Node)

        def left(n: Node) -> Expr:
            return self.free(n) - taken[n]

        def has_room(p: Pod) -> Callable[[Node], Expr]:
            return lambda n: (self.request[p] <= left(n)) & nodes(n)

        for p in in_order(self.seen[g], where=lambda p: self.is_pending(g, p)):
            best = argmin(Node, lambda n: sign * left(n), where=has_room(p))
            for n in Node:
                with when(best == n):
                    proposed[p, n] = True
                    taken[n] += self.request[p]
        return proposed

    def decide(self, g: PodGroup, proposed: Variable[tuple[Pod, Node]]) -> None:
        """Assign all proposed pods if that meets minCount, and otherwise none."""
        proposals = let(count_(proposed[p, n] for p in Pod for n in Node))
        succeeds = let((proposals > 0) & (self.placed(g) + proposals >= self.scope.min_count))
        self.unschedulable[g] = ~succeeds
        for p in Pod:
            for n in Node:
                with when(succeeds & proposed[p, n]):
                    self.assigned[g, p, n] = True

    def wake(self) -> None:
        """Requeue all unschedulable groups."""
        for g in PodGroup:
            self.unschedulable[g] = False

    def has_placement(self, g: PodGroup) -> Expr:
        """Whether some of its pending pods fit together and meet minCount, on any nodes."""
        ordered = sorted(self.requests)
        subsets = {each for k in range(1, self.scope.min_count + 1) for each in itertools.combinations(ordered, k)}
        return any_([self._would_complete(g, sizes) & self._fit(sizes, ()) for sizes in sorted(subsets)])

    def _would_complete(self, g: PodGroup, sizes: Sequence[int]) -> Expr:
        enough = [self._pending_of_size(g, size) >= sizes.count(size) for size in sorted(set(sizes))]
        return all_(enough) & (self.placed(g) + len(sizes) >= self.scope.min_count)

    def _pending_of_size(self, g: PodGroup, size: int) -> Expr:
        return count_(self.is_pending(g, p) & (self.request[p] == size) for p in Pod)

    def _fit(self, sizes: Sequence[int], nodes: tuple[Node, ...]) -> Expr:
        """Whether the pods fit, with the first ones on ``nodes``."""
        if len(nodes) < len(sizes):
            return any_(self._fit(sizes, (*nodes, n)) for n in Node)
        chosen = list(zip(nodes, sizes, strict=True))
        return all_(sum_([ite(node == n, size, 0) for node, size in chosen]) <= self.free(n) for n in Node)


def declare_unequal_pods(m: Machine, s: Pods) -> None:
    """Declare all actions and properties."""
    _declare_actions(m, s)
    _declare_properties(m, s)


def _declare_actions(m: Machine, s: Pods) -> None:
    @m.action
    def create_pod(g: PodGroup, p: Pod) -> None:
        """The scheduler observes a pod of g, and retries an unschedulable group. Pods come in any order.

        Design rule: K2.
        """
        require(~s.seen[g].contains(p), ~s.done[g])
        s.seen[g].append(p)
        s.unschedulable[g] = False

    @m.action
    def schedule_group(g: PodGroup) -> None:
        """Each pending pod, oldest first, takes the best node that has room. No choice is revised. The pods keep their
        nodes only if minCount is met.

        Design rules: K3, K12.
        """
        require(s.is_active(g))
        s.decide(g, s.place_greedily(g))

    @m.action
    def bind(g: PodGroup, p: Pod, n: Node) -> None:
        """One pod is bound, independently of the others.

        Design rule: K5.
        """
        require(s.assigned[g, p, n], ~s.bound[g, p])
        s.bound[g, p] = True

    if s.scope.failures:

        @m.action
        def bind_fails(g: PodGroup, p: Pod, n: Node) -> None:
            """The binding of one pod fails, and the pod is pending again.

            Design rule: K5.
            """
            require(s.assigned[g, p, n], ~s.bound[g, p], s.failures < s.scope.failures)
            s.failures.next += 1
            s.assigned[g, p, n] = False
            s.wake()

    @m.action
    def finish(g: PodGroup) -> None:
        """With minCount pods bound, the workload of g runs, finishes and frees its nodes.

        Design rule: K1.
        """
        running = let(count_(s.bound[g, p] for p in Pod))
        require(running >= s.scope.min_count, running == s.placed(g))
        s.done[g] = True
        s.wake()
        for p in Pod:
            s.bound[g, p] = False
            for n in Node:
                s.assigned[g, p, n] = False


def _declare_properties(m: Machine, s: Pods) -> None:
    def is_scheduled(g: PodGroup) -> Expr:
        return after(s.placed(g)) > s.placed(g)

    @m.always
    def node_capacity() -> Expr:
        """No node exceeds its capacity.

        Design rule: K9.
        """
        return all_(s.free(n) >= 0 for n in Node)

    @m.step
    def decision_is_atomic() -> Expr:
        """Pods of a group are assigned nodes only if at least minCount of its pods then have one.

        Design rules: K5, K7, K10.
        """
        return all_(implies(is_scheduled(g), after(s.placed(g)) >= s.scope.min_count) for g in PodGroup)

    @m.step
    def no_pod_that_fits_is_left_out() -> Expr:
        """After a successful cycle, no pending pod of the group fits any node. This holds for all sizes of pods.

        Design rule: K12.
        """
        return all_(
            implies(
                is_scheduled(g),
                ~after(any_(s.is_pending(g, p) & (s.request[p] <= s.free(n)) for p in Pod for n in Node)),
            )
            for g in PodGroup
        )

    @m.step
    def a_group_is_placed_if_it_can_be() -> Expr:
        """A cycle fails only if no placement exists. Kubernetes promises this only for identical pods.

        Design rule: K12.
        """
        return ~any_(~s.unschedulable[g] & after(s.unschedulable[g]) & s.has_placement(g) for g in PodGroup)

    @m.possible
    def every_group_can_finish() -> Expr:
        """From every reachable state, all groups can still finish.

        Design rule: K1.
        """
        return all_(s.done[g] for g in PodGroup)

    @m.terminal
    def all_groups_are_done() -> Expr:
        """All groups have finished."""
        return all_(s.done[g] for g in PodGroup)
