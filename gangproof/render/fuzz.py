"""The result of ``fuzz`` as text."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping

from gangproof.api.fuzz import Fuzzed
from gangproof.render.cluster import cluster_tables
from gangproof.render.placement import cut
from gangproof.render.text import counted, paragraph, percent
from reference.cluster import Cluster, Placement
from reference.cluster.features import Feature
from reference.strategies.small import DESCRIPTION
from solver_placement.fuzzing.gap import Gap


def headline(result: Fuzzed) -> str:
    """Return the outcome in a sentence."""
    clusters = counted(result.clusters, "cluster")
    seed = "" if result.exhaustive else f", seed {result.seed}"
    if result.failure:
        return f"VIOLATED after {clusters}{seed}: {result.failure.messages[0]}"
    if result.is_cut_short:
        return f"UNKNOWN: the time limit was reached after {clusters} without a violation."
    if not result.has_placed:
        return f"PASSED, but only because {result.policy} placed no pod in any of {clusters}{seed}."
    if result.exhaustive:
        return f"PASSED: {result.policy} keeps the rules in all {clusters} with {DESCRIPTION}."
    return f"PASSED: {result.policy} keeps the rules in {counted(result.clusters, 'random cluster')}{seed}."


def gap_sentence(gap: Gap) -> str:
    """Return how often and how far the policy is below the optimum."""
    if not gap.compared:
        return "No cluster was compared with the optimum."
    sample = f"the {counted(gap.compared, 'cluster')} that the solver checked"
    if not gap.suboptimal:
        return f"It admits the optimal weight in all of {sample}."
    return (
        f"It admits less weight than the optimum in {gap.suboptimal:,} of {sample}. "
        f"The mean gap is {percent(gap.mean)}, and the worst gap is {percent(gap.worst)}."
    )


def notes(result: Fuzzed) -> Iterator[str]:
    """Yield what a pass does not cover."""
    if result.declared_partial:
        clusters = counted(result.declared_partial, "cluster")
        yield f"In {clusters} the policy bound part of a gang and declared it as partial. That is not a violation."
    names = [each.name.lower() for each in result.untested if each is not Feature.FLAVORS]
    if names and not result.exhaustive:
        yield f"Not tested, because the policy does not declare these features: {', '.join(names)}."


def fuzz_text(result: Fuzzed, options: Mapping[str, object]) -> str:
    """Return the outcome, and the failing cluster or the witness of the worst gap."""
    first, *log = headline(result).splitlines()
    parts = ["\n".join([paragraph(first, indent="  "), *log])]
    if failure := result.failure:
        parts += [paragraph(f"Also: {each}", indent="  ") for each in failure.messages[1:4]]
        parts += [
            "Smallest input:" if result.is_minimal else "Input (not minimised completely):",
            _cluster(failure.cluster),
        ]
        if failure.placement:
            parts.append(_placements({"the policy": failure.placement}))
        if result.file:
            flags = [word for name, value in options.items() for word in ("--option", f"{name}={_value(value)}")]
            command = shlex.join(["gangproof", "schedule", result.file, "--policy", result.policy, *flags])
            parts.append(f"It is saved in {result.file}. To reproduce:\n  {command}")
        return "\n\n".join(parts)
    if result.gap:
        parts.append(paragraph(gap_sentence(result.gap)))
        if witness := result.gap.witness:
            parts += [paragraph(witness.sentence), _cluster(witness.cluster)]
            parts.append(_placements({"the policy": witness.placement, "the optimum": witness.solution.placement}))
            parts += [f"This cluster is saved in {result.file}."] if result.file else []
    return "\n\n".join([*parts, *map(paragraph, notes(result))])


def _value(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _cluster(cluster: Cluster) -> str:
    return "\n\n".join(cut(head, rows) for head, rows in cluster_tables(cluster))


def _placements(placements: Mapping[str, Placement]) -> str:
    def text(placement: Placement) -> str:
        pods = [
            f"{a.application}/{a.task_group} x{a.count} on {a.node}"
            for a in (*placement.assignments, *placement.partial)
        ]
        pods += [f"evicts {each.victim}" for each in placement.evictions]
        pods += [f"moves {each.pod} to {each.target}" for each in placement.moves]
        return ", ".join(pods) or "nothing"

    return cut(["placed by", "pods"], [(name, text(each)) for name, each in placements.items()])
