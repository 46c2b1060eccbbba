"""The result of a ranking, and how losses become ranks."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from gangproof.output.answer import Json
from gangproof.placements.rankings.answer import RANKING, ranking_document
from gangproof.placements.rankings.record import RankedPolicy, RankingRecord


def with_ranks(policies: Iterable[RankedPolicy]) -> Iterator[RankedPolicy]:
    """Yield the best first. A policy shares the rank above it, unless it is worse than one that has that rank."""
    ordered = sorted(policies, key=lambda policy: (not policy.samples, sum(sample.loss for sample in policy.samples)))
    first_of_rank = 0
    for position, policy in enumerate(ordered):
        if policy.samples and any(map(policy.is_worse_than, ordered[first_of_rank:position])):
            first_of_rank = position
        yield replace(policy, rank=first_of_rank + 1 if policy.samples else None)


@dataclass(frozen=True, slots=True)
class Ranking(RankingRecord):
    """``policies`` has the best first. Each got the same ``samples`` workloads, of which every gang fits."""

    document = ranking_document
    json_format = Json("compare_samples", RANKING)
