"""Writes a plan as shell commands. gangproof never runs them.

``kubectl delete pod`` ignores disruption budgets, and ``kubectl drain`` cannot select pods by name. So the commands
post Evictions.
"""

import json
import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.editing.shell import KubectlLine, block
from gangproof.systems.moves.following import Evicted
from gangproof.systems.moves.pods import BoundPods
from gangproof.systems.moves.results import AdvisedPlan
from gangproof.systems.moves.staleness import CHECK, check_functions
from gangproof.systems.moves.waits import CHECK_SECONDS, Waits
from reference.cluster import GangStatus, RunningPod

_NAME: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9.-]*")
"""The API server accepts no other names. One could be taken for an option, or for a part of a URL."""


def with_commands(plan: AdvisedPlan, evicted: Sequence[Evicted], bound: BoundPods, context: str) -> AdvisedPlan:
    """Add the commands and the script, if the input has real Pod objects. ``evicted`` has the effect of each batch."""
    pods = [pod for batch in evicted for pod in batch.pods]
    needed = _needed_nodes(plan)
    nodes = sorted({*plan.cordoned, *(move.target for move in plan.moves if move.target)})
    gang = bound.gangs.get(plan.gang)
    affected = [pod for batch in evicted for pod in (*batch.pods, *batch.returning, *batch.lost)]
    names = (*nodes, *needed, *_gang_names(gang), *(name for pod in affected for name in _names(pod, bound)))
    if not (pods and all(pod.origin for pod in pods) and all(map(_NAME.fullmatch, names)) and context.isprintable()):
        return plan
    kubectl = KubectlLine(context)
    writer = _Writer(bound, kubectl)
    checks = list(writer.checks(nodes, pods))
    cordons = list(writer.cordons(sorted(plan.turns[0].cordoned)))
    changes = list(writer.changes(plan, evicted))
    script = (
        *check_functions(gang, needed, bound.by_name.values(), kubectl),
        "trap 'echo Nothing was changed. Take a new snapshot. >&2' EXIT",
        CHECK,
        *checks,
        f"trap {shlex.quote(writer.clean_up(plan.cordoned))} EXIT",
        *cordons,
        CHECK,  # a pod may have come just before the cordon
        *changes,
        writer.none_is_cordoned(plan.cordoned),
        "trap - EXIT",
    )
    return replace(plan, commands=(*cordons, *changes), script=block(script))


def _needed_nodes(plan: AdvisedPlan) -> list[str]:
    """Return the nodes to free, and those meant for the replacements and for the gangs that start."""
    nodes = {node for move in plan.moves for node in (move.source, move.target) if node}
    nodes.update(cell.node for cell in (plan.placement.assignments if plan.placement else ()))
    return sorted(nodes)


def _gang_names(gang: GangStatus | None) -> Iterator[str]:
    if gang and gang.origin:
        yield from filter(None, (gang.definition.namespace, gang.origin.resource, gang.origin.name, gang.origin.state))


def _names(pod: RunningPod, bound: BoundPods) -> Iterator[str]:
    if pod.origin:
        for name in (pod.name, *(budget.name for budget in bound.budgets_of(pod))):
            yield from name.split("/", 1)
        yield from filter(None, (pod.namespace, pod.node, pod.uid, pod.origin.kind, pod.origin.name))


class _Writer:
    """``kubectl cordon`` and ``uncordon`` exit with 0 even if the server refuses, so their effect is checked."""

    def __init__(self, bound: BoundPods, kubectl: KubectlLine) -> None:
        self._bound = bound
        self._kubectl = kubectl
        self._waits = Waits(bound, kubectl)

    def checks(self, nodes: Sequence[str], pods: Sequence[RunningPod]) -> Iterator[str]:
        """Yield commands that change nothing, and fail if the snapshot is out of date."""
        yield self.none_is_cordoned(nodes)
        # With --raw, kubectl ignores --dry-run and evicts.
        yield from (self._eviction(pod, "?dryRun=All") for pod in pods)
        yield from self._waits.service_checks(pods)

    def none_is_cordoned(self, nodes: Sequence[str]) -> str:
        listing = self._kubectl("get", "nodes", *nodes)
        return f'nodes=$({listing}); if echo "$nodes" | grep SchedulingDisabled; then exit 1; fi'

    def clean_up(self, nodes: Sequence[str]) -> str:
        """A second Ctrl-C must not stop this. Nor must a node that an autoscaler has removed, so each has a call."""
        uncordon = f'for node in {shlex.join(nodes)}; do {self._kubectl("uncordon")} "$node"; done'
        return f'set +e; trap "" HUP INT TERM; {uncordon}; echo The plan has stopped early. >&2'

    def cordons(self, nodes: Sequence[str]) -> Iterator[str]:
        if nodes:
            yield self._kubectl("cordon", *nodes)
            yield self._waits.until("jsonpath={.spec.unschedulable}=true", "node", *nodes, seconds=CHECK_SECONDS)

    def changes(self, plan: AdvisedPlan, evicted: Sequence[Evicted]) -> Iterator[str]:
        """Yield the commands that follow the first cordons. The last one lifts all cordons."""
        cordoned = set(plan.turns[0].cordoned)
        for number, (batch, effect) in enumerate(zip(plan.turns, evicted, strict=True)):
            yield from self.cordons(sorted(set(batch.cordoned) - cordoned))
            if opening := sorted(cordoned - set(batch.cordoned)):
                yield self._kubectl("uncordon", *opening)
            cordoned = set(batch.cordoned)
            yield from self._evictions(effect, is_first=number == 0)
            yield from self._waits.after(effect)
        yield self._kubectl("uncordon", *plan.cordoned)

    def _evictions(self, batch: Evicted, *, is_first: bool) -> Iterator[str]:
        ending = set[str]()
        for pod in batch.pods:
            if not is_first:
                for budget in self._bound.budgets_of(pod):
                    name = budget.name.partition("/")[2]
                    yield self._waits.until("condition=DisruptionAllowed", "-n", pod.namespace, f"pdb/{name}")
            work = self._bound.work_of(pod)
            command = self._eviction(pod)
            # After an earlier eviction, the controller may have deleted this pod already.
            yield f"{command} || {self._waits.until_gone(pod)} || exit" if work in ending else command
            if pod in batch.lost or self._bound.restarts_others(pod):
                ending.add(work)

    def _eviction(self, pod: RunningPod, query: str = "") -> str:
        name = pod.name.partition("/")[2]
        body: dict[str, object] = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        if pod.uid:  # a newer pod may have taken the name
            body["deleteOptions"] = {"preconditions": {"uid": pod.uid}}
        url = f"/api/v1/namespaces/{pod.namespace}/pods/{name}/eviction{query}"
        post = self._kubectl("create", "--raw", url, "-f", "-")
        return f"echo {shlex.quote(json.dumps(body, separators=(',', ':')))} | {post}"
