"""Says where a cluster's real scheduler may decide otherwise than our model of it.

For example, Volcano may have a plugin that we do not model. Only a run of the cluster's own scheduler is a prediction,
so any other policy has no such doubts.
"""

from collections.abc import Iterator, Mapping, Sequence

from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.analysis.start_status import doubts_of, statuses_in_run
from gangproof.placements.compare.contenders import Row
from gangproof.runtime.english import counted
from gangproof.systems.one_run import run_scheduler
from reference.errors import one_line


def scheduler_doubts(rows: Sequence[Row]) -> dict[str, str]:
    """Return each gang whose start under the cluster's own scheduler is unknown, with the reason."""
    for row in rows:
        if row.cluster.system and row.policy == default_policy(row.cluster):
            run = run_scheduler(row.cluster, row.policy, row.options)
            return doubts_of(statuses_in_run(row.cluster, run, scheduler_of(row.policy, row.options)))
    return {}


def doubt_sentences(policy: str, doubts: Mapping[str, str]) -> Iterator[str]:
    """Yield the sentences that come before figures which are in doubt."""
    causes = list(dict.fromkeys(cause.removesuffix(".") for cause in doubts.values()))
    if causes:
        more = f" (and {counted(len(causes) - 1, 'more reason')})" if len(causes) > 1 else ""
        yield one_line(f"What {policy} really does is unknown: {causes[0]}{more}.")
        yield "The figures and the advice below come from gangproof's model, and may not apply to your cluster."
