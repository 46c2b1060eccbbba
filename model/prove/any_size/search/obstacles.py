"""Why a proof of deadlock freedom or liveness has failed, and what the user can write."""

import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from model.language import Expr
from model.parameters.smt.signature import End
from model.parameters.smt.terms import all_of, freshened, no
from model.prove.any_size.logic.consequences import Consequences, closed
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.logic.stages import Stuck
from model.prove.any_size.logic.tails import SideCondition
from model.prove.any_size.printing import claim_text
from model.prove.any_size.search.samples import Samples
from model.results.argument import ProofStage
from model.results.wording import HOW_TO_ADD_INVARIANT, listed

EXCLUDE_IT: Final = f"If no run reaches this state, add an invariant that is false in it. {HOW_TO_ADD_INVARIANT}"
SIMPLIFY_IT: Final = (
    "The formulas of this spec are too large for the solver, so neither --effort nor a further invariant will help. "
    "Nest fewer quantifiers (all, any, sum, argmin) in the guards and the property. "
    "Or use `check` at the sizes that matter."
)


class ProofPart(enum.Enum):
    """A part of a proof that can fail. The user learns most from a failure of the first."""

    ENDS = enum.auto()
    DEADLOCK = enum.auto()
    HIDDEN_DEADLOCK = enum.auto()
    LAST_STATE = enum.auto()
    STATED_RANK = enum.auto()
    DEDUCTIONS = enum.auto()
    TAIL = enum.auto()
    RANK = enum.auto()


_STUCK: Final = {
    ProofPart.DEADLOCK: ("a run may get stuck", "no action can happen and no @m.terminal holds"),
    ProofPart.HIDDEN_DEADLOCK: (
        "a retry or a step that changes nothing may hide a deadlock",
        "steps can still happen, but none of them makes progress",
    ),
    ProofPart.LAST_STATE: ("a run may stop before it reaches the goal", "a fair run stops before the goal"),
    ProofPart.TAIL: ("a run may wait for the goal for ever", "a fair run stays without reaching the goal"),
}
"""The reason for UNKNOWN, and a description of the state that is not ruled out."""


@dataclass(frozen=True, slots=True, eq=False)
class Obstacle:
    """``reason`` is a phrase for the table of properties, and ``advice`` has whole sentences.

    A state can show the obstacle: the one in ``reached``, or else any that satisfies the lemmas and ``condition``.
    Given that state, ``describe`` returns what to say in place of the advice.
    """

    reason: str
    advice: str = ""
    condition: Expr | None = None
    reached: Samples = ()
    describe: Callable[[Samples], str] = lambda _: ""


def unrefuted(stuck: Stuck, part: ProofPart, unproved: ProofStage | None) -> Obstacle:
    """The stages do not refute ``stuck``, and the fact ``unproved`` seemed to come next."""
    reason, description = _STUCK[part]
    missing = ""
    if unproved is not None:  # it is a step of a proof by contradiction, and would look false as a claim about the spec
        missing = (
            " The prover supposed such a state in order to derive a contradiction. It got stuck on this fact, which "
            f"has to be true only in that supposed state: {claim_text(unproved.symbols, unproved.body)}."
        )
    advice = (
        f"The prover cannot rule out a state in which {description}, but found none at small sizes.{missing} "
        "Add an invariant that says why no run gets there, such as that a gang fits whenever no other holds anything. "
        f"{HOW_TO_ADD_INVARIANT}"
    )
    shown = f"The prover cannot rule out the state below, in which {description}.{missing} {EXCLUDE_IT}"
    return Obstacle(reason, advice, all_of([*stuck.disabled.values(), *stuck.conditions]), describe=lambda _: shown)


def not_inductive(step: str) -> Obstacle:
    """``step`` may break a safety property."""
    advice = f"If {step} cannot break the property, add an invariant that says why. {HOW_TO_ADD_INVARIANT}"
    return Obstacle(f"{step} may break the property", advice)


def unproved_range(end: End, step: SymbolicStep | None) -> Obstacle:
    """``end`` has no proof. ``step`` may go beyond it, if that is the known cause."""
    variable = end.variable.label
    reason = f"the variable {variable} may leave its range"
    advice = (
        f"A run would stop at the end of the range of {variable}. Widen the range, or add an invariant that says why "
        f"no run gets there. {HOW_TO_ADD_INVARIANT}"
    )
    if step is None:
        return Obstacle(reason, advice)
    shown = f"The prover cannot rule out the state below, from which {step.name} leaves that range. {EXCLUDE_IT}"
    is_within = closed("all", end.symbols, end.body)
    leaves = closed("any", step.symbols, all_of([*step.guards, no(step.after(is_within))]))
    return Obstacle(reason, advice, leaves, describe=lambda _: shown)


def unproved_deduction(text: str, condition: SideCondition, logic: Consequences) -> Obstacle:
    """The deduction with this ``text`` seems right, but its ``condition`` has no proof."""
    if condition.action is None:
        doubt = "this is false"
        fails = closed("any", condition.symbols, no(condition.body))
    else:
        doubt = f"{condition.action.name} makes this false"
        step = logic.steps[condition.action.name]
        is_wrong = all_of([*step.guards, no(step.across(freshened(condition.body)))])
        fails = closed("any", (*step.symbols, *condition.symbols), is_wrong)
    needs = (
        "The prover supposed a run that violates the property, in order to derive a contradiction. It must show that "
        f"in this supposed run, from some point on, {text}."
    )
    advice = (
        f"{needs} The prover cannot rule out that {doubt}. Add an invariant that says why, or give the "
        f"property rank=FUNCTION with other numbers that fall while it waits. {HOW_TO_ADD_INVARIANT}"
    )
    shown = f"{needs} The prover cannot rule out the state below, in which {doubt}. {EXCLUDE_IT}"
    return Obstacle("the prover cannot show that every loop ends", advice, fails, describe=lambda _: shown)


def rank_and_loops(rank: Obstacle, loops: Obstacle) -> Obstacle:
    """The stated rank and the argument for loops have both failed. Only one of them can show a state."""
    reason = f"{rank.reason}, and {loops.reason}"
    if not rank.reached:  # no run refutes the rank, so it is the likelier way to a proof
        return replace(rank, reason=reason)

    def both(about_rank: str, about_loops: str) -> str:
        return f"{about_rank} An argument from fairness fails too. {about_loops}"

    advice = both(rank.advice, loops.advice)
    if loops.condition is None:
        return Obstacle(reason, advice, None, rank.reached, lambda state: both(rank.describe(state), loops.advice))
    return Obstacle(reason, advice, loops.condition, describe=lambda state: both(rank.advice, loops.describe(state)))


def no_rank(actions: Sequence[str]) -> Obstacle:
    """Nothing shows that ``actions`` come to an end."""
    names = listed(actions)
    advice = (
        "Tell the prover how to measure progress: give the property rank=FUNCTION, where the function returns a number "
        "that these steps lower and that is never negative. If the steps really can repeat for ever, also assume "
        "fairness for each action that ends the wait, as in strong(each(ACTION))."
    )
    return Obstacle(f"the steps of {names} may repeat for ever", advice)
