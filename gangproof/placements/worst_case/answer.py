"""The worst workload of a policy as text."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from fractions import Fraction

from gangproof.output.text import counted, paragraph, percent, table
from gangproof.placements.compare.answer.regrets import weight_text
from gangproof.placements.wording.amounts import amount_text, resource_noun
from gangproof.placements.wording.placement import caveats_text
from gangproof.placements.worst_case.api import WorstCase

SHAPE_COLUMNS = ("shape", "gangs", "left out")


def worst_case_text(result: WorstCase) -> str:
    """Return the losses, and the gangs of each shape."""
    parts = [*map(paragraph, worst_case_sentences(result)), table(SHAPE_COLUMNS, shape_rows(result))]
    return "\n\n".join(filter(None, [*parts, caveats_text(result.caveats)]))


def worst_case_sentences(result: WorstCase) -> Iterator[str]:
    """Yield the worst loss beside the mean, and what the search does not show."""
    gangs = counted(len(result.cluster.applications), "gang")
    if result.loss:
        share = percent(Fraction(result.loss, result.weight))
        lost = f"{weight_text(result.loss, result.cluster)} of {result.weight:,}"
        mean = f"{float(result.mean_loss):,.1f}"
        if resource := result.resource:
            lost = f"{amount_text(resource, result.loss)} of {amount_text(resource, result.weight)}"
            mean = amount_text(resource, round(result.mean_loss))
        yield (
            f"In the worst workload found, all {gangs} fit, but {result.policy} loses "
            f"{lost} ({share}). Its mean loss is {mean}, "
            f"over {counted(result.samples, 'random workload')} that fill the nodes."
        )
    else:
        gangs = f"all {resource_noun(result.resource)}" if result.resource else "every gang"
        yield f"{result.policy} admits {gangs} in all workloads that were tried."
    if result.tie_seed is not None:
        yield f"Ties between nodes fall at random. To repeat this loss, add --option tie_seed={result.tie_seed}."
    ending = ", when the time limit ended it" if result.is_out_of_time else ""
    tried = counted(result.steps, "workload")
    yield f"The search tried {tried} with seed {result.seed}{ending}. A worse one may exist."


def shape_rows(result: WorstCase) -> list[tuple[str, int, int]]:
    """Return how many gangs of each shape there are, and how many the policy leaves out."""
    shapes = {gang.name: gang.name.partition("-")[2] for gang in result.cluster.applications}
    admitted = Counter(shapes[name] for name in result.placement.admitted)
    return [(shape, count, count - admitted[shape]) for shape, count in Counter(shapes.values()).items()]
