"""Answers three questions about a policy: what is lost, why, and what to change.

A comparison has several measures. The answer has those that the choice of nodes costs: by the running pods, and by
the waiting ones. Only if there is no such loss does it turn to the next measure that has one.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gangproof.inputs.about import policy_title
from gangproof.inputs.placement_settings import PREFIX, settings_to_try
from gangproof.inputs.setups import CONFIG
from gangproof.placements.compare.answer.finding import Finding, Recommendation, Subject, Topic, verb
from gangproof.placements.compare.answer.gap import (
    doubt_text,
    extra_nodes_text,
    preference_losses,
    timeout_text,
    worst_tie_text,
)
from gangproof.placements.compare.answer.losses import loss_range, nothing_placed_hint
from gangproof.placements.compare.answer.regrets import (
    amount_in_phase,
    could_start_text,
    decision_text,
    is_plain_refusal,
    regret_text,
)
from gangproof.placements.compare.answer.settings import policy_option, setting_change
from gangproof.placements.compare.answer.stranded import deficit_text, requeue_text, stranded_finding
from gangproof.placements.compare.record import Compared
from gangproof.placements.queue_ties import depends_on_ties
from gangproof.placements.wording.amounts import amount_text
from gangproof.placements.wording.reasons import stays_pending
from gangproof.runtime.english import counted
from reference.cluster import MEMORY, Reason, ReasonCode
from reference.errors import series
from reference.framework.registry import is_external
from solver_placement.comparison.held_back import LIMITS, NO_ROOM, cause_of
from solver_placement.comparison.losses import HeldBack, Losses, PackingLoss
from solver_placement.comparison.results import PolicyResult

MAX_EXPLAINED_POLICIES: Final = 3
_EXPLAIN_PENDING: Final = "Run `gangproof explain-pending` on the same input to see what would let a gang start."
_REVIEW: Final = "To search for a fix, run `gangproof review` on the same input."
_AVOID_THE_CACHE: Final = (
    "Give each kind of pod a role of its own (volcano.sh/task-spec), or turn off Volcano's predicate error cache."
)


def explained_policies(compared: Compared) -> list[PolicyResult]:
    """Return the policies that get an answer of their own. Of many, these are the first that lose anything."""
    return worth_an_answer(compared)[:MAX_EXPLAINED_POLICIES]


def worth_an_answer(compared: Compared) -> list[PolicyResult]:
    """Of many policies, return those that lose anything, or else those that leave a gang waiting."""
    results = list(compared.comparison.policies)
    if len(results) <= MAX_EXPLAINED_POLICIES:
        return results
    losers = [row for row in results if row.stranding or row.gap or (row.losses and row.losses.has_loss)]
    return losers or [row for row in results if row.placement.pending or row.doubts]


def answer(subject: Subject) -> Finding:
    """Return the answer for one policy."""
    found = _of_placement(subject)
    if timeouts := timeout_text(subject.result):
        found.lost.append(timeouts)
    return found


def is_loss_in_doubt(compared: Compared, result: PolicyResult) -> bool:
    """Return whether the input says too little about a gang that the choice of nodes keeps out."""
    lost = (*result.losses.packing.gangs, *result.losses.passed_over) if result.losses else ()
    stranded = result.stranding.gangs if result.stranding else ()
    return any(gang in result.doubts and gang in compared.doubts for gang in (*lost, *stranded))


def _of_placement(subject: Subject) -> Finding:
    result = subject.result
    if (losses := result.losses) is None:
        if result.is_cut_short:
            return Finding([f"That is not known, because the time ran out. Raise {subject.time_limit}."])
        return Finding([f"That is not known, because the placement of {result.name} failed validation."])
    found = stranded_finding(subject, result.stranding) if result.stranding else Finding()
    if losses.has_loss:
        found += _by_own_fault(subject, losses) or _by_packing(subject, losses)
    if found.lost and not is_loss_in_doubt(subject.compared, result):
        return _in_this_order(result, found)
    if result.doubts.keys() & subject.compared.doubts.keys():
        lost = "That is unknown, because gangproof could not use all of the input."
        return Finding([lost], [doubt_text(result)], states_doubts=True, topics=frozenset({Topic.DOUBTS}))
    if losses.held_back_loss and losses.held_back_loss.value:
        return _in_this_order(result, _by_rules(subject, losses))
    if result.standing.falls_short:
        return _in_this_order(result, _against_optimum(subject, losses))
    if worst := worst_tie_text(result):
        why = f"{policy_title(result.name)} chooses at random among nodes that it rates equally."
        shown = "With luck nothing is lost, as in the run that the table shows."
        changes = list(_setting_against_ties(subject))
        return Finding(["That depends on chance.", worst], [why, shown], changes, topics=frozenset({Topic.WORST_TIE}))
    if result.is_cut_short:
        return Finding(
            [
                "No loss was found, but the time ran out before gangproof could check whether running pods fragment "
                f"the nodes. Raise {subject.time_limit}."
            ]
        )
    return _without_lost_gangs(subject, losses)


def _in_this_order(result: PolicyResult, loss: Finding) -> Finding:
    """If another order of tied queues may start other gangs, it may also lose more or less."""
    if not depends_on_ties(result.doubts):
        return loss
    opening = "That is uncertain, because YuniKorn serves tied queues in random order. In one order:"
    return replace(loss, lost=[opening, *loss.lost])


def _by_own_fault(subject: Subject, losses: Losses) -> Finding | None:
    """Return the answer if the policy leaves out gangs that have room, so that its packing is not the main cause."""
    result = subject.result
    gangs = losses.packing.gangs or losses.passed_over
    lost = f"{subject.names(gangs)} had room, but still {verb(gangs, 'wait')}."
    if losses.packing.value:
        lost = f"{_amount(losses.packing)}. {subject.names(gangs)} could start, but {verb(gangs, 'stay')} pending."
    # A gang of unequal pods can fail by packing alone, even as the first.
    is_easy = any(len(gang.task_groups) == 1 for gang in subject.cluster.applications if gang.name in gangs)
    if is_easy and is_external(subject.compared.runs[result.name].policy) and not result.placement.assignments:
        return Finding(
            [lost], ["The policy starts no gang at all."], [Recommendation(nothing_placed_hint(subject.cluster))]
        )
    cached = [gang for gang in gangs if cause_of(result.placement.pending[gang]) is ReasonCode.PREDICATE_CACHE]
    if not cached:
        return None
    why = [subject.reason(cached[0])]
    changes = [Recommendation(_AVOID_THE_CACHE)]
    if len(cached) < len(gangs):
        changes += _setting(subject, losses)
        for gang, decision in losses.decisions.items():
            if gang not in cached:
                return Finding([lost], [*why, decision_text(decision, gang)], changes, decision)
    return Finding([lost], why, changes)


def _amount(loss: PackingLoss) -> str:
    return loss_range(loss) + " (not proved)" * (loss.value < loss.bound)


def _by_packing(subject: Subject, losses: Losses) -> Finding:
    packing = losses.packing
    lost = []
    if packing.value:
        amount = _amount(packing)
        pending = f"{subject.names(packing.gangs)} {verb(packing.gangs, 'stay')} pending"
        gain = f"{pending}, but could start as well with a better choice of nodes"
        lost.append(f"In addition, {gain}: {amount}." if subject.result.stranding else f"{amount}. {gain}.")
    if others := [gang for gang in losses.passed_over if gang not in packing.gangs]:
        names = subject.names(others)
        if not packing.value:
            lost.append(
                f"{names} {'are' if len(others) > 1 else 'is'} passed over, although "
                f"{'each' if len(others) > 1 else 'it'} could have started ahead of later gangs."
            )
        elif not subject.brief:
            lost.append(f"{names} could also start, ahead of the gangs that come later.")
    why = _first_decision(subject, losses)
    if not (why or subject.result.stranding):
        why = [subject.reason((*packing.gangs, *losses.passed_over)[0])]
    changes = list(_setting(subject, losses))
    if changes and not subject.result.stranding:
        changes = _setting_or_hint(subject, losses)
    elif not subject.result.stranding:
        has_cards = any(decision.may_need_other_cards for decision in losses.decisions.values())
        choice = "cards or nodes" if has_cards else "nodes"
        changes = [
            Recommendation(
                f"Change how the policy chooses {choice}. gangproof knows no setting for that.", needs_own_code=True
            )
        ]
    return Finding(lost, why, changes, next(iter(losses.decisions.values()), None))


def _first_decision(subject: Subject, losses: Losses) -> list[str]:
    """If the policy has only refused a gang that fits, its own reason is the cause."""
    for gang, decision in losses.decisions.items():
        is_refused = is_plain_refusal(decision) and gang in subject.result.placement.pending
        if is_refused and not subject.brief:
            return [subject.reason(gang), could_start_text(decision, gang)]
        return [decision_text(decision, gang)]
    return []


def _by_rules(subject: Subject, losses: Losses) -> Finding:
    usable = losses.held_back_loss
    assert usable
    pending = f"{subject.names(usable.gangs)} {verb(usable.gangs, 'stay')} pending, although the nodes have room"
    first = next(held for held in losses.held_back if held.gang == usable.gangs[0])
    amount = "Work that needs " * (usable.resource == MEMORY) + amount_text(usable.resource, usable.value)
    changes = list(_setting(subject, losses))
    # The nodes have room, so it is no news that the settings for choosing them do not help.
    if not (subject.compared.is_of_table or any(change.option for change in changes)):
        hint = _REVIEW if _lacks_quota_of_pending_gangs(first) else _EXPLAIN_PENDING
        changes = [Recommendation(hint, is_referral=True)]
    return Finding([f"{amount}. {pending}."], [_why_held_back(subject, first)], changes)


def _lacks_quota_of_pending_gangs(held: HeldBack) -> bool:
    return bool(held.holders) and held.rule == ReasonCode.QUOTA_HELD.value


def _why_held_back(subject: Subject, held: HeldBack) -> str:
    if not _lacks_quota_of_pending_gangs(held):
        return stays_pending(held.gang, held.reason)
    reason = Reason.of(subject.result.placement.pending[held.gang])
    quota = f"quota in queue {reason.details['queue']}" if "queue" in reason.details else "quota"
    if reason.code is ReasonCode.PLACEHOLDER_TIMEOUT and reason.details.get("bound"):
        return (
            f"{subject.names((held.gang, *held.holders))} each hold part of the {quota}, but too little to start. "
            f"{held.gang} waits until its placeholders time out."
        )
    holders = f"{subject.names(held.holders)} {verb(held.holders, 'hold')}"
    text = f"{held.gang} needs {quota} that {holders} without being able to start."
    if reason.code is ReasonCode.PLACEHOLDER_TIMEOUT:
        return f"{text} That lasts until {held.gang} reaches its placeholder timeout."
    return text


def _against_optimum(subject: Subject, losses: Losses) -> Finding:
    result = subject.result
    standing = result.standing
    own, best = next(
        pair for pair in zip(standing.policy, standing.best, strict=True) if pair[0].value != pair[1].value
    )
    optimum = "the best possible placement" if standing.proven else "a better placement"
    optimal = subject.compared.comparison.shown_beside(result).placement
    gained = [gang for gang in optimal.admitted if gang in result.placement.pending]
    if own.counts_starts:
        gain = amount_in_phase(best.value - own.value, own.name, subject.cluster)
        lost = f"{_no_packing_loss(losses)}, but {optimum} gains {gain}"
        lost += f" by starting {subject.names(gained)}" if gained else ""
    else:
        lost = f"{result.name} has {own.value:,} in the objective {own.name}, and {optimum} has {best.value:,}"
    regrets = sorted(result.regrets.found, key=lambda regret: -regret.cost)
    why = [regret_text(regret, own.name, subject.cluster) for regret in regrets[:1]]
    changes = list(_setting(subject, losses))
    if losses.order_price and losses.order_price.value:
        price = f"Some gangs that {result.name} starts would then have to wait."
        changes.append(Recommendation(f"Change the order of the gangs, or the fair shares of the queues. {price}"))
    return Finding([f"{lost}."], why or list(map(subject.reason, gained[:1])), changes, next(iter(regrets), None))


def _without_lost_gangs(subject: Subject, losses: Losses) -> Finding:
    """No better placement is known. Gangs may still wait, and nodes or preferences may be wasted."""
    result = subject.result
    waiting = result.waiting_gangs(subject.cluster, losses.packing.resource)
    # Beside a waiting gang, its cause must come first. The notes and the table have the rest.
    smaller_losses = (
        []
        if waiting
        else [*preference_losses(result, is_view=subject.is_view), *filter(None, [extra_nodes_text(result)])]
    )
    found = Finding([_verdict(subject, losses, is_qualified=bool(smaller_losses))])
    if not waiting:
        found.topics = frozenset({Topic.PREFERENCE_LOSSES})
    else:
        found.lost.append(f"{series(waiting, 1 if waiting[2:] else 2)} still {verb(waiting, 'wait')}.")
        held = {held.gang: held for held in losses.held_back}
        first, *others = waiting
        if first in held:
            found.why.append(_why_held_back(subject, held[first]))
        else:
            found.why += [*_why_it_waits(subject, first), *_hidden_limit(subject, first)]
        if len(others) == 1 and not subject.brief:  # both gangs were named
            (second,) = others
            found.why.append(_why_held_back(subject, held[second]) if second in held else subject.reason(second))
        found.changes += _setting_or_hint(subject, losses)
    found.changes[:0] = _moves_of_optimum(subject)
    found.lost += smaller_losses
    return found


def _why_it_waits(subject: Subject, gang: str) -> list[str]:
    """Give the figures of a shortage. A real scheduler's reason may add why other nodes do not count."""
    if (deficit := subject.result.deficit) is None:
        return [subject.reason(gang)]
    has_own_words = not subject.brief and not subject.compared.is_of_table
    return [deficit_text(subject, gang, deficit), *[subject.reason(gang)] * has_own_words]


def _moves_of_optimum(subject: Subject) -> Iterator[Recommendation]:
    """The optimum ignores the policy's order and rules, so its moves help only a gang that lacks nodes."""
    comparison = subject.compared.comparison
    if (moves := comparison.moves) is None or subject.result is not comparison.policies[0]:
        return
    pending = subject.result.placement.pending
    if gangs := [gang for gang in moves.gangs if cause_of(pending.get(gang, "")) in NO_ROOM]:
        if subject.compared.is_of_slurm:
            yield Recommendation(requeue_text(subject, moves.moves, gangs))
            return
        room = f"Moving {counted(moves.pods, 'running pod')} would make room for {subject.names(gangs)}"
        can_ask = not (subject.compared.is_of_table or subject.is_view)
        steps = (
            f" To get the steps, run `gangproof what-if` on the same input with `--gang {gangs[0]} --moves`."
            if can_ask
            else ""
        )
        yield Recommendation(f"{room}.{steps}")


def _hidden_limit(subject: Subject, gang: str) -> list[str]:
    """If the policy blames the nodes, name a limit that would keep the gang out after any moves too."""
    cause = subject.compared.comparison.solution.placement.pending.get(gang, "")
    is_hidden = cause_of(cause) in LIMITS and cause_of(subject.result.placement.pending[gang]) in NO_ROOM
    return (
        [f"Even with free nodes, a limit would keep {gang} out: {cause}."]
        if is_hidden and not subject.result.own_optimum
        else []
    )


def _verdict(subject: Subject, losses: Losses, *, is_qualified: bool) -> str:
    result = subject.result
    if not (result.placement.admitted or result.placement.pending):
        return "Nothing, because no gang is waiting."
    if losses.may_have_loss or result.gap:
        return "No loss was found, but that is not proved."
    if result.doubts:
        return "Nothing in gangproof's model, but what the real scheduler does is unknown."
    if result.placement.pending and subject.compared.comparison.moves:
        return "Nothing, as long as the running pods stay where they are."
    ties = "" if result.all_ties_tried else f", if ties between nodes are broken {subject.tie_rule}"
    if result.placement.pending:
        return f"Nothing compared with the best possible placement{ties}."
    return f"No work. All gangs start{ties}." if is_qualified else f"Nothing. {result.name} reaches the optimum{ties}."


def _setting(subject: Subject, losses: Losses) -> Iterator[Recommendation]:
    trials = subject.compared.settings.get(subject.result.name)
    if trials and (change := setting_change(subject, trials, losses.packing.resource)):
        yield change


def _setting_or_hint(subject: Subject, losses: Losses) -> list[Recommendation]:
    changes = list(_setting(subject, losses))
    if subject.compared.is_of_table or any(change.option for change in changes):
        return changes
    return [Recommendation(" ".join([*(change.text for change in changes), _EXPLAIN_PENDING]), is_referral=True)]


def _setting_against_ties(subject: Subject) -> Iterator[Recommendation]:
    """Offer the weakest packing setting as a thing to try. A row with options of its own may have one already."""
    name = subject.result.name
    if name != subject.compared.runs[name].policy:
        return
    settings = (each for each in settings_to_try(subject.cluster, name) if each.cluster != subject.cluster)
    if setting := next(settings, None):
        yield Recommendation(
            f"It may help to {setting.text}.",
            policy_option(f"{name}:{CONFIG}={PREFIX}{setting.name}"),
        )


def _no_packing_loss(losses: Losses) -> str:
    return "No better choice of nodes was found" if losses.may_have_loss else "The choice of nodes loses nothing"
