"""The losses that better packing would avoid, in words."""

from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.placements.compare.answer.regrets import amount_in_phase, decision_text
from gangproof.placements.wording.amounts import amount_text
from gangproof.runtime.english import counted
from reference.cluster import PODS, Cluster
from reference.errors import series
from solver_placement.comparison.losses import HeldBack, Losses, PackingLoss
from solver_placement.comparison.results import PolicyResult

_NAMED_GANGS: Final = 3


def loss_range(loss: PackingLoss) -> str:
    """Return ``8 GPUs``, or ``8 to 16 GPUs`` if the loss is not proved."""
    least, most = (amount_text(loss.resource, amount) for amount in (loss.value, loss.bound))
    if loss.value == loss.bound:
        return least
    return f"{least.partition(' ')[0]} to {most}"


def _names(gangs: Sequence[str]) -> str:
    return series(list(gangs), _NAMED_GANGS)


def loss_clause(result: PolicyResult) -> str:
    """Return what must stand beside a good verdict, as a clause. It is empty if no loss by packing is possible."""
    if result.stranding:
        return f"running pods keep out {_names(result.stranding.gangs)}, although enough resources are idle"
    if (losses := result.losses) is None or not losses.may_have_loss:
        return ""
    if losses.packing.value:
        return (
            "a better choice of nodes would start gangs with "
            f"{amount_text(losses.packing.resource, losses.packing.value)} more"
        )
    if losses.passed_over:
        return f"a better choice of nodes would have started {_names(losses.passed_over)}"
    return "it is not known whether a better choice of nodes would start other gangs"


def held_back_text(held: HeldBack) -> str:
    """Return the rule that holds a gang back, as a clause."""
    if held.holders and held.rule == "quota_held":
        return f"the quota is held by {_names(held.holders)}, which cannot start"
    return held.reason


def loss_lines(result: PolicyResult, cluster: Cluster) -> Iterator[str]:
    """Yield a line for each measure of a valid placement. Its evidence follows, after a dash."""
    if (losses := result.losses) is None:
        return
    yield f"Lost through {result.name}'s choice of nodes: {loss_range(losses.packing)}."
    yield (
        "Gangs passed over, although they could have started before later ones: "
        f"{_names(losses.passed_over) or 'none'}{', or more' * bool(losses.undecided)}."
    )
    shut_out: dict[tuple[str, object], list[str]] = {}
    for gang, decision in losses.decisions.items():
        shut_out.setdefault((decision.gang, decision.better), []).append(gang)
    for gangs in shut_out.values():
        yield f"- {decision_text(losses.decisions[gangs[0]], ' or '.join(gangs))}"
    yield from _held_back_lines(losses)
    if result.gap:
        yield f"Lost by keeping the order of the gangs and fair shares: {_price_text(losses, cluster)}"


def _held_back_lines(losses: Losses) -> Iterator[str]:
    if (usable := losses.held_back_loss) is None:
        return
    gangs = counted(len(losses.held_back), "gang")
    yield f"Held back by a rule: {gangs}, which could use {loss_range(usable)} within the hard quotas."
    by_rule: dict[str, list[HeldBack]] = {}
    for held in losses.held_back:
        by_rule.setdefault(held.rule, []).append(held)
    for first, *others in by_rule.values():
        asked = amount_text(usable.resource, sum(held.value for held in others))
        more = f" The same rule holds back {len(others):,} more, with {asked}." if others else ""
        yield f"- {first.gang} ({amount_text(usable.resource, first.value)}): {held_back_text(first)}.{more}"


def _price_text(losses: Losses, cluster: Cluster) -> str:
    if (price := losses.order_price) is None:
        return "not known."
    if not price.bound:
        return "none."
    text = amount_in_phase(price.bound, price.phase, cluster)
    if price.value < price.bound:
        return f"at least {price.value:,}, and at most {text} (not proved)."
    return f"{text}. The optimum gains that only by taking room from gangs that the policy starts."


def nothing_placed_hint(cluster: Cluster) -> str:
    """Return the likely reason why a user's policy starts no gang, although some would fit."""
    if all(PODS in node.capacity for node in cluster.nodes):
        return "Check how the policy decides whether a pod fits, and what it returns."
    return (
        "The policy probably overlooks that a node without a `pods` capacity takes any number of pods. "
        "Compare node.counted(group.pod_resource) with the free resources."
    )
