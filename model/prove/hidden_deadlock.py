"""Keeps steps that go on for ever from earning a proof of `deadlock_free`.

To the language, a state is no deadlock if any action is enabled there. So a spec with a retry that is always enabled
has a trivial proof even if no gang can ever start. `check` answers UNKNOWN for such a state, and a prover must
therefore prove more, at all the sizes that it claims:

- Each state that is not terminal has a step that changes it. A step that does not is *idle*. If the spec declares an
  end, the steps of its `heartbeats` count as idle too.
- If the spec declares an end, some run leads there from every state.

The provers have their own arguments for the second part. That for any size finds actions that lower a rank, one of
which can always move. The others show that the machine has no loop at all, with `loops`. At one size, a complete search
also counts; see `unless_endless`. Without an argument, the answer for `deadlock_free` is UNKNOWN.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.deadline import Deadline
from model.explore import Exploration
from model.explore.coverage.endless import lost_end_warning, must_reach_its_end, unseen_end_warning
from model.explore.coverage.idle import IdleConditions
from model.explore.walks.ends import seen_ends
from model.language import Expr, Machine, Read, SpecError
from model.language.terms.definitions import expressions_of
from model.language.terms.properties import DEADLOCK_FREE
from model.language.terms.walking import walk
from model.lowering.grounding import Grounder
from model.lowering.lower import Program
from model.prove.claims import Claim
from model.results.doubts import hidden_deadlocks
from model.results.proof import Proof
from model.results.verdict import Outcome

_FEW_STATES: Final = 100_000
"""A fraction of a second."""
_MANY_STATES: Final = 5_000_000
"""Several seconds, which are only spent if nothing else decides."""
_ADVICE: Final = "Use require() so that an action can happen only when it makes progress"
ONLY_IDLE_STEPS: Final = (
    f"a run can reach a state in which every step changes nothing or is a heartbeat, which hides a deadlock. {_ADVICE}"
)
MAY_HIDE_DEADLOCK: Final = (
    f"some steps may change nothing or be a heartbeat, and the prover cannot show that they hide no deadlock. {_ADVICE}"
)
MAY_LOOP: Final = (
    "a loop such as a retry may hide a deadlock. Some step is always possible, but the prover cannot show that every "
    "run can still end. To search for such a loop, run `gangproof check` with --draws 100"
)


@dataclass(frozen=True, slots=True)
class IdleClaims:
    """Two claims about the states of a ground program that are not terminal."""

    never_idles: Claim
    """None has an idle step."""
    can_move: Claim
    """Each has a step that is not idle."""


def heartbeats(machine: Machine) -> set[str]:
    """The actions that cannot bring the end nearer, if ``machine`` must reach one.

    They write only variables that no terminal condition reads, and no action except one of them.
    """
    if not must_reach_its_end(machine):
        return set()
    left = list(machine.actions)
    read = _variables_in(end.condition for end in machine.terminals)
    while working := [action for action in left if any(update.variable.name in read for update in action.updates)]:
        for action in working:
            indices = (index for update in action.updates for index in update.indices)
            picks = (pick.has_turn for stage in action.later_stages for pick in stage.picks)
            read |= _variables_in([action.guard, *expressions_of(action.updates), *indices, *picks])
        left = [action for action in left if all(action is not other for other in working)]
    return {action.name for action in left}


def _variables_in(roots: Iterable[Expr]) -> set[str]:
    return {part.variable.name for part in walk(*roots) if isinstance(part, Read)}


def idle_claims(program: Program, grounder: Grounder) -> IdleClaims:
    """The claims for ``program``. ``grounder`` must build its nodes in the graph of that program."""
    graph = program.graph
    conditions = IdleConditions(program, grounder, also_idle=heartbeats(program.machine))
    cannot_move = graph.both([graph.no(program.terminal), conditions.no_step_moves])
    return IdleClaims(
        never_idles=Claim("no step is idle", "always", state=conditions.some_step_is_idle),
        can_move=Claim("some step is not idle", "always", state=cannot_move),
    )


def unless_endless(proof: Proof, machine: Machine, deadline: Deadline, has_no_loop: Callable[[], bool]) -> Proof:
    """Withdraw a proof of deadlock freedom at one size, unless each state of ``machine`` is shown to have an end."""
    is_proved = any(
        claimed.verdict.name == DEADLOCK_FREE and claimed.outcome is Outcome.HOLDS for claimed in proof.claimed
    )
    if not is_proved or not must_reach_its_end(machine):
        return proof
    machine = machine.without_slips()
    machine.properties = []  # whatever they say, the question is only whether each state can end
    try:
        doubts = _doubts_of_search(machine, _FEW_STATES, deadline)
        if doubts is None:
            doubts = [] if has_no_loop() else _doubts_of_large_machine(machine, deadline)
    except SpecError:  # a state is too large for the explorer
        doubts = [] if has_no_loop() else [MAY_LOOP]
    if not doubts:
        return proof
    rows = [row.withdrawn(doubts[0]) if row.verdict.name == DEADLOCK_FREE else row for row in proof.claimed]
    return replace(proof, claimed=tuple(rows))


def _doubts_of_search(machine: Machine, max_states: int, deadline: Deadline) -> list[str] | None:
    """Return the warnings of `check`, or None if its search is not complete."""
    explored = Exploration(machine, max_states=max_states, time_limit=deadline.left, stop=deadline.stop)
    return list(map(str, hidden_deadlocks(explored.audited.warnings))) if explored.search.complete else None


def _doubts_of_large_machine(machine: Machine, deadline: Deadline) -> list[str]:
    """Random walks can show a lost end quickly, but only a complete search can rule that out."""
    seen = seen_ends(machine)
    if not seen.is_reached:
        return [str(unseen_end_warning(machine))]
    if seen.is_lost:
        return [str(lost_end_warning(machine, run=None))]
    doubts = _doubts_of_search(machine, _MANY_STATES, deadline)
    return [MAY_LOOP] if doubts is None else doubts
