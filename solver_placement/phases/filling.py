"""The greedy for any objectives and rules: place the most urgent gang next, each pod on the fullest node that fits.

If running pods may move, it makes room by moving a few that fit elsewhere.
"""

# float: sizes order gangs and nodes; what fits is decided on integers
import functools
import heapq
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise

import numpy as np

from reference.cluster import Placement, TaskGroup
from solver_placement.classes.devices import surely_arranged
from solver_placement.classes.movers import NO_QUEUE
from solver_placement.classes.neighbours import Numbers, Together
from solver_placement.classes.packings import packing_of, pattern_of
from solver_placement.classes.problem import Packing
from solver_placement.classes.question import Question
from solver_placement.objectives.goals import Goal, OverNodes

MAX_EVICTION_TRIES = 30
"""The most nodes on which to try making room for one pod."""


class Filler:
    """Adds gangs to ``packing`` while ``go_on()`` is true. A slot is the index of one node."""

    def __init__(self, question: Question, packing: Packing, go_on: Callable[[], bool] = lambda: True) -> None:
        self.question, self.problem, self._go_on = question, question.problem, go_on
        counts = np.array([node.count for node in self.problem.nodes], np.int64)
        self._class, self._first = np.repeat(np.arange(len(counts)), counts), [0, *np.cumsum(counts).tolist()]
        self._free = question.free[self._class].T.copy()
        self._scale = 1 / np.maximum(self._free.sum(axis=1, dtype=float), 1)
        self._size = (question.requests * self._scale).max(axis=1, initial=0).tolist()
        self._movable, self._largest = np.zeros_like(self._free), np.ones_like(self._free)
        self._held: list[Counter[int]] = [Counter() for _ in self._class]
        self._pods = np.zeros(len(self._class), np.int64)
        self._opening = 1.0 + np.array(question.prices, float)[self._class]
        self._seen = np.zeros((len(question.rules), 2, len(counts)), np.int64)
        self._rules: dict[int, list[int]] = {}
        for i, rule in enumerate(question.rules):
            for t in rule.carriers | rule.selected:
                self._rules.setdefault(t, []).append(i)
        self._slots = functools.lru_cache(1024)(lambda t: np.flatnonzero(question.fits[self._class, t]))
        self._aimed: dict[int, Numbers] = {}
        self._reserved: Sequence[Numbers] = ()
        self._cost: OverNodes | None = None
        self._growth: dict[int, dict[int, int]] = {}
        self._no_device: dict[int, set[int]] = {}
        self._journal: list[tuple[int, int, int]] = []
        self.gangs = np.array(packing.gangs, np.int64)
        self._room = [row.limit - sum(n * packing.gangs[g] for g, n in row.uses.items()) for row in self.problem.limits]
        for first, patterns in zip(self._first, packing.nodes, strict=False):
            for s, pattern in enumerate(patterns, first):
                for t, k in pattern:
                    self._put(s, t, k)

    def packing(self) -> Packing:
        """Return the current packing."""
        return packing_of(self.gangs.tolist(), (self._held[a:b] for a, b in pairwise(self._first)))

    def fill(self, goals: Sequence[Goal]) -> Filler:
        """Admit every gang that fits, in the order of urgency that ``goals`` give."""
        sizes = [sum(self._size[t] * k for t, k in gang.pods) + 1e-12 for gang in self.problem.gangs]

        def urgency(g: int) -> tuple[float, ...]:
            return tuple(goal.urgency(g, sizes[g], self.gangs) for goal in goals)

        lines: dict[tuple[str, str], list[int]] = {}
        for g in sorted(range(len(sizes)), key=urgency):
            if (queue := self.problem.gangs[g].queue) != NO_QUEUE:
                lines.setdefault((queue, self.problem.application(g).namespace), []).append(g)
        # A second pass places optional pods, and pods whose affinity targets came later.
        for _ in range(2 if self.question.counted or any(gang.extra for gang in self.problem.gangs) else 1):
            heap = sorted((urgency(line[0]), line[0], 0, line) for line in lines.values())
            while heap and self._go_on():
                known, g, i, line = heapq.heappop(heap)
                # Urgency only decreases, so a head with unchanged urgency is still the most urgent.
                i += known == urgency(g) and not self._admit(g)
                if i < len(line):
                    heapq.heappush(heap, (urgency(line[i]), line[i], i, line))
        return self

    def aim(self, gangs: Sequence[int], nodes: Sequence[int], pods: Mapping[tuple[int, int], int]) -> Filler:
        """Approximate a solution of the relaxation: its ``gangs``, ``nodes[c]`` and ``pods[t, c]``."""
        for first, count in zip(self._first, nodes, strict=False):
            self._opening[first : first + count] = 1e-9
        for (t, c), count in pods.items():
            self._aimed.setdefault(t, np.zeros(len(nodes), np.int64))[c] = count
        return self.admit(gangs)

    def admit(self, gangs: Sequence[int], cost: OverNodes | None = None) -> Filler:
        """Admit up to ``gangs[g]`` of each class. With ``cost``, each pod goes where the cost grows least (FGD)."""
        self._cost = cost
        for g in sorted((g for g, n in enumerate(gangs) if n), key=self._hardest):
            while self.gangs[g] < gangs[g] and self._go_on() and self._admit(g):
                pass
        return self

    def follow(self, placement: Placement) -> Filler:
        """Approximate a placement that may violate inter-pod rules, reusing its places for pods of equal size."""
        cluster = self.question.cluster
        types = sorted({name for node in cluster.nodes for name in node.capacity})
        slot = {name: s for s, name in enumerate(name for node in self.problem.nodes for name in node.members)}
        groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
        places: dict[tuple[int, ...], Numbers] = {}

        def of(group: TaskGroup) -> Numbers:
            return places.setdefault(tuple(map(group.min_resource.amount, types)), np.zeros(len(slot), np.int64))

        for a in placement.assignments:
            if a.node in slot:
                of(groups[a.application, a.task_group])[slot[a.node]] += a.count
        members, admitted = {gang.family: gang.members for gang in self.problem.gangs}, set(placement.admitted)
        left = {family: len(admitted.intersection(names)) for family, names in members.items()}
        order = sorted((g for g, gang in enumerate(self.problem.gangs) if not gang.extra), key=self._hardest)
        for reserved in ([of(group) for group in self.question.groups], []):
            self._reserved = reserved
            for g in order:
                while left[self.problem.gangs[g].family] and self._go_on() and self._admit(g):
                    left[self.problem.gangs[g].family] -= 1
        return self

    def _hardest(self, g: int) -> tuple[float, ...]:
        """Sort large pods first, then those with rules or few nodes, then large gangs."""
        gang = self.problem.gangs[g]
        size = max((self._size[t] for t, _ in gang.pods), default=0)
        nodes = min((len(self._slots(t)).bit_length() for t, _ in gang.pods), default=0)
        free = not any(t in self._rules for t, _ in gang.pods)
        return bool(gang.extra), -size, gang.missed, free, nodes, -sum(k for _, k in gang.pods)

    def _admit(self, g: int) -> bool:
        """Admit one more gang of class ``g``, or change nothing."""
        gang, rows, rules = self.problem.gangs[g], self.question.rows[g], self.question.rules
        if self.gangs[g] >= gang.count or any(self._room[i] < n for i, n in rows):
            return False

        def follows(t: int) -> bool:
            return any(isinstance(rules[i], Together) and t in rules[i].carriers for i in self._rules.get(t, ()))

        self._journal.clear()
        for t, k in sorted(gang.pods, key=lambda each: (follows(each[0]), -self._size[each[0]])):
            left = k
            while left and (placed := self._place(t, left) or int(self._make_room(t))):
                left -= placed
            if left:
                self._undo(0)
                return False
        self.gangs[g] += 1
        for i, n in rows:
            self._room[i] -= n
        return True

    def _place(self, t: int, most: int, slots: Numbers | None = None) -> int:
        """Place up to ``most`` pods of class ``t`` on one node, and return their number."""
        request = self.question.requests[t]
        slots = self._slots(t) if slots is None else slots
        if self._reserved:
            slots = slots[self._reserved[t][slots] > 0]
        slots = slots[(self._free[:, slots] >= request[:, None]).all(axis=0)]
        if len(slots):
            for i in self._rules.get(t, ()):
                slots = slots[self.question.rules[i].allows(t, *self._seen[i])[self._class[slots]]]
        if not len(slots):
            return 0
        opening = (self._pods[slots] == 0) * self._opening[slots] / self.question.fits[self._class[slots], t]
        # Use the node with most reserved places first, which leaves more nodes for anti-affinity.
        left = -self._reserved[t][slots] if self._reserved else self._scale @ self._free[:, slots]
        if self._cost is not None:
            opening = np.array([self._grows(self._cost, s, t) for s in slots.tolist()])
        for s in slots[np.lexsort((left, opening * (not self._reserved), self._off_aim(t, slots)))].tolist():
            node = self.problem.nodes[self._class[s]]
            if t in self._no_device.get(s, ()):
                continue
            if any(node.devices) and not surely_arranged(self.problem, node, pattern_of(self._held[s] + Counter([t]))):
                self._no_device.setdefault(s, set()).add(t)
                continue
            singly = any(node.devices) or t in self._rules or self._reserved or self._cost
            count = 1 if singly else int((self._free[request > 0, s] // request[request > 0]).min(initial=most))
            self._put(s, t, count)
            return count
        return 0

    def _grows(self, cost: OverNodes, s: int, t: int) -> int:
        known = self._growth.setdefault(s, {})
        if t not in known:
            c, held = int(self._class[s]), self._held[s]
            known[t] = cost.of_node(c, pattern_of({**held, t: held[t] + 1})) - cost.of_node(c, pattern_of(held))
        return known[t]

    def _off_aim(self, t: int, slots: Numbers) -> Numbers:
        return (self._aimed[t][self._class[slots]] <= 0).astype(np.int64) if t in self._aimed else slots * 0

    def _make_room(self, t: int) -> bool:
        """Place one pod on a node where few running pods have to move."""
        requests, slots = self.question.requests, self._slots(t)
        if not self.question.moving or self._reserved or (self._free.sum(axis=1) < requests[t]).any():
            return False
        short = np.maximum(requests[t][:, None] - self._free[:, slots], 0)
        able = (short <= self._movable[:, slots]).all(axis=0) & short.any(axis=0)
        slots, short = slots[able], short[:, able]
        fewest = (-(-short // self._largest[:, slots])).max(axis=0)
        for s in slots[np.lexsort((self._scale @ short, fewest, self._off_aim(t, slots)))][:MAX_EVICTION_TRIES]:
            mark, evicted = len(self._journal), []
            while (lack := np.maximum(requests[t] - self._free[:, s], 0)).any():
                here = [u for u, k in self._held[s].items() if k and u in self.question.moving]
                helps = (np.minimum(requests[here], lack) / np.maximum(lack, 1)).sum(axis=1)
                evicted.append(max(zip(helps, (-self._size[u] for u in here), here, strict=True))[2])
                self._put(s, evicted[-1], -1)
            if self._place(t, 1, np.array([s])) and all(self._place(u, 1) for u in evicted):
                return True
            self._undo(mark)
        return False

    def _put(self, s: int, t: int, k: int) -> None:
        request, c = self.question.requests[t], self._class[s]
        self._journal.append((s, t, k))
        self._free[:, s] -= request * k
        self._held[s][t] += k
        self._pods[s] += k
        self._growth.pop(s, None)
        if k < 0:
            self._no_device.pop(s, None)
        if t in self.question.moving:
            self._movable[:, s] += request * k
            self._largest[:, s] = np.maximum(self._largest[:, s], request)
        if t in self._aimed:
            self._aimed[t][c] -= k
        if self._reserved:
            self._reserved[t][s] -= k
        for i in self._rules.get(t, ()):
            rule = self.question.rules[i]
            self._seen[i, :, c] += (k * (t in rule.carriers), k * (t in rule.selected))

    def _undo(self, mark: int) -> None:
        for s, t, k in reversed(self._journal[mark:]):
            self._put(s, t, -k)
        del self._journal[mark:]
