"""Ties between nodes, which kube-scheduler and Volcano break at random. Choices with the same outcome count once."""

import random
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from reference.framework.choices import Choices

TIE_SEED: Final = "tie_seed"
"""The option of a scheduler that draws its ties from this seed, instead of breaking them by name."""
ALWAYS_SCORED_NODES: Final = 100
"""If more nodes have room for a pod, both schedulers score only a sample, so that any of them may win."""


class Candidate(NamedTuple):
    """A node with the best score. ``amounts`` is equal for nodes with the same capacity and usage."""

    name: str
    amounts: Hashable
    pods: Iterable[str]


class Attempt(NamedTuple):
    """How far a run had come when it began to place a gang."""

    placed: int
    choices: int


@dataclass(frozen=True)
class Nodes:
    """What the runs of one cycle share."""

    kinds: Mapping[str, Hashable]
    """By node, a value that is equal for nodes which differ in nothing but their name and their amounts."""
    is_additive: bool
    """Whether the number of equal pods that fit is the sum over the nodes, and so does not depend on their order."""
    pods_end: bool = True
    """Whether it matters whose pods are on a node."""
    after_scan: Callable[[], None] = lambda: None
    """Called for each pod that finds a node. An exception stops the run."""
    reached: set[Hashable] = field(default_factory=set)
    """The points from which some run has tried every choice."""
    is_sampled: bool = True
    """Whether any node may win above ALWAYS_SCORED_NODES. That includes outcomes which no real sample gives."""
    spreads: bool = False
    """Whether some pod is scored for spreading."""


class NodeChoices(Choices):
    """The choices of a run in which any of the best nodes, or of the best topology domains, can win."""

    def __init__(self, nodes: Nodes, script: Sequence[int] = ()) -> None:
        super().__init__(script)
        self._nodes = nodes
        self._owners: dict[str, Hashable] = {}
        self._placed: list[Hashable] = []
        self._attempts = 0
        self._owner: Hashable = None
        self._first_of_owner = 0
        """The position of the first choice for the present series of equal pods."""
        self._idle: set[int] = set()
        """The positions of the choices that can lead to nothing new."""
        self._is_repeated = False

    @property
    def is_sampled(self) -> bool:
        """See ``Nodes.is_sampled``."""
        return self._nodes.is_sampled

    def again(self) -> NodeChoices:
        return NodeChoices(replace(self._nodes, after_scan=lambda: None, reached=set()), self.script)

    def node[T](self, pod: str, owner: Hashable, nodes: Sequence[T], describe: Callable[[T], Candidate]) -> str:
        """Return the name of one of the tied ``nodes``, or "" if there is none. Pods with one ``owner`` are equal."""
        tied = [describe(node) for node in nodes]
        if owner != self._owner:
            self._owner, self._first_of_owner = owner, self.made
        if not tied:
            return ""
        self._nodes.after_scan()
        distinct = {self._kind(each): each.name for each in reversed(tied)} if tied[1:] else {}
        names = set(distinct.values())
        self._owners[pod] = owner
        return self._pick(owner, [each.name for each in tied if each.name in names] or [tied[0].name])

    def domain[T](self, tied: Sequence[T]) -> T:
        """Return one of the topology domains with the best score."""
        return tied[self._pick(self._attempts, range(len(tied)))]

    def choose[T](self, options: Sequence[T], question: Hashable = None) -> T:
        if self._is_repeated:
            self._idle.add(self.made)
        position = super().choose(range(len(options)), question)
        self._placed.append((len(self._placed), position))
        return options[position]

    def begin(self) -> Attempt:
        """Note that the scheduler begins to place a gang."""
        self._attempts += 1
        return Attempt(len(self._placed), self.made)

    def discard(self, attempt: Attempt) -> None:
        """Note that the gang has failed. No other choice for its last series of equal pods would have helped."""
        self.drop_last_series(attempt.choices)
        del self._placed[attempt.placed :]
        self._owner = None

    def drop_last_series(self, start: int = 0) -> None:
        """Try no other nodes for the last series of equal pods, because no other pod needs what they leave."""
        if self._nodes.is_additive:
            self._idle.update(range(max(start, self._first_of_owner), self.made))

    def deviations(self) -> Iterator[tuple[int, ...]]:
        return (script for script in super().deviations() if len(script) - 1 not in self._idle)

    def _pick[T](self, owner: Hashable, options: Sequence[T]) -> T:
        """Equal pods that take the same nodes in another order lead to the same point."""
        if options[1:] and self.made >= len(self.script):
            if not self._is_repeated:
                point = owner, self._attempts, tuple(options), frozenset(Counter(self._placed).items())
                self._is_repeated = point in self._nodes.reached
                self._nodes.reached.add(point)
            if self._is_repeated:
                self._idle.add(self.made)
        self._placed.append((owner, option := super().choose(options)))
        return option

    def _kind(self, node: Candidate) -> Hashable:
        owners = [self._owners[pod] for pod in node.pods if pod in self._owners] if self._nodes.pods_end else []
        new_pods = frozenset(Counter(owners).items()) if owners else None  # most nodes have none, and Counter is slow
        return self._nodes.kinds[node.name], node.amounts, new_pods


class DrawnTies(NodeChoices):
    """One run as the real scheduler makes it: each of the best nodes or domains is equally likely."""

    def __init__(self, seed: str) -> None:
        super().__init__(Nodes({}, is_additive=False, is_sampled=False))
        self._seed = seed
        self._chance = random.Random(seed)

    def again(self) -> DrawnTies:
        return DrawnTies(self._seed)

    def node[T](self, pod: str, owner: Hashable, nodes: Sequence[T], describe: Callable[[T], Candidate]) -> str:
        return describe(self._chance.choice(nodes)).name if nodes else ""

    def domain[T](self, tied: Sequence[T]) -> T:
        return self._chance.choice(tied)
