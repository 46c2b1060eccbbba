"""The worst workload of a policy, and its JSON."""

from collections import Counter
from collections.abc import Iterator
from fractions import Fraction

from gangproof.output.document import Block, Headline, Hint, Table
from gangproof.output.json_views import DIAGNOSTICS, At, View
from gangproof.output.text import percent
from gangproof.placements.compare.answer.regrets import weight_text
from gangproof.placements.json import native_cluster
from gangproof.placements.real_scheduler import doubt_sentences
from gangproof.placements.wording.amounts import amount_text, resource_noun
from gangproof.placements.wording.nodes import folded_nodes, node_figure
from gangproof.placements.wording.placement import VALIDATION_KEY, caveat_list, unknown_text, validation_line
from gangproof.placements.worst_case.record import WorstCaseRecord
from gangproof.runtime.english import counted


def worst_case_document(result: WorstCaseRecord) -> Iterator[Block]:
    """Yield the losses, the gangs of each shape, and both placements."""
    placements = {result.policy: result.placement, "optimal": result.planted}
    if result.input_doubts:
        yield Headline(unknown_text(result.input_doubts).rstrip())
    yield from doubt_sentences(result.policy, result.scheduler_doubts)
    yield from _sentences(result)
    yield Table(("copies of", "gangs", "left pending"), _shape_rows(result))
    yield node_figure(result.cluster, placements)
    yield folded_nodes(placements)
    yield caveat_list(result.caveats)
    yield validation_line(result.has_unapplied_manifests)


def _sentences(result: WorstCaseRecord) -> Iterator[Block]:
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
            f"{lost} ({share}). In {counted(result.samples, 'random workload')} that fill the nodes, "
            f"it loses {mean} on average."
        )
    else:
        gangs = f"all {resource_noun(result.resource)}" if result.resource else "every gang"
        yield f"{result.policy} admits {gangs} in all workloads that were tried."
    if result.tie_seed is not None:
        yield Hint(
            f"The scheduler breaks ties between nodes at random, and this loss occurs with tie_seed={result.tie_seed}",
            command=f"to repeat it, add --option tie_seed={result.tie_seed}",
            python=f"to repeat it, pass options={{'tie_seed': {result.tie_seed}}}",
        )
    ending = " before the time limit ended it" if result.is_out_of_time else ""
    tried = counted(result.steps, "workload")
    yield f"The search tried {tried} made of copies of your jobs{ending}. A worse workload may exist."


def _shape_rows(result: WorstCaseRecord) -> list[tuple[str, int, int]]:
    """Return how many gangs of each shape there are, and how many the policy leaves out."""
    shapes = {gang.name: gang.name.partition("-")[2] for gang in result.cluster.applications}
    admitted = Counter(shapes[name] for name in result.placement.admitted)
    return [(shape, count, count - admitted[shape]) for shape, count in Counter(shapes.values()).items()]


WORST_CASE = View(
    "WorstCaseAnswer",
    """The worst workload found. Its gangs all fit, and have this weight, of which the policy leaves out loss.
    mean_loss is over samples random workloads. cluster is in the native format, so it can be an INPUT.
    Under the objective amount, all three are amounts of resource, with GPUs and CPUs in thousandths.
    If tie_seed is set, the policy needs it as an option to repeat the loss.""",
    "policy resource loss weight mean_loss samples steps is_out_of_time seed tie_seed",
    "doubts caveats warnings release",
    DIAGNOSTICS,
    VALIDATION_KEY,
    cluster=At("cluster", native_cluster),
)
