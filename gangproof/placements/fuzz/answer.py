"""The answer of ``fuzz``."""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from gangproof.output.document import Block, Bullets, Code, Details, Headline, Hint, Labelled, Lines, Section, Table
from gangproof.output.text import percent
from gangproof.placements.fuzz.record import FuzzRecord
from gangproof.placements.wording.amounts import amount_text
from gangproof.placements.wording.cluster import cluster_tables, node_text
from gangproof.placements.wording.nodes import folded_nodes, node_figure
from gangproof.runtime.english import counted
from reference.cluster import Placement
from reference.cluster.features import Feature
from reference.errors import series
from reference.framework.findings import Check
from reference.framework.registry import is_external
from reference.strategies.small import DESCRIPTION
from reference.validate import Rule
from solver_placement.comparison.witness import Witness
from solver_placement.fuzzing.gap import Gap
from solver_placement.fuzzing.packing import Packing, PackingWitness
from solver_placement.fuzzing.trial import Trial

_EVENTS = {
    "arrive": "arrives",
    "start": "starts",
    "finish": "finishes",
    "evict": "is evicted",
    "restart": "has lost a pod, and waits again",
    "close": "is given up",
    "add_node": "joins",
    "remove_node": "is lost",
}
_FAULTS: dict[Rule | Check, str] = {
    Rule.PARTIAL_GANG: "starts only part of a gang",
    Rule.TOPOLOGY: "breaks the required topology of a gang",
    Rule.NODE_CAPACITY: "overfills a node",
    Rule.NODE_CONSTRAINT: "puts a pod on a node that does not accept it",
    Rule.POD_AFFINITY: "breaks a pod affinity or anti-affinity",
    Rule.SPREAD: "breaks a topology spread constraint",
    Rule.QUEUE_MAXIMUM: "exceeds the quota of a queue",
    Rule.QUEUE_RESERVED: "uses what another queue has reserved",
    Rule.MAX_APPLICATIONS: "starts more gangs than a queue allows",
    Rule.USER_LIMIT: "exceeds the limit of a user or a group",
    Rule.MOVE: "moves a pod that it may not move",
    Rule.HOST_PORT: "uses a host port twice on one node",
    Rule.EVICTION: "evicts a pod that it may not evict",
    Rule.FLAVOR: "breaks the rules of a flavor's quota",
    Check.BELOW_MINIMUM: "evicts part of a gang, and leaves the rest below its minimum",
    Check.PENDING_PREEMPTOR: "evicts pods for a gang that then does not start",
    Check.NEVER_RETRIED: "forgets a waiting gang",
}
"""What the policy does if it breaks a rule."""
_HOW_WELL = "How well the policy packs (a loss is no violation, and the counts can overlap):"
_BEYOND_RESOURCES = {rule.value for rule in (Rule.QUEUE_MAXIMUM, Rule.MAX_APPLICATIONS, Rule.NODE_CONSTRAINT)}


def fuzz_document(
    result: FuzzRecord,
    *,
    options: Mapping[str, object] | None = None,
    properties: Sequence[str] = (),
    verbose: bool = False,
) -> Iterator[Block]:
    """Yield the outcome, and the failing cluster or the worst gap. The arguments complete the command to reproduce."""
    first, _, log = _headline(result).partition("\n")
    yield Lines([Headline(first), Code(log.rstrip("\n"))])
    if result.failure is None:
        yield from _accepted(result)
        yield from _losses(result)
        yield from _notes(result, verbose)
        return
    yield from _failure(result, result.failure)
    if result.file and (result.trace_file or not result.trace):
        files = " and ".join(filter(None, (result.file, result.trace_file)))
        yield Section(
            f"This example is saved in {files}. To reproduce the failure, run:",
            [Code(_command(result, options or {}, properties))],
        )


def _failure(result: FuzzRecord, failure: Trial) -> Iterator[Block]:
    yield from (Labelled("Also", message) for message in failure.messages[1:4])
    what = "sequence of events" if failure.trace else "cluster"
    yield f"The smallest {what} that shows this:" if result.is_minimal else f"A {what} that shows this (not minimal):"
    yield from _failure_tables(failure)
    if failure.placement:
        yield node_figure(failure.cluster, {result.policy: failure.placement})
        yield _placements({"the policy": failure.placement})
    if failure.kind in _BEYOND_RESOURCES and not result.exhaustive:
        yield Hint(
            command="If your policy is meant to fit only resources, test it with --resources-only",
            python="If your policy is meant to fit only resources, pass resources_only=True",
        )


def _accepted(result: FuzzRecord) -> Iterator[Block]:
    """Yield the faults that do not fail the test, because the policy declares them."""
    faults = [
        f"In {count:,} of the tests, it {_FAULTS.get(check, f'has the fault {check.value!r}')}."
        for check, count in result.counted.items()
        if check is not Check.NEEDLESS_EVICTION
    ]
    if faults:
        opening = "The policy declares the following behaviour as intended, so that does not fail the test:"
        yield Lines([opening, Bullets(faults)])


def _losses(result: FuzzRecord) -> Iterator[Block]:
    """A terminal shows one cluster: that of the packing loss, unless the one with the worst gap was saved."""
    smallest = result.packing.witness if result.packing else None
    witness = result.gap.witness if result.gap else None
    gaps = [_gap_sentence(result.gap)] if result.gap else []
    if result.packing and result.packing.compared:
        yield Lines([_HOW_WELL, Bullets([*gaps, *_packing_sentences(result.packing)])])
    else:
        yield from gaps
    if smallest:
        yield _packing_witness_sentence(smallest)
        placements = {result.policy: smallest.placement, "better packing": smallest.repacked}
        yield from cluster_tables(smallest.cluster)
        yield node_figure(smallest.cluster, placements)
        yield folded_nodes(placements)
    if witness and smallest and not result.file:
        yield Hint(command="To see and save the cluster with the worst loss, add -o FILE")
        yield Details("The cluster with the worst gap", lambda: _worst_gap(witness))
    elif witness:
        yield from _worst_gap(witness)
        yield f"This cluster is saved in {result.file}." if result.file else ""


def _worst_gap(witness: Witness) -> Iterator[Block]:
    yield witness.sentence
    yield from cluster_tables(witness.cluster)
    yield node_figure(witness.cluster, {witness.policy: witness.placement, "optimal": witness.solution.placement})
    yield _placements({"the policy": witness.placement, "the optimum": witness.solution.placement})


def _headline(result: FuzzRecord) -> str:
    """Return the outcome in a sentence."""
    if failure := result.failure:
        return f"VIOLATED: {_fault_text(result.policy, failure)}"
    tested = counted(result.clusters, "cluster" if result.exhaustive else "random cluster")
    if result.histories:
        tested += f" and {counted(result.histories, 'sequence of events', 'sequences of events')}"
    if result.doubt:
        return f"UNKNOWN: {result.doubt}. There was no violation in {tested}."
    if result.is_cut_short:
        return f"UNKNOWN: the time limit was reached after {tested} without a violation."
    if not result.has_placed:
        return f"VACUOUS: {result.policy} placed no pod in any of {tested}, so no rule was tested."
    if result.exhaustive:
        return f"PASSED: {result.policy} keeps the rules in all {tested} with {DESCRIPTION}."
    if result.resources_only:
        return f"PASSED with resources alone: {result.policy} starts whole gangs on nodes with room in {tested}."
    return f"PASSED: {result.policy} keeps the placement rules, such as capacities and quotas, in {tested}."


def _fault_text(policy: str, failure: Trial) -> str:
    if not failure.broken:  # the message of a crash or a timeout is a whole sentence
        return failure.messages[0]
    first = failure.broken[0]
    if first.rule is Check.PROPERTY:
        return f"{policy} breaks the property {first.where}: {first.message}"
    fault = _FAULTS.get(first.rule, f"returns a malformed placement ({first.rule.value})")
    return f"{policy} {fault}. For {first.where}: {first.message}."


def _gap_sentence(gap: Gap) -> str:
    """Return how often and how far the policy is below the optimum."""
    if not gap.compared:
        return "No cluster was compared with the best possible placement."
    sample = counted(gap.compared, "cluster")
    if not gap.suboptimal:
        return f"The policy starts as much as the best possible placement in all {sample} that were compared."
    return (
        f"In {gap.suboptimal:,} of {sample}, it starts less than the best possible placement. "
        f"Over all {gap.compared:,}, it falls short by {percent(gap.mean)} on average and {percent(gap.worst)} at "
        "worst. These figures count the gangs that start, and some random gangs have more weight than others."
    )


def _packing_sentences(packing: Packing) -> Iterator[str]:
    """Yield how often better packing would start more, or other gangs."""
    sample = counted(packing.compared, "cluster")
    if not (packing.with_packing_loss or packing.with_passed_over):
        yield f"A better choice of nodes would not start more work in any of {sample}."
        return
    assumed = " That assumes that the policy takes gangs in order of submission." if packing.is_order_assumed else ""
    yield f"In {packing.with_packing_loss:,} of {sample}, a better choice of nodes alone would start more work."
    yield f"In {packing.with_passed_over:,} of {sample}, it passes over a gang that could start.{assumed}"


def _packing_witness_sentence(witness: PackingWitness) -> str:
    """Introduce the cluster that loses by packing alone."""
    loss = witness.loss

    def pods(placement: Placement) -> str:
        cells = (cell for cell in placement.assignments if cell.application not in loss.gangs)
        parts = [f"{c.application}{f' x {c.count}' * (c.count > 1)} on {c.node}" for c in cells]
        return series(parts, len(parts)) or "nothing"

    return (
        f"In the {'minimal ' * witness.minimal}cluster below, the choice of nodes loses "
        f"{amount_text(loss.resource, loss.value)}. "
        f"The policy puts {pods(witness.placement)}. With {pods(witness.repacked)}, "
        f"{series(list(loss.gangs), 3)} could start too."
    )


def _notes(result: FuzzRecord, verbose: bool) -> Iterator[Block]:
    """Yield what a pass does not cover."""
    if result.declared_partial:
        clusters = counted(result.declared_partial, "cluster")
        yield f"In {clusters} the policy bound part of a gang and declared it as partial. That is not a violation."
    evictions = []
    if result.evicting_calls:
        evictions.append(
            f"The policy evicted pods in {result.evicting_calls:,} of {counted(result.calls, 'decision')}."
        )
    if needless := result.counted.get(Check.NEEDLESS_EVICTION):
        evictions.append(
            f"In {needless:,} of the tests, the policy evicted pods that were not in the way. That is not a violation."
        )
    yield " ".join(evictions)
    untested = [each for each in result.untested if each is not Feature.FLAVORS]
    if result.resources_only:
        yield (
            "The test covers only resources. It leaves out quotas and other limits of queues, selectors, "
            "affinities, taints, "
            "cordons, limits on pods per node, priorities, partly placed gangs, and all optional features."
        )
    elif untested and not result.exhaustive and not is_external(result.policy):
        opening = f"The test leaves out {counted(len(untested), 'optional rule')} that {result.policy} does not support"
        rules = Bullets([each.value for each in untested])
        if verbose or len(untested) <= 2:
            yield Lines([f"{opening}:", rules])
        else:
            yield Hint(opening, command="To list them, add --verbose", python="They are in `untested`")
    elif untested and not result.exhaustive:
        names = [f"{each.name.lower()} ({each.value})" for each in untested]
        yield (
            "The test leaves out the optional rules that the policy does not list in its option `features`: "
            f"{', '.join(names)}."
        )


def _failure_tables(failure: Trial) -> Iterator[Table]:
    """Yield the failing cluster, and what happened in a history."""
    if failure.trace is None:
        yield from cluster_tables(failure.cluster)
        return
    yield from cluster_tables(replace(failure.cluster, applications=tuple(j.application for j in failure.trace.jobs)))
    if failure.session and (timeline := failure.session.timeline):
        added = {(each.time, each.name): each.node for each in failure.trace.node_changes if each.node}
        rows = []
        for event in timeline.events:
            text = f"{event.name} {_EVENTS[event.kind]}"
            node = added.get((event.time_ms, event.name))
            if node and node not in failure.cluster.nodes:
                text += f": {node_text(node)}"
            if event.kind != "add_node" or node:
                rows.append((_seconds(event.time_ms), text))
        yield Table(("time", "event"), [*rows, (_seconds(timeline.now_ms), "last cycle")], may_be_cut=True)


def _seconds(ms: int) -> str:
    return f"{ms / 1000:.10g} s"


def _command(result: FuzzRecord, options: Mapping[str, object], properties: Sequence[str]) -> str:
    if properties and is_external(result.policy):
        options = {
            **options,
            "properties": ",".join([*filter(None, [str(options.get("properties", ""))]), *properties]),
        }
    flags = [word for name, value in options.items() for word in ("--option", f"{name}={_value(value)}")]
    start = ["simulate", result.file, "--trace", result.trace_file] if result.trace else ["schedule", result.file]
    return shlex.join(["gangproof", *start, "--policy", result.policy, *flags])


def _value(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _placements(placements: Mapping[str, Placement]) -> Table:
    def text(placement: Placement) -> str:
        pods = [
            f"{a.application}/{a.task_group} x{a.count} on {a.node}"
            for a in (*placement.assignments, *placement.partial)
        ]
        pods += [f"evicts {each.victim}" for each in placement.evictions]
        pods += [f"moves {each.pod} to {each.target}" for each in placement.moves]
        return ", ".join(pods) or "nothing"

    return Table(["placed by", "pods"], [(name, text(each)) for name, each in placements.items()])
