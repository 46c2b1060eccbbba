"""Chooses the inputs with which a test drives a scheduler's code, such as ``submit(app1)``.

No one method finds every bug, so a run has up to three parts:

    a prefix of an earlier run   to get back to something that few runs have reached (`corpus`)
    steered inputs               along a path in the spec to something untested (`steering`)
    random inputs                in one of several styles, short or long (`choosing`)

This module shares the inputs out among those methods. The prefixes get at most a third of all inputs, and so does
steering. Each input is one of the run's *offers*: those that the spec enables now, and the driver's own events.

The same seed and the same replies give the same inputs. The numbers here were chosen by trial, and
``bench/drivers.py`` measures how often they reach deep situations. Other numbers give other runs for the same seed.
They can make a test weaker, but never wrong.
"""

import itertools
from collections import Counter
from collections.abc import Iterator
from random import Random
from typing import Final, NamedTuple

from model.conform.tracking import Candidates
from model.driving.choosing import MixedChooser, SteadyChooser
from model.driving.corpus import Corpus, Prefix
from model.driving.counts import RunTotals
from model.driving.protocol import Call
from model.driving.runs import DriverRun
from model.driving.situations import Situations
from model.driving.steering import Steering
from model.driving.vocabulary import Vocabulary

_MAX_PREFIX: Final = 150
"""A later point of a run is not remembered, because resuming there would repeat too many inputs."""
_RESUME_CHANCE: Final = 0.7
"""While prefixes are within their share, most runs get one. The others still try new beginnings and seeds."""
_RANDOM_AFTER_PLAN: Final = 0.25
"""The share of the steered runs that go on at random, from a state that random runs seldom reach."""
_NEGLECT_CHANCE: Final = 0.25
"""The share of the runs in which one element is left alone from some input on, as a gang that outlives the others."""
_NEGLECT_RATE: Final = 0.3
"""That element is the first argument of an early input: about the third, on average."""
_CATCH_UP_CHANCE: Final = 0.25
"""How often an input must be one that is seldom possible, if such a one is on offer."""
_FAR_BEHIND: Final = 8
"""An input counts as seldom possible if it was chosen this many times less often than the average one."""
_MAX_WAYS_OUT: Final = 10
"""A run in a loop gets some patience for each offer, since any may be the way out. This bounds the wasted inputs."""


class _Style(NamedTuple):
    """How the random inputs of one run are chosen."""

    is_steady: bool
    """Whether by a `SteadyChooser`, or else by the `MixedChooser`."""
    length: int
    patience: int
    """A run leaves a loop after this many inputs that lead to no new state, and ends if it cannot."""


_STYLES: Final = (
    _Style(is_steady=True, length=15, patience=2),
    _Style(is_steady=True, length=60, patience=2),
    _Style(is_steady=True, length=200, patience=2),
    _Style(is_steady=True, length=1500, patience=2),
    _Style(is_steady=True, length=2000, patience=30),
    _Style(is_steady=False, length=12, patience=2),
    _Style(is_steady=False, length=50, patience=2),
    _Style(is_steady=False, length=100, patience=15),
    _Style(is_steady=False, length=1000, patience=100),
)
"""Short runs try many beginnings. Long and patient ones reach flaws that build up, such as a leak in each loop."""


class InputGenerator:
    """The inputs of all runs of one search. Call `beginning` before each run, and then `inputs`."""

    def __init__(self, vocabulary: Vocabulary, counts: RunTotals, seed: int, *, steers: bool) -> None:
        self._random = Random(seed)
        self._situations = Situations(vocabulary.tracker)
        self._corpus = Corpus(vocabulary.tracker, self._random)
        self._steers = steers
        self._steering = Steering(vocabulary, self._situations, counts, Random(seed))
        self._mixed = MixedChooser(self._random)

        self._steered_inputs = 0
        self._inputs_by_style = dict.fromkeys(_STYLES, 0)
        self._times_chosen: Counter[int] = Counter()
        """For each action in each situation, such as "timeout of a gang that holds some slots". See `situations`."""

    @property
    def _random_input_count(self) -> int:
        return sum(self._inputs_by_style.values())

    def beginning(self) -> Prefix:
        """Return the seed and the first inputs of the next run."""
        is_within_share = 2 * self._corpus.repeated_inputs < self._random_input_count
        if is_within_share and self._random.random() < _RESUME_CHANCE:
            prefix = self._corpus.rare_prefix()
            if prefix is not None:
                return prefix
        return Prefix(seed=self._random.getrandbits(31), inputs=[])  # fits a signed 32-bit integer in any language

    def inputs(self, run: DriverRun, prefix: list[Call]) -> Iterator[Call]:
        """Yield the inputs of a run. The caller sends each before it asks for the next, so ``run`` grows meanwhile."""
        # A scheduler that depends on chance may not repeat the earlier run.
        yield from itertools.takewhile(lambda call: call in run.offers, prefix)
        applied = run.inputs
        taken = Counter[object](name for exchange in run.exchanges for name in exchange.names)
        for call in self._new_inputs(run):
            before = run.candidates
            length_before = len(run.exchanges)
            yield call
            if self._steers:
                self._steering.learn_from(run, before, call, is_declined=len(run.exchanges) == length_before)
            if len(applied) < len(run.exchanges) <= _MAX_PREFIX:
                applied.append(call)
                taken.update(run.exchanges[-1].names)
                self._corpus.add(run, before, applied, taken)

    def _new_inputs(self, run: DriverRun) -> Iterator[Call]:
        """Yield steered inputs, random ones, or first the former and then the latter."""
        # Steering gets a smaller share with each round, because less is left to find.
        is_within_share = self._steered_inputs * (1 + self._steering.round) < self._random_input_count
        has_steered = False
        if self._steers and is_within_share and self._steering.can_plan:
            for call in self._steering.inputs(run):
                has_steered = True
                self._steered_inputs += 1
                yield call
        if not has_steered or self._random.random() < _RANDOM_AFTER_PLAN:
            yield from self._random_inputs(run)

    def _random_inputs(self, run: DriverRun) -> Iterator[Call]:
        style = self._next_style()
        steady = SteadyChooser(self._random)
        self._mixed.draw_new_weights()
        neglect_from = None
        if self._random.random() < _NEGLECT_CHANCE:
            neglect_from = len(run.exchanges) + int(self._random.expovariate(_NEGLECT_RATE))

        seen = set[Candidates]()
        idle = 0  # the inputs since the run has last reached a state that was new to it
        for _ in range(style.length):
            here = run.candidates
            idle = idle + 1 if here in seen else 0
            seen.add(here)
            if not run.offers or idle > style.patience * min(len(run.offers) + 1, _MAX_WAYS_OUT):
                return

            # Each filter is skipped if it would leave no offer.
            offers = _without_neglected(run, neglect_from) or run.offers
            if idle > style.patience:
                in_loop = {exchange.input for exchange in run.exchanges[-idle:]}
                offers = [call for call in offers if call not in in_loop] or run.offers
            if self._random.random() <= _CATCH_UP_CHANCE:
                offers = self._seldom_possible(offers, here) or offers

            chosen = steady.choose(offers) if style.is_steady else self._mixed.choose(run, offers)
            self._inputs_by_style[style] += 1
            self._times_chosen[self._situations.key(chosen, here)] += 1
            yield chosen

    def _next_style(self) -> _Style:
        """Each style gets the same share of the inputs.

        A style begins with a quarter of its length as a handicap. So long runs come later, and a short test has many.
        """
        return min(_STYLES, key=lambda style: self._inputs_by_style[style] + style.length // 4)

    def _seldom_possible(self, offers: list[Call], candidates: Candidates) -> list[Call]:
        """Return the offers that, in their present situation, were chosen far less often than others."""
        few = self._random_input_count / (_FAR_BEHIND * len(self._times_chosen) + 1)
        return [call for call in offers if self._times_chosen[self._situations.key(call, candidates)] < few]


def _without_neglected(run: DriverRun, position: int | None) -> list[Call]:
    """Return the offers whose first argument is not that of the input at ``position``, once the run has got there."""
    if position is None or position >= len(run.exchanges):
        return run.offers
    neglected = run.exchanges[position].input[1:2]  # empty for an input without arguments
    if not neglected:
        return run.offers
    return [call for call in run.offers if call[1:2] != neglected]
