"""The views of a cluster, and of the results about it that are no placements."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING

from gangproof.inputs.built_cluster import normalised
from gangproof.output.blocks import Block, Details, Status, Table, caveats, figure, report
from gangproof.output.text import counted
from gangproof.placements import figures
from gangproof.placements.wording.cluster import cluster_tables

if TYPE_CHECKING:
    from gangproof.placements.scenario.api import ScenarioReport
    from gangproof.placements.simulate.api import Simulated
    from gangproof.review.pending.api import PendingReport
    from gangproof.review.whatif.results import WhatIf
    from reference.cluster import Cluster
    from reference.manifests import LoadResult

_MAX_OPEN_ROWS = 8


def cluster(subject: Cluster) -> Iterator[Block]:
    """Yield the nodes, limits, waiting gangs and bound pods. Long tables are folded."""
    subject = normalised(subject)
    sizes = [
        counted(len(subject.nodes), "node"),
        counted(len(subject.applications), "waiting gang"),
        counted(len(subject.running) + len(subject.foreign), "bound pod"),
    ]
    yield f"{subject.system or 'Cluster'}: {', '.join(sizes)}"
    for head, rows in cluster_tables(subject):
        yield (
            Table(head, rows)
            if len(rows) <= _MAX_OPEN_ROWS
            else Details(counted(len(rows), head[0]), [Table(head, rows)])
        )
    yield Table(("on hold", "because"), list(subject.on_hold().items()))
    yield from caveats(subject.caveats)


def loaded(result: LoadResult) -> Iterator[Block]:
    """Yield the cluster."""
    yield from cluster(result.cluster)


def pending(result: PendingReport) -> Iterator[Block]:
    """Yield the cause and outlook of each pending gang, or the report about one."""
    from gangproof.review.pending.answer import headline, pending_text

    if result.explanation or result.loops or not result.pending:
        yield report(pending_text(result))
        return
    yield headline(result)
    if len(result.pending) > _MAX_OPEN_ROWS:
        causes = Counter((each.reason.code.value, each.outlook.value) for each in result.pending)
        yield Table(("cause", "outlook", "gangs"), [(*key, count) for key, count in causes.most_common()], limit=None)
    rows = [(each.gang, each.reason, Status(each.outlook.value), each.advice) for each in result.pending]
    yield Table(("gang", "cause", "outlook", "will waiting help?"), rows)
    yield Table(("predicted to start", "but the cluster last reported"), result.last_reported)
    yield Table(("node type", "to launch"), result.to_launch)
    yield from caveats(result.caveats)
    if result.release:
        yield f"release: {result.release}"


def scenarios(result: ScenarioReport) -> Iterator[Block]:
    """Yield the outcome of the scenarios."""
    from gangproof.placements.scenario.answer import scenarios_text

    yield report(scenarios_text(result.outcomes))


def simulation(result: Simulated) -> Iterator[Block]:
    """Yield the timeline of the jobs, the utilisation, and the metrics."""
    from gangproof.placements.simulate.answer import cluster_simulation_text

    summary, _, metrics = report(cluster_simulation_text(result)).text.partition("\n\n")
    yield " ".join(summary.splitlines())
    description = "When each job waits and runs, and the allocated share of each resource"
    yield from figure(description, lambda: figures.timeline(result.run.log, result.cluster.system))
    yield report(metrics)


def what_if(result: WhatIf) -> Iterator[Block]:
    """Yield the answer as the command prints it."""
    from gangproof.review.whatif.text import what_if_text

    yield report(what_if_text(result))
