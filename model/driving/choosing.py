"""Two ways to choose the next input of a test at random, among the *offers*: the inputs that are possible now.

An input is a tuple of an action and its arguments, such as ``("submit", "app1")``. Uniform choices stay near the
initial state, because an input that fills the cluster is as likely as one that empties it. So both ways are biased,
and the bias changes from run to run (swarm testing):

    SteadyChooser   submit(a) submit(c) finish(a) submit(b) finish(b) ...   nearly uniform, but finish(c) is rare
    MixedChooser    submit(a) submit(b) submit(c) finish(c) submit(c) ...   bursts and strong favourites

The numbers here were chosen by trial, and ``bench/drivers.py`` measures how often they reach deep situations. Other
numbers give other runs for the same seed. They can make a test weaker, but never wrong.
"""

import functools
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

from model.conform.tracking import least_state
from model.driving.protocol import Call
from model.driving.runs import DriverRun
from model.explore.hypothesis_home import hypothesis_in_cache

_STEADY_WEIGHTS: Final = (1, 1, 1, 1, 3, 3, 0.2)
"""Each action gets one of these for a run: most are ordinary, some are favoured, and a few are neglected."""
_RARE_SHARES: Final = (0, 0, 0, 0.5, 0.5)
"""Each action gets one of these too. It is the share of the gangs or nodes for which the action is rare."""
_RARITY: Final = 30
"""A rare input is this many times less likely. So it still comes in a long run."""
_OFFERS_PER_GENERAL_INPUT: Final = 3
"""An input without arguments, such as a cycle, concerns all gangs. So it weighs as much as a third of the offers."""
_MIXES_PER_BATCH: Final = 40
"""How many mixes Hypothesis draws at a time. Starting it costs more than drawing."""
_MAX_TRIED: Final = 200_000
"""Bounds the memory of what was tried in which state."""


class _Bias(NamedTuple):
    weight: float
    rare_share: float


class SteadyChooser:
    """Chooses the inputs of one run with similar weights, except that a few inputs are rare."""

    def __init__(self, random: Random) -> None:
        self._random = random
        # Both are drawn at their first use, and then stay.
        self._bias_of_action: defaultdict[Hashable, _Bias] = defaultdict(self._draw_bias)
        self._lots: defaultdict[Hashable, float] = defaultdict(random.random)
        """For an action with its first argument. The pair is rare if this is below the action's ``rare_share``."""

    def choose(self, offers: list[Call]) -> Call:
        """Return one of ``offers``."""
        weights = [self._weight(call, len(offers)) for call in offers]
        return self._random.choices(offers, weights)[0]

    def _weight(self, call: Call, offer_count: int) -> float:
        bias = self._bias_of_action[call[0]]
        if len(call) == 1:
            return bias.weight * max(offer_count / _OFFERS_PER_GENERAL_INPUT, 1)
        is_rare = self._lots[call[:2]] < bias.rare_share
        return bias.weight / _RARITY if is_rare else bias.weight

    def _draw_bias(self) -> _Bias:
        return _Bias(weight=self._random.choice(_STEADY_WEIGHTS), rare_share=self._random.choice(_RARE_SHARES))


@dataclass(frozen=True, slots=True)
class Mix:
    """How a `MixedChooser` chooses the next inputs."""

    inputs: int
    """How long it lasts."""
    action_skew: float
    """The standard deviation of the logarithm of an action's weight. A large one gives strict priorities."""
    element_skew: float
    """The same for the weight of an argument, such as a gang."""
    change: float
    """The probability of new weights before an input."""
    burst: float
    """The probability of repeating the previous action, which fills or drains something to its limit."""
    focus: float
    """The probability of staying with the first argument of the previous input."""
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
"""Each field ranges from no effect to an extreme one. Hypothesis favours the first value, so that is a mild one."""


class MixedChooser:
    """Chooses inputs by one `Mix` after another. A mix may last from one run into the next."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._mixes = _endless_mixes(random)
        self._mix = next(self._mixes)
        self._inputs_left = 0
        self._weights = _Weights(self._mix, random)
        self._tried: Counter[tuple[int, Call]] = Counter()
        """How often each input was chosen in each state."""

    def draw_new_weights(self) -> None:
        """Forget the favourites."""
        self._weights = _Weights(self._mix, self._random)

    def choose(self, run: DriverRun, offers: list[Call]) -> Call:
        """Return one of ``offers`` as the next input of ``run``."""
        self._advance_mix()
        state = least_state(run.candidates)
        previous = run.exchanges[-1].input if run.exchanges else ()
        offers = self._narrowed(offers, state, previous)
        offers_of_action = Counter(call[0] for call in offers)  # an action is not likelier for having more arguments
        weights = [self._weights.of(call) / offers_of_action[call[0]] for call in offers]
        (chosen,) = self._random.choices(offers, weights)
        if len(self._tried) > _MAX_TRIED:
            self._tried.clear()
        self._tried[state, chosen] += 1
        return chosen

    def _advance_mix(self) -> None:
        if self._inputs_left == 0:
            self._mix = next(self._mixes)
            self._inputs_left = self._mix.inputs
            self.draw_new_weights()
        elif self._random.random() < self._mix.change:
            self.draw_new_weights()
        self._inputs_left -= 1

    def _narrowed(self, offers: list[Call], state: int, previous: Call) -> list[Call]:
        """Apply the mix's burst, and its novelty or focus. A filter that would leave no offer is skipped."""
        if self._random.random() < self._mix.burst:
            offers = [call for call in offers if call[:1] == previous[:1]] or offers
        if self._random.random() < self._mix.novelty:
            fewest = min(self._tried[state, call] for call in offers)
            offers = [call for call in offers if self._tried[state, call] == fewest]
        elif self._random.random() < self._mix.focus:
            offers = [call for call in offers if call[1:2] == previous[1:2]] or offers
        return offers


class _Weights:
    """The weight of an input is that of its action, times those of its arguments, both alone and in this action."""

    def __init__(self, mix: Mix, random: Random) -> None:
        self._mix = mix
        self._noise: defaultdict[Hashable, float] = defaultdict(random.gauss)
        """The logarithm of each factor. It is drawn at its first use, and then stays."""
        self._known: dict[Call, float] = {}

    def of(self, call: Call) -> float:
        if call not in self._known:
            of_arguments = sum(self._noise[argument] + self._noise[call[0], argument] for argument in call[1:])
            of_action = self._noise[call[:1]]
            # Each argument has two factors, so their sum is halved.
            exponent = self._mix.action_skew * of_action + self._mix.element_skew * of_arguments / 2
            self._known[call] = math.exp(exponent)
        return self._known[call]


def _endless_mixes(random: Random) -> Iterator[Mix]:
    while True:
        # Hypothesis refuses to run inside a test of its own, which may be drawing the spec's parameters.
        batch = _drawing_thread(os.getpid()).submit(_draw_mixes, random.getrandbits(32))
        yield from batch.result()


@functools.cache
def _drawing_thread(_process: int) -> ThreadPoolExecutor:
    """Hypothesis collects all garbage whenever it meets a new thread, so each process keeps one."""
    return ThreadPoolExecutor(1)


@functools.lru_cache(8)  # each set of sizes begins with the same seed, and needs only the first few batches
def _draw_mixes(seed: int) -> list[Mix]:
    drawn: list[Mix] = []

    # Every setting is stated, so that the user's profile of Hypothesis changes nothing.
    @hypothesis.seed(seed)
    @hypothesis.settings(
        max_examples=_MIXES_PER_BATCH,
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
