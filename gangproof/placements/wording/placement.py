"""A placement as text."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from gangproof.output.text import WIDTH, counted, paragraph, table
from gangproof.placements.wording.amounts import show_resources
from gangproof.systems.releases import Release
from reference.cluster import PODS, Caveat, Cluster, Placement, RunningPod
from reference.cluster.progress import PartlyPlaced, below_minimum, partly_placed
from reference.cluster.reasons import Effect
from reference.errors import one_line, sample
from reference.validate import Violation

_NO_BREAK = "\N{NO-BREAK SPACE}"
LONG = 40
"""The maximum number of rows in a table. ``--json`` has them all."""


def placement_text(cluster: Cluster, placement: Placement) -> str:
    """Return the pods on each node, the moves and evictions, and why gangs are pending."""
    by_node: dict[str, list[str]] = {}
    for a in (*placement.assignments, *placement.partial):
        by_node.setdefault(a.node, []).append(f"{a.application}/{a.task_group}{_NO_BREAK}x{a.count}")
    rows = [(n.name, ", ".join(by_node[n.name])) for n in cluster.nodes if n.name in by_node]
    parts = (
        [cut(["node", "pods"], rows).replace(_NO_BREAK, " ")]
        if rows
        else ["No gang is placed." if placement.pending else "Nothing is waiting."]
    )
    if placement.moves:
        parts = [cut(["first move", "from", "to"], [(m.pod, m.source, m.target) for m in placement.moves]), "", *parts]
    if placement.evictions:
        parts += ["", cut(["evicted", "rule", "for"], [(e.victim, e.rule, e.preemptor) for e in placement.evictions])]
    if placement.released:
        parts += ["", paragraph(f"Workloads that lose their quota: {sample(list(placement.released), LONG)}")]
    if placement.flavors:
        flavors = dict.fromkeys((f"{f.application}/{f.pod_set}", f.flavor) for f in placement.flavors)
        parts += ["", cut(["pod set", "flavor"], list(flavors))]
    if placement.pending:
        parts += ["", cut(["pending", "because"], _pending_rows(placement.pending))]
    return "\n".join(parts)


def _pending_rows(pending: Mapping[str, str]) -> list[tuple[str, str]]:
    """Group the gangs by reason, and print a long reason once."""
    gangs: dict[str, list[str]] = {}
    for gang, reason in pending.items():
        gangs.setdefault(str(reason), []).append(gang)
    return [
        (gang, "the same reason" if number and len(reason) > WIDTH else reason)
        for reason, names in gangs.items()
        for number, gang in enumerate(names)
    ]


def snapshot_text(cluster: Cluster, placement: Placement, caveats: Sequence[Caveat]) -> str:
    """Return the incomplete gangs and the caveats, each table after an empty line."""
    parts: list[str] = []
    if partial := partly_placed(cluster):
        bound = cluster.pods_by_gang()
        rows = [
            (p.status.name, f"{p.bound}/{p.status.minimum}", _holding(p, bound[p.status.name], cluster.system))
            for p in partial
        ]
        parts.append(cut(["partly placed", "bound/min", "in the snapshot"], rows))
    if short := below_minimum(cluster, placement):
        parts.append(
            cut(
                ["left below minimum", "running/min", "evicted"],
                [(s.gang, f"{s.pods}/{s.minimum}", s.evicted) for s in short],
            )
        )
    if caveats:
        parts.append(caveats_text(caveats))
    return "".join("\n\n" + each for each in parts)


def _holding(gang: PartlyPlaced, pods: Sequence[RunningPod], system: str) -> str:
    """Describe what a gang holds and lacks, and the bound pods that the lacking ones will replace."""
    terminating = sum(pod.is_terminating for pod in pods)
    notes = [f"{counted(terminating, 'pod')} terminating"] if terminating else []
    if gang.placeholders and gang.bound + gang.lacks.amount(PODS) > gang.status.minimum:
        notes.append(counted(gang.placeholders, "placeholder"))
    held = show_resources(gang.holds, system) + (f" ({', '.join(notes)})" if notes else "")
    return f"holds {held}; lacks {lacking(gang, system)}"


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
    return f"caveat for {sample(names)}: {opening}{text}" if all(names) else f"caveat: {text}"


def caveats_text(caveats: Sequence[Caveat], limit: int | None = None) -> str:
    """Return one paragraph for each caveat. With a ``limit``, those that can change an answer come first."""
    lines = caveat_lines(doubts_first(caveats) if limit else caveats)
    left = len(lines) - (limit := limit or LONG)
    rest = [f"... and {counted(left, 'more caveat')}; --json lists all"] if left > 0 else []
    return "\n".join([*(paragraph(one_line(line), indent="  ") for line in lines[:limit]), *rest])


def unknown_text(doubts: Mapping[str, str]) -> str:
    """Return the sentences that come before the figures of a simulation in doubt, or else ""."""
    if not doubts:
        return ""
    return f"UNKNOWN: the input says too little about {sample(list(doubts), 3)}; see the caveats. As it was read: "


def doubts_first(caveats: Sequence[Caveat]) -> list[Caveat]:
    """Put last the caveats that only name a default, or that change no answer."""
    return sorted(caveats, key=lambda each: each.effects in (Effect.NONE, Effect.ASSUMES))


def cut(head: Sequence[str], rows: Sequence[Sequence[object]]) -> str:
    """Return a table of the first ``LONG`` rows, and the number of the others."""
    shown = table(head, rows[:LONG])
    left = len(rows) - LONG
    return shown if left <= 0 else f"{shown}\n... and {left:,} more; --json lists all"


def refusals_text(refusals: Sequence[Violation]) -> str:
    """Return a line for each rule that a placement breaks."""
    return "\n".join(paragraph(f"placement validation failed: {v.where}: {v.message}", indent="  ") for v in refusals)


def release_text(release: Release | None) -> str:
    """Return a last paragraph that names the running and the modelled release."""
    return "\n\n" + paragraph(f"release: {release}", indent="  ") if release else ""
