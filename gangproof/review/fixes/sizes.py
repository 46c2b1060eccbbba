"""How large a change is: the sizes to try first, and the smallest one that is enough."""

import bisect
import itertools
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from gangproof.review.fixes.candidates import Values, changes_of
from gangproof.review.fixes.trial import Trial
from gangproof.review.fixes.trials import Trials
from gangproof.runtime.deadline import OutOfTime
from gangproof.systems.remedies.setting import Remedy, Risk

_FEW_STEPS: Final = 3
_NODE_FRACTIONS: Final = (8, 4, 2)
"""New nodes are first tried in an eighth, a quarter and a half of what all gangs need at once."""
_PROBES_IF_LARGE: Final = 2
"""In a large cluster, how many smaller variants of a fix are tried."""


def first_sizes(remedy: Remedy, *, is_small: bool) -> list[tuple[int, ...]]:
    """Return the step of each setting for each attempt: the size that the cause suggests, and then the extreme."""
    guess = tuple(each.guess for each in remedy)
    sizes = [guess, tuple(each.steps for each in remedy)]
    if not is_small:  # one trial, at a size that is reasonable even if it is not taken back
        sizes = [tuple(each.guess if each.guess and each.steps > _FEW_STEPS else each.steps for each in remedy)]
    elif remedy[0].at(1).risk is Risk.NODES:  # each node multiplies the states to verify, so begin with few
        for divisor in _NODE_FRACTIONS:
            less = tuple(-(-each // divisor) for each in guess)
            nodes = (less[i] if each.at(1).risk is Risk.NODES else guess[i] for i, each in enumerate(remedy))
            sizes[-2:-2] = less, tuple(nodes)
    return list(dict.fromkeys(each for each in sizes if any(each)))


def smallest(trials: Trials, values: Values, is_enough: Callable[[Trial], bool]) -> tuple[Values, Trial]:
    """Drop the settings that are not needed, riskiest first, and take the others back as far as possible."""
    best = trials.run(changes_of(values))
    assert isinstance(best, Trial)
    probes = itertools.count() if trials.is_small else iter(range(_PROBES_IF_LARGE))
    splittable = len(values) if trials.is_small else 2 * _PROBES_IF_LARGE

    def accepts(steps: dict[int, int]) -> bool:
        nonlocal best, values
        smaller = tuple((each, steps.get(i, step)) for i, (each, step) in enumerate(values))
        if not (changes := changes_of(smaller)) or next(probes, None) is None:
            return False
        trial = trials.run(changes)
        if is_accepted := isinstance(trial, Trial) and is_enough(trial):
            best, values = trial, smaller
        return is_accepted

    def accepts_step(position: int, step: int) -> bool:
        return accepts({position: step})

    def drop(positions: Sequence[int]) -> None:
        if not accepts(dict.fromkeys(positions, 0)) and 1 < len(positions) <= splittable:
            drop(positions[: len(positions) // 2])
            drop(positions[len(positions) // 2 :])

    def used() -> list[int]:
        return [i for i, (_, step) in enumerate(values) if step]

    try:
        levels = {i: values[i][0].at(values[i][1]).risk.level for i in used()}
        for level in sorted(set(levels.values()), reverse=True):
            drop([i for i in levels if levels[i] == level])
        if len(used()) <= splittable:
            for i in used():
                if values[i][1] <= _FEW_STEPS:  # alternatives, of which a later one need not include the earlier
                    any(accepts({i: step}) for step in range(values[i][1]))
                elif not accepts({i: 0}):
                    # From below: a step that is too small is refuted by one cycle, and a large one is slow to verify.
                    step = 1
                    while trials.is_small and step < values[i][1] and not accepts({i: step}):
                        step *= 2
                    bisect.bisect_left(range(values[i][1]), True, lo=step // 2 + 1, key=partial(accepts_step, i))
    except OutOfTime:
        pass  # what was accepted so far is verified, and the next trial ends the search
    return values, best
