"""A scheduler's placement as text."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from gangproof.output.owners import showing_owners
from gangproof.output.text import counted, paragraph
from gangproof.placements.schedule.api import Scheduled
from gangproof.placements.schedule.usage import usage_text
from gangproof.placements.wording.placement import cut, placement_text, release_text, snapshot_text
from reference.cluster.reasons import CaveatCode
from reference.dynamics.model import DEADLINE
from reference.errors import sample


def schedule_text(result: Scheduled, edition: object = None) -> str:
    """Return the placement, Volcano's shares of namespaces, the incomplete gangs and the caveats."""
    with showing_owners(result.display_names):
        return _text(result, edition) + release_text(result.release)


def headline(result: Scheduled, edition: object = None) -> Iterator[str]:
    """Yield how many gangs are admitted, and which of them may not start now."""
    cluster, placement = result.snapshot, result.placement
    policy = result.policy if edition is None else f"{result.policy}, edition {edition}"
    admitted = f"{len(placement.admitted)} of {len(placement.admitted) + len(placement.pending)} gangs admitted"
    if placement.nodes_used():
        summary = f"{admitted} on {counted(placement.nodes_used(), 'node')}"
    else:
        summary = f"{admitted}; the cluster has {counted(len(cluster.nodes), 'node')}"
    yield (f"{policy}: {summary} ({result.seconds:.2f} s)")
    if result.doubts:
        gangs = list(result.doubts)
        cause = result.doubts[gangs[0]]
        ending = "; see the caveats" if any(caveat.text == cause for caveat in result.caveats) else f": {cause}"
        yield (f"It is unknown whether {sample(gangs, 3)} can start now{ending}.")
    failing = {each.gang for each in result.caveats if each.code is CaveatCode.DEADLINE}
    for gang, earlier in result.after_timeouts.items():
        kinds = " or ".join(sorted({DEADLINE if each in failing else "placeholder timeout" for each in earlier}))
        yield (f"{gang} starts only after the {kinds} of {sample(list(earlier))}.")


def _text(result: Scheduled, edition: object) -> str:
    cluster = result.snapshot
    placement = result.placement
    text = "\n".join(map(paragraph, headline(result, edition)))
    text += "\n\n" + placement_text(cluster, placement)
    if not result.refusals and (rows := list(_left_over(result))):
        text += "\n\n" + cut(["left pending", "because"], rows)
    if result.policy == "volcano":
        shares = result.usage
        if len({row.queue for row in shares}) < len(shares) or cluster.namespace_weights:
            text += "\n\n" + usage_text(shares, cluster.system)
    return text + snapshot_text(cluster, placement, result.caveats)


def _left_over(result: Scheduled) -> Iterator[tuple[str, str]]:
    """Yield the task groups of admitted gangs that do not get all their pods."""
    placed, admitted = Counter[tuple[str, str]](), set(result.placement.admitted)
    for each in result.placement.assignments:
        placed[each.application, each.task_group] += each.count
    for app in (each for each in result.cluster.applications if each.name in admitted):
        for group in app.task_groups:
            if (left := group.max_pods - placed[app.name, group.name]) > 0:
                why = f"{left} of {counted(group.max_pods, 'pod')} not placed; the scheduler's minimum is met"
                yield f"{app.name}/{group.name}", why
