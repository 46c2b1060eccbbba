"""Chooses the inputs of runs.

Uniform choices stay near the initial state, because an input that fills the cluster is as likely as one that empties
it. So Hypothesis draws a `Mix`, under which some actions and elements are far likelier than others (swarm testing), and
the favourites change during a run. Many runs also resume an earlier run at a point that few runs have reached.
"""

from __future__ import annotations

import functools
import itertools
import math
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from random import Random
from typing import Final

import hypothesis
from hypothesis import strategies as st

from gangproof.api.drivers.runs import Run
from model.conform.tracking import Candidates, Tracker
from reference.external.drivers import Call

_BATCH: Final = 40
_MAX_IDLE: Final = 15
"""Only the longest runs go on after this many inputs in a row that lead to no new state."""
_MAX_PREFIX: Final = 150
_MAX_FEATURES: Final = 200_000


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
        with ThreadPoolExecutor(1) as pool:
            batch = pool.submit(_draw_mixes, random.getrandbits(32)).result()
        yield from batch


def _draw_mixes(seed: int) -> list[Mix]:
    drawn: list[Mix] = []

    @hypothesis.seed(seed)
    @hypothesis.settings(
        max_examples=_BATCH,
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
    """A way to each feature of one family."""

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


class Generator:
    """The inputs of all runs. The same seed and the same replies give the same inputs."""

    def __init__(self, tracker: Tracker, seed: int) -> None:
        self._tracker, self._random = tracker, Random(seed)
        self._mixes = _mixes(self._random)
        self._mix, self._left = next(self._mixes), 0
        self._tried: Counter[tuple[int, Call]] = Counter()
        self._chosen: Counter[object] = Counter()
        self._corpora = [_Corpus(self._random) for _ in range(6)]
        self._spent = dict.fromkeys((8, 20, 50, 150, 2000), 0)
        """The inputs by the length limit of their run."""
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

    def inputs(self, run: Run, prefix: list[Call]) -> Iterator[Call]:
        """Yield the inputs of a run. The caller sends each before it asks for the next."""
        yield from itertools.takewhile(lambda call: call in run.offers, prefix)
        sent, weights = run.inputs, _Weights(self._mix, self._random)
        taken = Counter(call[0] for each in run.exchanges for call in (each.input, *each.steps))
        # Each length gets the same share of the inputs. Long runs come later, so that a small budget has many runs.
        length = min(self._spent, key=lambda each: self._spent[each] + each)
        # In some runs an element is left alone from some input on, as a gang that outlives the others is.
        pause = len(sent) + int(self._random.expovariate(0.3)) if self._random.random() < 0.3 else None
        is_uniform = self._random.random() < 0.2  # these runs have the most interleavings
        idle, seen = 0, set[Candidates]()
        for _ in range(length):
            idle = idle + 1 if run.candidates in seen else 0
            seen.add(run.candidates)
            if not run.offers or (idle > _MAX_IDLE and length < max(self._spent)):
                break
            if self._left == 0:
                self._mix = next(self._mixes)
                self._left = self._mix.inputs
            if self._left == self._mix.inputs or self._random.random() < self._mix.change:
                weights = _Weights(self._mix, self._random)
            self._left -= 1
            self._spent[length] += 1
            paused = sent[pause][1:2] if pause is not None and pause < len(sent) else None
            offers = [each for each in run.offers if each[1:2] != paused] if paused else run.offers
            offers = offers or run.offers
            yield (call := self._random.choice(offers) if is_uniform else self._choose(run, offers, weights))
            if len(sent) < len(run.exchanges) <= _MAX_PREFIX:
                sent.append(call)
                self._note(run, sent, taken)

    def _choose(self, run: Run, offers: list[Call], weights: _Weights) -> Call:
        state = min(state for state, _ in run.candidates)
        last = run.exchanges[-1].input if run.exchanges else ()
        rarest = min((each[0] for each in offers), key=self._chosen.__getitem__)
        if self._chosen[rarest] * 4 * len(self._chosen) < self._chosen.total() and self._random.random() < 0.4:
            offers = [each for each in offers if each[0] == rarest]  # it is seldom possible, so take the chance
        elif self._random.random() < self._mix.burst:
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
        self._chosen[call[0]] += 1
        return call

    def _note(self, run: Run, sent: list[Call], taken: Counter[object]) -> None:
        states, variables, sequences, counts, actions, choices = self._corpora
        names = [tuple(call[0] for call in (each.input, *each.steps)) for each in run.exchanges[-3:]]
        taken.update(names[-1])
        if not run.offers:
            return
        shape = self._shape(min(state for state, _ in run.candidates))
        states.add(hash(shape), run.seed, sent)
        for each in enumerate(shape):
            variables.add(each, run.seed, sent)
        sequences.add(tuple(names), run.seed, sent)
        for name in dict.fromkeys(names[-1]):
            counts.add((name, taken[name]), run.seed, sent)
            actions.add(name, run.seed, sent)
        for name in dict.fromkeys(each[0] for each in run.offers):
            choices.add(name, run.seed, sent)

    def _shape_of(self, state: int) -> tuple[int, ...]:
        """Return a hash of the sorted values of each variable, so that a renaming of elements is no new feature."""
        values = self._tracker.unpacked(state)
        return tuple(hash(tuple(sorted(values[first:last]))) for first, last in self._variables)


class _Weights(dict[Call, float]):
    """The weight of an input is that of its action, times those of its arguments, both alone and in this action."""

    def __init__(self, mix: Mix, random: Random) -> None:
        self._mix = mix
        self._noise: defaultdict[Hashable, float] = defaultdict(random.gauss)

    def __missing__(self, call: Call) -> float:
        elements = sum(self._noise[each] + self._noise[call[0], each] for each in call[1:])
        exponent = self._mix.action_skew * self._noise[call[:1]] + self._mix.element_skew * elements / 2
        return self.setdefault(call, math.exp(exponent))
