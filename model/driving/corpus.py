"""Remembers how earlier runs of a test got somewhere rare, so that later runs can go on from there.

Random inputs seldom get far. So, like a coverage-guided fuzzer, we note each *feature* that a run reaches, with the
inputs that led to it. A feature is anything that can be reached, such as a state, or the third ``timeout`` of a run:

    corpus.add(run, before, inputs, taken)   # after each input
    seed, inputs = corpus.rare_prefix()      # before a new run, which then begins with these inputs

There are several families of features. One with thousands of members, such as states, would crowd out one with ten, so
each family is kept apart, and gets the same share of the repeated inputs.

The corpus only chooses where runs begin. A mistake here makes a test weaker, but never wrong.
"""

import enum
import functools
import itertools
from collections import Counter
from collections.abc import Hashable, Iterator
from dataclasses import dataclass
from random import Random
from typing import Final, NamedTuple

from model.conform.tracking import Candidates, Tracker, least_state
from model.driving.protocol import Call
from model.driving.runs import DriverRun

_MAX_FEATURES: Final = 200_000
"""Bounds the memory of each family."""
_SAMPLE_SIZES: Final = (3, 12, 48)
"""A rare feature is the best of a random sample. A small sample also gives common features a chance."""
_COST_OF_A_START: Final = 10
"""Starting a run counts as this many inputs, so that the shortest prefixes do not always win."""
_SEQUENCE_LENGTH: Final = 3
"""Longer sequences of replies are nearly all different, so none would stand out as rare."""
_CACHED_STATES: Final = 20_000
"""As many states as the tracker keeps."""

type _Shape = tuple[tuple[int, ...], ...]
"""The sorted values of each variable. So a state that only renames the gangs of another is no new feature."""


class _Family(enum.Enum):
    """What a feature is. To add a family, add it here and yield its features in `Corpus._features`."""

    STATE = enum.auto()
    VARIABLE = enum.auto()
    """The values of one variable."""
    SEQUENCE = enum.auto()
    """The actions in the last few inputs and replies."""
    COUNT = enum.auto()
    """An action, with how often the run has taken it."""
    ACTION = enum.auto()
    OFFER = enum.auto()
    """An input that has become possible."""
    EXTREME = enum.auto()
    """The largest value of one variable."""
    EFFECT = enum.auto()
    """An input, with the variables that it has changed."""


class Prefix(NamedTuple):
    """How a run begins: the ``seed`` of the scheduler, and the first ``inputs``."""

    seed: int
    inputs: list[Call]


@dataclass(slots=True)
class _Route:
    """The first ``length`` of the ``inputs`` lead to a feature, which was reached ``visits`` times in all."""

    seed: int
    inputs: list[Call]
    """All routes from one run share this list, to save memory. It grows while that run goes on."""
    length: int
    visits: int = 1


class _Routes:
    """A route to each feature of one family."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._by_feature: dict[Hashable, _Route] = {}
        self._all: list[_Route] = []
        """The same routes, for sampling."""
        self.repeated_inputs = 0

    def add(self, feature: Hashable, seed: int, inputs: list[Call]) -> None:
        route = self._by_feature.get(feature)
        if route is not None:
            route.visits += 1
            # The scheduler has state that the spec lacks, so routes differ. Each gets the same chance to be kept.
            if self._random.random() * route.visits < 1:
                route.seed = seed
                route.inputs = inputs
                route.length = len(inputs)
        elif len(self._all) < _MAX_FEATURES:
            route = _Route(seed, inputs, length=len(inputs))
            self._by_feature[feature] = route
            self._all.append(route)

    def take_rare(self) -> Prefix | None:
        """Return a short route to a feature that is seldom visited, and count that as a visit."""
        if not self._all:
            return None
        sample = self._random.choices(self._all, k=self._random.choice(_SAMPLE_SIZES))
        route = min(sample, key=lambda route: route.visits * (route.length + _COST_OF_A_START))
        route.visits += 1
        self.repeated_inputs += route.length
        return Prefix(route.seed, route.inputs[: route.length])


class Corpus:
    """The features that the runs of one search have reached."""

    def __init__(self, tracker: Tracker, random: Random) -> None:
        self._tracker = tracker
        self._routes = {family: _Routes(random) for family in _Family}
        self._shape = functools.lru_cache(_CACHED_STATES)(self._shape_of)
        cell_counts = Counter(cell.variable.name for cell in tracker.semantics.cells).values()
        self._cell_ranges = list(itertools.pairwise(itertools.accumulate(cell_counts, initial=0)))
        """Where the cells of each variable begin and end in a state."""

    @property
    def repeated_inputs(self) -> int:
        """The inputs in all prefixes so far."""
        return sum(routes.repeated_inputs for routes in self._routes.values())

    def rare_prefix(self) -> Prefix | None:
        """Return the way to a rare feature, of the family that has had the fewest inputs. None if it has no feature."""
        routes = min(self._routes.values(), key=lambda routes: routes.repeated_inputs)
        return routes.take_rare()

    def add(self, run: DriverRun, before: Candidates, inputs: list[Call], taken: Counter[object]) -> None:
        """Add the features that the latest input of ``run`` has reached from the states ``before``.

        ``inputs`` are those of the run so far, and ``taken`` counts its actions.
        """
        if run.offers:  # otherwise no run could go on from here
            for family, feature in self._features(run, before, taken):
                self._routes[family].add(feature, run.seed, inputs)

    def _features(
        self, run: DriverRun, before: Candidates, taken: Counter[object]
    ) -> Iterator[tuple[_Family, Hashable]]:
        """Large features are hashed, to save memory. A collision only merges two of them."""
        old_shape = self._shape(least_state(before))
        shape = self._shape(least_state(run.candidates))
        changed = tuple(variable for variable, values in enumerate(shape) if values != old_shape[variable])
        latest = run.exchanges[-1]

        yield _Family.STATE, hash(shape)
        yield _Family.EFFECT, (latest.input[0], changed)
        for variable in changed:
            yield _Family.VARIABLE, hash((variable, shape[variable]))
            yield _Family.EXTREME, (variable, shape[variable][-1])
        yield _Family.SEQUENCE, tuple(exchange.names for exchange in run.exchanges[-_SEQUENCE_LENGTH:])
        for name in dict.fromkeys(latest.names):
            yield _Family.COUNT, (name, taken[name])
            yield _Family.ACTION, name
        for name in dict.fromkeys(offer[0] for offer in run.offers):
            yield _Family.OFFER, name

    def _shape_of(self, state: int) -> _Shape:
        values = self._tracker.unpacked(state)
        return tuple(tuple(sorted(values[start:end])) for start, end in self._cell_ranges)
