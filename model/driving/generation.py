"""Chooses the inputs of runs.

Uniform choices stay near the initial state, because an input that fills the cluster is as likely as one that empties
it. So there are two styles of runs. A steady run is close to uniform, but a few of its inputs are rare, such as the end
of one job (swarm testing). In a mixed run, Hypothesis draws one `Mix` after another, with bursts and strong favourites.
Many runs also resume an earlier run at a point that few runs have reached. Up to a third of the inputs are not random,
but follow a plan of `Steering`.
"""

from __future__ import annotations

import functools
import itertools
import math
import os
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from random import Random
from typing import Final, NamedTuple

import hypothesis
from hypothesis import strategies as st

from model.conform.tracking import Candidates, least_state
from model.driving.counts import RunTotals
from model.driving.protocol import Call
from model.driving.runs import DriverRun
from model.driving.situations import Situations
from model.driving.steering import Steering
from model.driving.vocabulary import Vocabulary
from model.explore.hypothesis_home import hypothesis_in_cache

_BATCH: Final = 40
"""How many mixes Hypothesis draws at a time. Starting it costs more than drawing."""
_MAX_PREFIX: Final = 150
"""A later point of a run is not remembered, because resuming there would repeat too many inputs."""
_MAX_FEATURES: Final = 200_000
"""Bounds the memory of each `_Corpus`."""
_RANDOM_AFTER_PLAN: Final = 0.25
"""The share of the steered runs that go on at random, from a state that random runs seldom reach."""


class _Style(NamedTuple):
    is_steady: bool
    length: int
    patience: int
    """A run leaves a loop after this many inputs that lead to no new state, and ends if it cannot."""


_STYLES: Final = (
    *(_Style(is_steady=True, length=length, patience=2) for length in (15, 60, 200, 1500)),
    _Style(is_steady=True, length=2000, patience=30),
    *(_Style(is_steady=False, length=length, patience=2) for length in (12, 50)),
    _Style(is_steady=False, length=100, patience=15),
    _Style(is_steady=False, length=1000, patience=100),
)
"""Short runs try many beginnings. Long and patient ones reach flaws that build up, such as a leak in each loop."""


@dataclass(frozen=True, slots=True)
class Mix:
    """How the next inputs are chosen."""

    inputs: int
    """How long it lasts."""
    action_skew: float
    """The standard deviation of the logarithm of an action's weight. A large one gives strict priorities."""
    element_skew: float
    change: float
    """The probability of new weights before an input."""
    burst: float
    """The probability of repeating the previous action, which fills or drains something to its limit."""
    focus: float
    """The probability of staying with the element of the previous input."""
    novelty: float
    """The probability of an input that was tried least often in this state."""


_MIXES: Final = st.builds(
    Mix,
    inputs=st.sampled_from((20, 10, 30, 40, 60, 200)),
    action_skew=st.sampled_from((1, 0, 2, 4, 10)),
    element_skew=st.sampled_from((0, 0.5, 2, 8)),
    change=st.sampled_from((0, 0.02, 0.08, 0.25)),
    burst=st.sampled_from((0, 0.1, 0.8, 1)),
    focus=st.sampled_from((0, 0.2, 0.7, 1)),
    novelty=st.sampled_from((0, 0.05, 0.2, 0.9)),
)


def _mixes(random: Random) -> Iterator[Mix]:
    while True:
        # Hypothesis refuses to run inside a test of its own, which may be drawing the spec's parameters.
        yield from _drawing_thread(os.getpid()).submit(_draw_mixes, random.getrandbits(32)).result()


@functools.cache
def _drawing_thread(_process: int) -> ThreadPoolExecutor:
    """Hypothesis collects all garbage whenever it meets a new thread, so each process keeps one."""
    return ThreadPoolExecutor(1)


@functools.lru_cache(8)  # each set of sizes begins with the same seed
def _draw_mixes(seed: int) -> list[Mix]:
    drawn: list[Mix] = []

    @hypothesis.seed(seed)
    @hypothesis.settings(
        max_examples=_BATCH,
        backend="hypothesis",
        database=None,
        deadline=None,
        derandomize=False,
        phases=[hypothesis.Phase.generate],
        suppress_health_check=list(hypothesis.HealthCheck),
        verbosity=hypothesis.Verbosity.quiet,
    )
    @hypothesis.given(_MIXES)
    def collect(mix: Mix) -> None:
        drawn.append(mix)

    with hypothesis_in_cache():
        collect()
    return drawn


@dataclass(slots=True)
class _Point:
    """The first ``length`` inputs of a run lead to a feature, which was reached ``visits`` times in all."""

    seed: int
    inputs: list[Call]
    length: int
    visits: int = 1


class _Corpus:
    """Remembers inputs that lead to each *feature* of one family, as a coverage-guided fuzzer does.

    A feature is something that a run can reach, such as a state, or the third ``timeout`` of a run.
    `InputGenerator._note`
    has the eight families.
    """

    def __init__(self, random: Random) -> None:
        self._random = random
        self._by_feature: dict[Hashable, _Point] = {}
        self._points: list[_Point] = []
        self.replayed = 0

    def add(self, feature: Hashable, seed: int, inputs: list[Call]) -> None:
        if point := self._by_feature.get(feature):
            point.visits += 1
            # The scheduler has state that the spec lacks, so other ways to the same feature get their turn.
            if self._random.random() * point.visits < 1:
                point.seed, point.inputs, point.length = seed, inputs, len(inputs)
        elif len(self._points) < _MAX_FEATURES:
            self._points.append(self._by_feature.setdefault(feature, _Point(seed, inputs, len(inputs))))

    def rare(self) -> _Point | None:
        """Return a point that is seldom visited, and cheap to reach."""
        some = self._random.choices(self._points, k=self._random.choice((3, 12, 48))) if self._points else []
        return min(some, key=lambda each: each.visits * (each.length + 10), default=None)


class InputGenerator:
    """The inputs of all runs. The same seed and the same replies give the same inputs."""

    def __init__(self, vocabulary: Vocabulary, counts: RunTotals, seed: int, *, steers: bool) -> None:
        self._steers = steers
        tracker = vocabulary.tracker
        self._values = tracker.unpacked
        self._random = Random(seed)
        self._situations = Situations(tracker)
        self._steering = Steering(vocabulary, self._situations, counts, Random(seed))
        self._steered = 0
        self._mixes = _mixes(self._random)
        self._mix, self._left = next(self._mixes), 0
        self._weights = _Weights(self._mix, self._random)
        self._tried: Counter[tuple[int, Call]] = Counter()
        self._chosen: Counter[object] = Counter()
        self._corpora = [_Corpus(self._random) for _ in range(8)]
        self._spent = dict.fromkeys(_STYLES, 0)
        """The inputs so far."""
        self._shape = functools.lru_cache(20_000)(self._shape_of)
        sizes = Counter(cell.variable.name for cell in tracker.semantics.cells).values()
        self._variables = list(itertools.pairwise(itertools.accumulate(sizes, initial=0)))

    def beginning(self) -> tuple[int, list[Call]]:
        """Return the seed and the first inputs of the next run."""
        corpus = min(self._corpora, key=lambda each: each.replayed)
        # At most a third of all inputs repeat earlier ones.
        is_affordable = 2 * sum(each.replayed for each in self._corpora) < sum(self._spent.values())
        if is_affordable and self._random.random() < 0.7 and (point := corpus.rare()):
            point.visits += 1
            corpus.replayed += point.length
            return point.seed, point.inputs[: point.length]
        return self._random.getrandbits(31), []

    def inputs(self, run: DriverRun, prefix: list[Call]) -> Iterator[Call]:
        """Yield the inputs of a run. The caller sends each before it asks for the next."""
        yield from itertools.takewhile(lambda call: call in run.offers, prefix)
        sent = run.inputs
        taken = Counter[object](call[0] for each in run.exchanges for call in (each.input, *each.steps))
        for call in self._chosen_inputs(run):
            before = run.candidates
            length = len(run.exchanges)
            yield call
            if self._steers:
                self._steering.note(run, before, call, is_declined=len(run.exchanges) == length)
            if len(sent) < len(run.exchanges) <= _MAX_PREFIX:
                sent.append(call)
                self._note(run, before, sent, taken)

    def _chosen_inputs(self, run: DriverRun) -> Iterator[Call]:
        steered = self._steered
        # Steering gets a smaller share with each round, because less is left to find.
        is_due = steered * (1 + self._steering.round) < sum(self._spent.values())
        if self._steers and is_due and self._steering.can_plan:
            for call in self._steering.inputs(run):
                self._steered += 1
                yield call
        if self._steered == steered or self._random.random() < _RANDOM_AFTER_PLAN:
            yield from self._random_inputs(run)

    def _random_inputs(self, run: DriverRun) -> Iterator[Call]:
        # Each style gets the same share of the inputs. Long runs come later, so that a small budget has many runs.
        style = min(_STYLES, key=lambda each: self._spent[each] + each.length // 4)
        random = self._random
        steady = _SteadyWeights(random)
        self._weights = _Weights(self._mix, random)
        idle = 0
        seen = set[Candidates]()
        # In some runs an element is left alone from some input on, as a gang that outlives the others is.
        pause = len(run.exchanges) + int(random.expovariate(0.3)) if random.random() < 0.25 else None
        for _ in range(style.length):
            idle = idle + 1 if (before := run.candidates) in seen else 0
            seen.add(before)
            if not run.offers or idle > style.patience * min(len(run.offers) + 1, 10):
                break
            paused = run.exchanges[pause].input[1:2] if pause is not None and pause < len(run.exchanges) else ()
            offers = [each for each in run.offers if not paused or each[1:2] != paused] or run.offers
            if idle > style.patience:
                recent = {each.input for each in run.exchanges[-idle:]}
                offers = [each for each in offers if each not in recent] or run.offers
            offers = self._seldom_possible(offers, before) or offers
            call = steady.choose(offers) if style.is_steady else self._choose_mixed(run, offers)
            self._spent[style] += 1
            self._chosen[self._situations.key(call, before)] += 1
            yield call

    def _seldom_possible(self, offers: list[Call], candidates: Candidates) -> list[Call]:
        """At times, return the offers whose situation is far behind the others."""
        if self._random.random() > 0.25:
            return []
        few = sum(self._spent.values()) / (8 * len(self._chosen) + 1)
        return [call for call in offers if self._chosen[self._situations.key(call, candidates)] < few]

    def _choose_mixed(self, run: DriverRun, offers: list[Call]) -> Call:
        if self._left == 0:
            self._mix = next(self._mixes)
            self._left = self._mix.inputs
        if self._left == self._mix.inputs or self._random.random() < self._mix.change:
            self._weights = _Weights(self._mix, self._random)
        self._left -= 1
        state, weights = least_state(run.candidates), self._weights
        last = run.exchanges[-1].input if run.exchanges else ()
        if self._random.random() < self._mix.burst:
            offers = [each for each in offers if each[:1] == last[:1]] or offers
        if self._random.random() < self._mix.novelty:
            tries = [self._tried[state, each] for each in offers]
            least = min(tries)
            offers = [each for each, count in zip(offers, tries, strict=True) if count == least]
        elif self._random.random() < self._mix.focus:
            offers = [each for each in offers if each[1:2] == last[1:2]] or offers
        alike = Counter(each[0] for each in offers)  # an action is not likelier for having more arguments
        (call,) = self._random.choices(offers, [weights[each] / alike[each[0]] for each in offers])
        if len(self._tried) > _MAX_FEATURES:
            self._tried.clear()
        self._tried[state, call] += 1
        return call

    def _note(self, run: DriverRun, before: Candidates, sent: list[Call], taken: Counter[object]) -> None:
        """Add the features that the latest input has reached. ``sent`` leads there, and ``taken`` counts actions."""
        states, variables, sequences, counts, actions, choices, extremes, effects = self._corpora
        names = [tuple(call[0] for call in (each.input, *each.steps)) for each in run.exchanges[-3:]]
        taken.update(names[-1])
        if not run.offers:
            return
        old, shape = (self._shape(least_state(each)) for each in (before, run.candidates))
        changed = tuple(number for number, values in enumerate(shape) if values != old[number])
        states.add(hash(shape), run.seed, sent)
        effects.add((names[-1][0], changed), run.seed, sent)
        for number in changed:
            variables.add(hash((number, shape[number])), run.seed, sent)
            extremes.add((number, shape[number][-1]), run.seed, sent)
        sequences.add(tuple(names), run.seed, sent)
        for name in dict.fromkeys(names[-1]):
            counts.add((name, taken[name]), run.seed, sent)
            actions.add(name, run.seed, sent)
        for name in dict.fromkeys(each[0] for each in run.offers):
            choices.add(name, run.seed, sent)

    def _shape_of(self, state: int) -> tuple[tuple[int, ...], ...]:
        """Return the sorted values of each variable, so that a renaming of elements is no new feature."""
        values = self._values(state)
        return tuple(tuple(sorted(values[first:last])) for first, last in self._variables)


class _SteadyWeights:
    """Similar weights for all inputs, except that some actions are rare for all or for half of their elements."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._actions: defaultdict[Hashable, tuple[float, float]] = defaultdict(self._draw_action)
        self._pairs: defaultdict[Hashable, float] = defaultdict(random.random)

    def _draw_action(self) -> tuple[float, float]:
        """Return its weight, and the share of the elements for which it is rare."""
        return self._random.choice((1, 1, 1, 1, 3, 3, 0.2)), self._random.choice((0, 0, 0, 0.5, 0.5))

    def choose(self, offers: list[Call]) -> Call:
        """Return one. An input without arguments, such as a cycle, concerns all elements and counts for several."""
        weights = []
        for call in offers:
            weight, share = self._actions[call[0]]
            if len(call) == 1:
                weights.append(weight * max(len(offers) / 3, 1))
            else:
                weights.append(weight / 30 if self._pairs[call[:2]] < share else weight)
        return self._random.choices(offers, weights)[0]


class _Weights(dict[Call, float]):
    """The weight of an input is that of its action, times those of its arguments, both alone and in this action."""

    def __init__(self, mix: Mix, random: Random) -> None:
        self._mix = mix
        self._noise: defaultdict[Hashable, float] = defaultdict(random.gauss)

    def __missing__(self, call: Call) -> float:
        elements = sum(self._noise[each] + self._noise[call[0], each] for each in call[1:])
        exponent = self._mix.action_skew * self._noise[call[:1]] + self._mix.element_skew * elements / 2
        return self.setdefault(call, math.exp(exponent))
