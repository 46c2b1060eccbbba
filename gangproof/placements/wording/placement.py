"""The blocks that the answers about a placement share."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from gangproof.analysis.profiles.releases import Release
from gangproof.output.document import Block, Hint, Labelled, Lines, Table
from gangproof.output.json_views import Key
from gangproof.output.text import MAX_ROWS, NO_BREAK, WIDTH
from gangproof.placements.wording.amounts import show_resources
from gangproof.placements.wording.reasons import in_cell
from gangproof.runtime.english import counted
from reference.cluster import PODS, Caveat, Cluster, Eviction, EvictionRule, Placement, RunningPod
from reference.cluster.progress import PartlyPlaced, below_minimum, partly_placed
from reference.cluster.reasons import CaveatCode, Effect
from reference.errors import one_line, sample


def placement_tables(cluster: Cluster, placement: Placement) -> Iterator[Block]:
    """Yield the pods on each node, the moves and evictions, and why gangs are pending."""
    by_node: dict[str, list[str]] = {}
    for a in (*placement.assignments, *placement.partial):
        by_node.setdefault(a.node, []).append(f"{a.application}/{a.task_group}{NO_BREAK}x{a.count}")
    moves = [(move.pod, move.source, move.target) for move in placement.moves]
    yield Table(("pod to move first", "from", "to"), moves, may_be_cut=True)
    if rows := [(node.name, ", ".join(by_node[node.name])) for node in cluster.nodes if node.name in by_node]:
        yield Table(("node", "new pods"), rows, may_be_cut=True)

    evictions = [(eviction.victim, _why_evicted(eviction)) for eviction in placement.evictions]
    yield Table(("pod that will be evicted", "why"), evictions, may_be_cut=True)
    if placement.released:
        yield f"Workloads that lose their quota: {sample(list(placement.released), MAX_ROWS)}"
    flavors = dict.fromkeys((f"{f.application}/{f.pod_set}", f.flavor) for f in placement.flavors)
    yield Table(("pod set", "flavor"), list(flavors), may_be_cut=True)
    yield Table(("pending gang", "why"), _pending_rows(placement.pending), may_be_cut=True)


def _why_evicted(eviction: Eviction) -> str:
    if eviction.rule is EvictionRule.PLACEHOLDER_TIMEOUT:
        return "its gang reaches the placeholder timeout"
    if eviction.rule is EvictionRule.DRAIN:
        return "its workload is stopped, or its queue is drained"
    gang = eviction.preemptor or "another gang"
    return f"{gang} reclaims its resources" if eviction.rule is EvictionRule.RECLAIM else f"{gang} preempts it"


def started_text(placement: Placement) -> str:
    """Return what follows "starts", such as ``1 of 2 waiting gangs, on 3 nodes``."""
    gangs = counted(len(placement.admitted) + len(placement.pending), "waiting gang")
    nodes = f", on {counted(placement.nodes_used(), 'node')}" if placement.nodes_used() else ""
    return f"{len(placement.admitted):,} of {gangs}{nodes}"


def _pending_rows(pending: Mapping[str, str]) -> list[tuple[str, str]]:
    """Group the gangs by reason, and print a long reason once."""
    gangs: dict[str, list[str]] = {}
    for gang, reason in pending.items():
        gangs.setdefault(in_cell(reason), []).append(gang)
    return [
        (gang, "the same reason" if number and len(reason) > WIDTH else reason)
        for reason, names in gangs.items()
        for number, gang in enumerate(names)
    ]


def incomplete_gangs(cluster: Cluster, placement: Placement) -> Iterator[Block]:
    """Yield the gangs that are partly placed in the snapshot, and those that evictions leave below their minimum."""
    if partial := partly_placed(cluster):
        bound = cluster.pods_by_gang()
        rows = [
            (p.status.name, f"{p.bound} of {p.status.minimum}", _holding(p, bound[p.status.name], cluster.system))
            for p in partial
        ]
        yield Table(("partly placed gang", "pods bound now", "state now"), rows, may_be_cut=True)
    short = [(gang.gang, f"{gang.pods} of {gang.minimum}", gang.evicted) for gang in below_minimum(cluster, placement)]
    yield Table(("gang left below its minimum", "pods running", "pods evicted"), short, may_be_cut=True)


def _holding(gang: PartlyPlaced, pods: Sequence[RunningPod], system: str) -> str:
    """Describe what a gang holds and lacks, and the bound pods that the lacking ones will replace."""
    terminating = sum(pod.is_terminating for pod in pods)
    notes = [f"{counted(terminating, 'pod')} terminating"] if terminating else []
    if gang.placeholders and gang.bound + gang.lacks.amount(PODS) > gang.status.minimum:
        notes.append(counted(gang.placeholders, "placeholder"))
    held = show_resources(gang.holds, system) + (f" ({', '.join(notes)})" if notes else "")
    return f"holds {held}, and lacks {lacking(gang, system)}"


def lacking(gang: PartlyPlaced, system: str = "") -> str:
    """Describe the pods that a partly placed gang lacks."""
    waiting = gang.lacks.amount(PODS)
    absent = gang.status.minimum - gang.bound - gang.status.succeeded - waiting
    parts = [f"{counted(waiting, 'pod')} ({show_resources(gang.lacks, system)})"] if waiting else []
    if absent > 0:
        parts.append(f"{absent} not created")
    text = ", ".join(parts) or "pods of one role"
    return f"{text}; {counted(gang.status.succeeded, 'pod')} already succeeded" if gang.status.succeeded else text


def caveat_lines(caveats: Sequence[Caveat]) -> list[str]:
    """Return each caveat once, with the gangs that it concerns."""
    by_text: dict[str, list[Caveat]] = {}
    for each in caveats:
        by_text.setdefault(each.text, []).append(each)
    groups: dict[tuple[str | None, ...], list[Caveat]] = {}
    for text, own in by_text.items():
        without_name = tuple(None if word == own[0].gang else word for word in text.split())
        groups.setdefault((text,) if own[1:] else without_name, []).extend(own)
    return [_caveat_line(own) for own in groups.values()]


def _caveat_line(alike: Sequence[Caveat]) -> str:
    """The texts differ at most in the name of their gang."""
    names, text = [each.gang for each in alike], alike[0].text
    opening = "for example, " if text != alike[-1].text else ""
    return f"note on {sample(names)}: {opening}{text}" if all(names) else f"note: {text}"


def caveat_list(caveats: Sequence[Caveat], limit: int | None = None) -> Lines:
    """Return one paragraph for each caveat. With a ``limit``, those that can change an answer come first."""
    lines = caveat_lines(doubts_first(caveats) if limit else caveats)
    left = len(lines) - (limit := limit or MAX_ROWS)
    rest = [Hint(f"... and {counted(left, 'more note')}", command="--json lists them all")] if left > 0 else []
    return Lines([*map(one_line, lines[:limit]), *rest])


UNKNOWN_OPENING: Final = "UNKNOWN: the real scheduler may decide differently. In gangproof's model, "
"""What comes before the headline of a scheduler's decision that is in doubt."""


def unknown_text(doubts: Mapping[str, str]) -> str:
    """Return the sentences that come before the figures of a simulation in doubt, or else ""."""
    if not doubts:
        return ""
    return (
        "UNKNOWN: the figures below may be wrong, because gangproof could not use all of the input "
        f"({sample(list(doubts), 3)}). The notes at the end say why. "
    )


def doubts_first(caveats: Sequence[Caveat]) -> list[Caveat]:
    """Put last the caveats that only name a default, or that change no answer and remove no doubt."""

    def is_minor(caveat: Caveat) -> bool:
        return caveat.effects in (Effect.NONE, Effect.ASSUMES) and caveat.code is not CaveatCode.RELEASE_UNNAMED

    return sorted(caveats, key=is_minor)


VALIDATION_KEY: Final = Key(
    "has_unapplied_manifests",
    "True if some manifest was never applied. Only its schema and the common refusals are checked.",
)
"""What ``validation_line`` says, in JSON."""


def validation_line(has_unapplied_manifests: bool) -> Block:
    """Return a paragraph that says that an API server may refuse manifests for reasons that we do not know."""
    text = "whether the API server accepts these manifests (try a dry run)"
    return Labelled("not checked", text) if has_unapplied_manifests else ""


def release_line(release: Release | None) -> Block:
    """Return a last paragraph that names the running and the modelled release."""
    return release.sentence() if release else ""
