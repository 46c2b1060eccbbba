"""Gives one random workload after another to all policies. Workers draw the next ones, and run our own policies."""

import contextlib
import random
from collections.abc import Generator, Mapping

from gangproof.placements.rankings.record import SampleLoss
from gangproof.placements.rankings.sampling import DrawnInput, Sampler
from gangproof.placements.rankings.scoring import Disqualified, Scorer, ValidRun
from gangproof.runtime.parallel import ParallelMap

type _Round = tuple[DrawnInput, Mapping[str, ValidRun | None]]
"""A workload, with the runs that a worker has made on it."""


def played_rounds(
    sampler: Sampler, scorers: Mapping[str, Scorer], samples: int, seed: int
) -> Generator[dict[str, SampleLoss]]:
    """Yield the losses on each workload, by policy, until all policies are disqualified. Raises Stopped."""

    def tie_seed(number: int) -> str:
        return f"{seed}/{number}/ties"

    def drawn(number: int) -> _Round:
        return sampler.draw(random.Random(f"{seed}/{number}")), {}

    def with_runs(number: int) -> _Round:
        sample, _ = drawn(number)
        return sample, {label: scorer.in_advance(sample, tie_seed(number)) for label, scorer in scorers.items()}

    with ParallelMap(drawn, range(samples), in_worker=with_runs, check=sampler.check_time) as rounds:
        for number, (sample, runs) in rounds:
            losses = {}
            for label, scorer in scorers.items():
                if not scorer.failure:
                    with contextlib.suppress(Disqualified):
                        known = runs.get(label)
                        losses[label] = scorer.score(sample, tie_seed=tie_seed(number), is_random=True, known=known)
            if not losses:
                return
            yield losses
