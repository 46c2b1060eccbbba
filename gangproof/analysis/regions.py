"""One search for each independent part of a cluster, with the effort that its size allows."""

import contextlib
from collections import Counter
from collections.abc import Callable, Collection, Generator, Hashable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gangproof.analysis.reductions import Reduced, acting, is_small
from gangproof.analysis.search import Node, Search
from gangproof.analysis.strategies import Phase, finish, one_at_a_time
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.parts import Part
from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State, Transitions

TOO_LARGE: Final = Diagnostic(StopReason.GAVE_UP, "there are too many gangs or pods to try every order")
_WORK: Final = 20_000
"""The pods and nodes, summed over all cycles, that one attempt may cost if the search cannot be completed."""
_MIN_STEPS: Final = 40
_SAMPLE_EFFORT: Final = 60
"""What the sample runs of a region may cost together, in attempts. Each of the first few may cost that much."""
_STEPS_PER_JOB: Final = 3
_COST_PER_STATE: Final = 2
"""A run costs more only if evicted pods keep evicting others. Such cycles are too slow for samples."""
_MIN_SAMPLES: Final = 3
Relevance = Callable[[State, Action], bool]
Found = Node[State, Action]


@dataclass(frozen=True, slots=True)
class Sample:
    """A random run in which one job ends at a time, until nothing waits or no more work is sure to end."""

    nodes: Sequence[Found]
    end: State
    evicted: frozenset[str]
    cost: int

    @property
    def had_choice(self) -> bool:
        """Whether several jobs could end at some point. If not, every sample run is the same."""
        offered = (action for node in self.nodes if node.edges and node.state.is_idle for action in node.actions or ())
        return any(each.event is Event.FINISH and each.is_certain and each.subjects[1:] for each in offered)


class Region:
    """The search of one part. Each ``reader`` is shown every state once, whichever question has found it."""

    def __init__(self, model: Reduced, part: Part, *, is_small: bool) -> None:
        self.search, self.gangs, self.workloads = Search(model), part.gangs, part.workloads
        self.transitions, self.is_small = model.full, is_small
        self.has_all_runs = not model.background
        self.effort = effort(model.full.model, next(model.initial_states()))
        self.min_steps = _MIN_STEPS
        """What the first run gets, however large the cluster is."""
        self.spent: Counter[Hashable] = Counter()
        """The effort that each kind of attempt has used."""
        self.samples: list[Sample] = []
        self._model, self._can_sample = model, True
        self._runs: set[tuple[int, ...]] = set()
        self._read: dict[Hashable, int] = {}

    @property
    def orders(self) -> int:
        """How many different runs the strategies have followed."""
        return len(self._runs) + len({each.end.steps for each in self.samples})

    @property
    def is_sampled(self) -> bool:
        """Whether enough runs have ended one job at a time to call their common result probable."""
        return len(self.samples) >= _MIN_SAMPLES or any(not each.had_choice for each in self.samples)

    def sample(self, count: int, budget: Budget) -> Iterator[Sample]:
        """Yield up to ``count`` sample runs, as far as the size of the region allows. Raises Exhausted."""
        yield from self.samples
        first = next(self._model.initial_states())
        jobs = acting(self.transitions.model, first, first.members)
        allowed, expected = _SAMPLE_EFFORT * self.effort, _STEPS_PER_JOB * len(jobs)
        while self._can_sample and len(self.samples) < count:
            costs = [each.cost for each in self.samples]
            left = allowed - sum(costs) if self.is_sampled else allowed  # fewer runs than the minimum say little
            if left < max(costs, default=expected):
                return
            try:
                self.samples.append(self._sample_run(len(self.samples), budget.share(left)))
            except Exhausted:
                budget.check()  # after a timeout, the next question tries this run again
                self._can_sample = False
            else:
                self._can_sample = self.samples[-1].had_choice
                yield self.samples[-1]

    def _sample_run(self, seed: int, budget: Budget) -> Sample:
        """It has a graph of its own, because a state keeps the steps of the first run that reaches it."""

        def is_open(state: State, action: Action) -> bool:
            return not state.is_idle or any(gang.lacks_pods for gang in state.gangs.values())

        alone = Region(self._model, Part(self.gangs, self.workloads), is_small=self.is_small)
        nodes = []
        for node in alone.follow(self, finish(one_at_a_time(seed), until_rest=True), is_open, budget):
            nodes.append(node)
            if not self.is_small and budget.spent > self.effort + _MIN_STEPS + _COST_PER_STATE * len(nodes):
                raise Exhausted(TOO_LARGE)
        evicted = (name for step in nodes[-1].state.steps if step.event is Event.EVICT for name in step.gangs)
        return Sample(nodes, nodes[-1].state, frozenset(evicted), budget.spent)

    def follow(self, reader: Hashable, strategy: Phase, is_relevant: Relevance, budget: Budget) -> Iterator[Found]:
        """Yield the unread states, and then those of one run. Raises Exhausted."""
        run: list[int] = []

        def choose(state: State, actions: Sequence[Action]) -> Action | None:
            run.append(id(state))
            action = strategy(state, actions)
            return action if action and is_relevant(state, action) else None

        yield from self._reading(reader, self.search.follow(choose, budget.step))
        self._runs.add(tuple(run))

    def explore(self, reader: Hashable, is_relevant: Relevance, budget: Budget) -> Iterator[Found]:
        """Yield the unread states, and then the rest of the graph. Raises Exhausted."""
        return self._reading(reader, self.search.explore(is_relevant, budget.step))

    def _reading(self, reader: Hashable, nodes: Generator[Found]) -> Iterator[Found]:
        with contextlib.closing(nodes):
            yield from self._unread(reader)
            for _ in nodes:
                yield from self._unread(reader)

    def _unread(self, reader: Hashable) -> Iterator[Found]:
        """A state counts as read only when the next one is asked for, in case the reader is interrupted."""
        while (position := self._read.get(reader, 0)) < len(self.search.nodes):
            yield self.search.nodes[position]
            self._read[reader] = position + 1


def effort(model: Model, state: State, *, with_victims: bool = True) -> int:
    """Return how many steps and cycles one attempt may take."""
    cluster, waiting = model.cluster, len(model.cluster.applications)
    pods = len(state.pods) + len(cluster.foreign) // 4  # a cycle does little with pods outside the queues
    victims = 0
    if with_victims and model.may_evict:  # each waiting gang looks for victims
        victims = max(waiting * pods // 12 - 100, 0)
    return _WORK // (50 + pods + len(cluster.nodes) + 2 * waiting + victims)


def regions_of(transitions: Transitions, parts: Sequence[Part]) -> list[Region]:
    """Return the regions, smallest first. The large parts that the scheduler couples share one."""
    model, first = transitions.model, next(transitions.initial_states())
    everyone, found, coupled = {*first.members, *first.absent}, list[Region](), Part()
    is_all_small = is_small(model, first, everyone)
    for part in sorted(parts, key=lambda part: len(part.workloads)):
        outside, small = set(acting(model, first, everyone - part.workloads)), is_small(model, first, part.workloads)
        if not _is_affected(transitions, first, part, outside):
            kept = {n for n in outside if model.workloads[n].lifetime is Lifetime.SERVICE and first.pods_of(n)}
            found.append(Region(Reduced(transitions, outside - kept), part, is_small=small))
        elif small and not is_all_small:
            found.append(Region(Reduced(transitions, (), outside), part, is_small=True))
        else:
            coupled.gangs |= part.gangs
            coupled.workloads |= part.workloads
    return [*found, Region(Reduced(transitions), coupled, is_small=is_all_small)] if coupled.gangs else found


def _is_affected(transitions: Transitions, state: State, part: Part, outside: Collection[str]) -> bool:
    """Return whether the scheduler lets work that shares no node and no quota with the part change what it gets."""
    gangs = [*state.gangs.values(), *(gang for own in state.absent.values() for gang in own)]
    own = [
        gang for gang in gangs if gang.name in part.gangs or (transitions.may_evict and gang.workload in part.workloads)
    ]
    queues = {gang.definition.queue for gang in gangs if gang.workload in outside}
    queues.update(pod.queue for name in outside for pod in state.pods_of(name))
    return any(transitions.model.scheduler.is_affected_by(state, own, queue) for queue in queues)


def before_timeouts(state: State, action: Action) -> bool:
    """Return whether an action belongs to a run in which only harmless timeouts pass."""
    return not state.timed_out and (action.is_certain or action.event is not Event.TIMEOUT)
