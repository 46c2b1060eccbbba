"""Keeps a step that changes nothing from earning a proof of `deadlock_free`.

To the language, a state is no deadlock if any action is enabled there. So a spec with a heartbeat that is always
enabled, and writes nothing, has a trivial proof even if no gang can ever start. `check` answers UNKNOWN for a state
with only such *idle* steps. Likewise, once a prover has seen an idle step, it must prove more: that each state which is
not terminal has a step that changes it. Otherwise its answer for `deadlock_free` is UNKNOWN.

A heartbeat that flips a flag hides a deadlock just as well. If the spec declares an end, the steps of its `heartbeats`
therefore count as idle, and the proof covers them at every size.

Other endless steps, such as those of a retry, do affect the rest of the spec. Their sign is a state from which no run
reaches the terminal condition, which induction cannot rule out. So the proof stands only if some run was seen to get
there, and no such state was seen; see `unless_endless`.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.deadline import Deadline
from gangproof.runtime.diagnostic import Diagnostic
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

_STATES_TO_END: Final = 100_000
"""A fraction of a second. In a larger machine, random walks look for the end."""
_ADVICE: Final = "say with require() when an action may fire, and with m.terminal where a run may end"
ONLY_IDLE_STEPS: Final = (
    f"in some states every step changes nothing or is only a heartbeat, which hides a deadlock; {_ADVICE}"
)
MAY_HIDE_DEADLOCK: Final = (
    f"some steps change nothing or are only a heartbeat, and it is not proved that they hide no deadlock; {_ADVICE}"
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


def unless_endless(
    proof: Proof, machine: Machine, deadline: Deadline, at_other_sizes: Callable[[], Iterable[Diagnostic]] | None = None
) -> Proof:
    """Withdraw the proof of deadlock freedom if no run of ``machine`` is seen to end, or one is seen that cannot.

    For a proof that covers other sizes too, ``at_other_sizes`` searches some and returns its warnings. A machine that
    has no loop at the given sizes needs that as well, since a retry may only begin when a gang does not fit.
    """
    is_proved = any(
        claimed.verdict.name == DEADLOCK_FREE and claimed.outcome is Outcome.HOLDS for claimed in proof.claimed
    )
    if not is_proved or not must_reach_its_end(machine):
        return proof
    warnings = _at_given_sizes(machine, deadline)
    if not warnings and at_other_sizes is not None:
        warnings = hidden_deadlocks(at_other_sizes())
    if not warnings:
        return proof
    rows = [row.withdrawn(str(warnings[0])) if row.verdict.name == DEADLOCK_FREE else row for row in proof.claimed]
    return replace(proof, claimed=tuple(rows))


def _at_given_sizes(machine: Machine, deadline: Deadline) -> list[Diagnostic]:
    """Return the warnings of `check` if the machine is small, and otherwise those that random walks give."""
    machine = machine.without_slips()
    machine.properties = []  # whatever they say, the question is only whether each state can end
    try:
        explored = Exploration(machine, max_states=_STATES_TO_END, time_limit=deadline.left, stop=deadline.stop)
    except SpecError:  # a state is too large for the explorer
        return []
    if explored.search.complete:
        return hidden_deadlocks(explored.audited.warnings)
    seen = seen_ends(machine)
    if not seen.is_reached:
        return [unseen_end_warning(machine)]
    return [lost_end_warning(machine, run=None)] if seen.is_lost else []
