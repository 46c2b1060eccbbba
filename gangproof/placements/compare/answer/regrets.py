"""The decisions of a policy that lose, in words."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.placements.wording.amounts import amount_text, resource_noun
from gangproof.runtime.english import counted
from reference.cluster import Assignment, Cluster
from reference.cluster.node import DEVICE
from reference.errors import series
from reference.manifests.quantity import is_gpu
from solver_placement.answer import Phase
from solver_placement.comparison.regrets import Mistake, Regret, Regrets
from solver_placement.comparison.results import PolicyResult
from solver_placement.objectives.amount import counted_resource

_MAX_REGRETS: Final = 3
_MAX_NODES: Final = 4
_IF_REARRANGED: Final = "if the shares of GPUs there are on the right cards"


def adds_to_losses(result: PolicyResult) -> bool:
    """Return whether the regrets say more than the decisions that explain the gangs passed over."""
    if not (result.gap and result.regrets.order):
        return False
    shown = (
        {(decision.gang, decision.kind) for decision in result.losses.decisions.values()} if result.losses else set()
    )
    return bool(result.regrets.unexplained) or any(
        (regret.gang, regret.kind) not in shown for regret in result.regrets.found
    )


def regret_lines(result: PolicyResult, cluster: Cluster) -> Iterator[str]:
    """Yield a heading, the largest regrets, and the rest of the gap."""
    regrets = result.regrets
    phase = result.standing.open_phase
    assert phase
    lost = amount_in_phase(abs(phase.bound - phase.value), phase.name, cluster)
    if not regrets.found:
        yield f"The decisions that cost {result.name} up to {lost} are not known: {_why_unexplained(phase, regrets)}."
        return
    yield f"{result.name} loses {lost} by these decisions, taken in {regrets.order}:"
    by_cost = sorted(regrets.found, key=lambda regret: -regret.cost)
    yield from (regret_text(regret, phase.name, cluster) for regret in by_cost[:_MAX_REGRETS])
    if others := by_cost[_MAX_REGRETS:]:
        cost = _bare(sum(regret.cost for regret in others), phase)
        yield f"The other {cost} come from {counted(len(others), 'decision')}."
    if regrets.unexplained:
        yield f"{_bare(regrets.unexplained, phase)} more are not explained: {_why_unexplained(phase, regrets)}."


def _bare(value: int, phase: Phase) -> str:
    """Only an amount needs its unit again, because its value is in thousandths or bytes."""
    return amount_text(phase.resource, value) if phase.resource else f"{value:,}"


def _why_unexplained(phase: Phase, regrets: Regrets) -> str:
    if regrets.best_has_moves:
        return "the best placement moves running pods, which no decision about a waiting gang does"
    if regrets.has_other_order:
        return "the policy takes the gangs in another order, which is not known"
    if phase.counts_starts or phase.name in ("topology", "members"):
        return "the solver has not proved the best way to continue from each decision"
    return "this objective cannot be split up by gang"


def amount_in_phase(amount: int, phase: str, cluster: Cluster) -> str:
    """Return a value of an objective with its unit."""
    if phase == "admission":
        return weight_text(amount, cluster)
    if resource := counted_resource(phase):
        return amount_text(resource, amount)
    return f"{weight_text(amount, cluster)} at {phase}" if phase.startswith("priority ") else f"{amount:,} in {phase}"


def phase_noun(phase: str) -> str:
    """Return the name of a phase for a sentence, such as ``GPUs`` for the amount of those."""
    resource = counted_resource(phase)
    return resource_noun(resource) if resource else phase


def weight_text(weight: int, cluster: Cluster) -> str:
    """Return a weight with its unit, if the weights count gangs or GPUs."""
    gangs = cluster.applications
    if all(gang.weight == 1 for gang in gangs):
        return counted(weight, "gang")
    gpus = (sum(amount for name, amount in gang.placeholder_ask.items() if is_gpu(name)) for gang in gangs)
    if all(gang.weight * DEVICE == amount for gang, amount in zip(gangs, gpus, strict=True)):
        return counted(weight, "GPU")
    return f"a weight of {weight:,}"


def regret_text(regret: Regret, phase: str, cluster: Cluster) -> str:
    """Describe a decision that loses in the objective ``phase``."""
    cost = f"which costs {amount_in_phase(regret.cost, phase, cluster)}"
    if regret.kind is Mistake.ADMISSION:
        return f"{regret.gang} starts, {cost}, whichever nodes it gets."
    chosen, better = _choices(regret)
    if regret.kind is Mistake.NODES:
        return (
            f"{regret.gang} is placed on {chosen}, {cost}. Placing it on {better} would avoid "
            f"that{_further_need(regret)}."
        )
    if _has_other_flavor(regret):
        return f"{regret.gang} gets quota in {chosen} but finds no nodes there, {cost}. It could start in {better}."
    if regret.holders:
        verbs = "stays pending and blocks" if len(regret.holders) == 1 else "stay pending and block"
        return f"{series(list(regret.holders), 3)} {verbs} {regret.gang}, {cost}."
    if regret.may_need_other_cards:
        return f"{regret.gang} finds no room, {cost}. It fits on {better} {_IF_REARRANGED}."
    return f"{regret.gang} is left pending, {cost}. It could start on {better}."


def decision_text(decision: Regret, lost: str) -> str:
    """Describe the decision after which the gang ``lost`` no longer fits."""
    chosen, better = _choices(decision)
    if decision.kind is not Mistake.REFUSAL:
        return (
            f"{decision.gang} is placed on {chosen}. Placing it on {better} would leave room for "
            f"{lost}{_further_need(decision)}."
        )
    if _has_other_flavor(decision):
        return f"{lost} gets quota in {chosen} but finds no nodes there. It could start in {better}."
    if decision.may_need_other_cards:
        return f"{lost} finds no room. It fits on {better} {_IF_REARRANGED}."
    return f"{lost} is left pending, although it could start on {better}."


def is_plain_refusal(decision: Regret) -> bool:
    """Return whether the policy leaves out a gang that has room, with no flavor or card to blame."""
    return decision.kind is Mistake.REFUSAL and not (_has_other_flavor(decision) or decision.may_need_other_cards)


def could_start_text(decision: Regret, gang: str) -> str:
    """Name the nodes that have room for a refused gang."""
    return f"Before any later gang starts, {gang} would fit on {_choices(decision)[1]}."


def _further_need(regret: Regret) -> str:
    """Say what else the better decision needs. It suffices alone if no gang must yield, and one gang gains."""
    if regret.displaced:
        verb = "waits" if len(regret.displaced) == 1 else "wait"
        others = " and the others are placed well" if regret.followers > 1 else ""
        return f", but only if {series(list(regret.displaced), 3)} then {verb}{others}"
    return ", if the later gangs are placed well too" if regret.followers > 1 else ""


def _has_other_flavor(regret: Regret) -> bool:
    return bool(regret.chosen_flavors and regret.better_flavors) and regret.chosen_flavors != regret.better_flavors


def _choices(regret: Regret) -> tuple[str, str]:
    """Return what the policy chose and what is better: the flavors if they differ, or else the nodes."""
    if _has_other_flavor(regret):
        return f"flavor {series(list(regret.chosen_flavors))}", f"flavor {series(list(regret.better_flavors))}"
    if not regret.chosen:
        return "", _nodes(regret.better)
    has_same_nodes = _shown_nodes(regret.chosen) == _shown_nodes(regret.better)
    return _nodes(regret.chosen, names_groups=has_same_nodes), _nodes(regret.better, names_groups=has_same_nodes)


def _shown_nodes(cells: Sequence[Assignment]) -> tuple[list[tuple[str, int]], int]:
    """Return what a reader sees of the nodes: the first few with their numbers of pods, and how many there are."""
    pods = Counter[str]()
    for cell in cells:
        pods[cell.node] += cell.count
    return sorted(pods.items())[:_MAX_NODES], len(pods)


def _nodes(cells: Sequence[Assignment], *, names_groups: bool = False) -> str:
    pods = Counter[tuple[str, str]]()
    for cell in cells:
        pods[cell.node, cell.task_group if names_groups else ""] += cell.count
    names = []
    for (node, group), count in sorted(pods.items()):
        what = counted(count, f"{group} pod".strip())
        names.append(f"{node} ({what})" if group or count > 1 else node)
    return series(names, _MAX_NODES)
