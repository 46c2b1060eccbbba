"""Finds a deadlock that hides behind steps which go on for ever.

`deadlock_free` asks only that some action is enabled. Add a heartbeat or a clock to a spec in which a gang never
starts, and it holds. There are two signs of that:

- A state is *stuck*: it is not terminal, and each of its steps leaves it as it is.
- The spec declares where its runs end, with ``m.terminal``, and from some state no run gets there.

A liveness property does not make the second sign needless: "each gang starts" holds if none can ever finish. A
violation of one turns the answer red and shows a run that never ends, so a warning would only repeat it. But that
is not so if the user has excused the violation, as known or by selecting other properties.

Either sign may be meant, so it is a warning, which makes a green answer UNKNOWN. `audit` gives that warning for one
set of parameter values. A search of many sets at once uses `Signs` to pick a set for such an audit.
"""

from collections.abc import Collection
from typing import Final

import numpy as np

from gangproof.runtime.deadline import OutOfBudget
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.owners import owner_of
from model.explore.coverage.idle import IdleConditions, IdleSteps
from model.explore.coverage.sets import sets_reaching, sets_with
from model.explore.graph import Flags, Graphs
from model.explore.possible import able_to_reach
from model.explore.search.budget import Budget
from model.explore.search.search import Search
from model.language import Machine, Property, PropertyKind
from model.language.python.marks import HOW_TO_MARK
from model.language.terms.properties import BUILT_IN
from model.lowering.grounding import Grounder
from model.lowering.lower import Program
from model.lowering.trivial import reads_guards
from model.results.doubts import HOW_TO_ALLOW_END, ResultCode
from model.results.node import Node
from model.results.trace import Trace, in_steps
from model.results.wording import listed
from model.semantics import Semantics


class Signs:
    """The two signs as conditions on the states of ``program``, whose cells ``grounder`` reads.

    ``must_end`` is `must_reach_its_end` of the spec with all its properties, some of which a program may leave out.
    """

    def __init__(self, program: Program, grounder: Grounder, *, must_end: bool) -> None:
        self._graph: Final = program.graph
        self._machine: Final = program.machine
        self.stuck: Final = IdleConditions(program, grounder).is_stuck
        self.end: Final = program.terminal if must_end else None
        """What each state must be able to reach. None if the spec need not reach an end."""

    def sets_in(self, search: Search, cells: int, violated: Collection[str]) -> set[tuple[int, ...]]:
        """Return the sets with a sign. ``search`` is complete, and has found the properties ``violated``.

        A set is named by the values of the last ``cells`` cells of a state, which no action writes.
        May raise OutOfBudget.
        """
        found = set() if self.stuck is self._graph.false else sets_reaching(search, cells, self.stuck)
        if self.end is not None and not any(explains_a_missed_end(self._machine, name) for name in violated):
            can_end = able_to_end(search, self.end, Budget(search))
            found |= sets_with(search, cells, np.flatnonzero(can_end == 0))
        return found


def shows_a_sign(search: Search, machine: Machine, violated: Collection[str]) -> bool:
    """Whether a complete search of one set shows a sign. It may have left out some properties of ``machine``."""
    program = search.program
    signs = Signs(program, Grounder(program.machine, program.graph), must_end=must_reach_its_end(machine))
    try:
        return bool(signs.sets_in(search, 0, violated))
    except OutOfBudget:  # a sign is not ruled out
        return True


def able_to_end(search: Search, end: Node, budget: Budget) -> Flags:
    """Flag the states of a complete ``search`` from which a path leads to ``end``. May raise OutOfBudget."""
    budget = budget.part()  # the graph is not kept
    no_fairness = np.zeros(max(1, len(Semantics(search.program.machine).instances)), np.uint64)
    return able_to_reach(search, Graphs(search, no_fairness, budget), end, budget)


def explains_a_missed_end(machine: Machine, violated: str, *, even_if_known: bool = False) -> bool:
    """Whether the ``violated`` property shows a deadlock, an invalid step, or a lack of progress that is not known.

    ``even_if_known`` is for a plain check and a diff, which report a known violation like any other.
    """
    if violated in BUILT_IN:
        return True
    if violated in machine.known_violations and not even_if_known:
        return False
    progress = (claim for claim in machine.properties if claim.kind.is_liveness or claim.kind is PropertyKind.POSSIBLE)
    return any(claim.name == violated for claim in progress)


def must_reach_its_end(machine: Machine) -> bool:
    """Return whether the spec has a part of the user's own, and declares an end."""
    return not is_shipped(machine) and bool(_expected_ends(machine))


def is_shipped(machine: Machine) -> bool:
    """Return whether all actions and terminal conditions are those of a bundled spec."""
    places = [action.at for action in machine.actions] + [end.at for end in machine.terminals]
    return all(owner_of(at.file).is_shipped for at in places)


def stuck_warning(idle: IdleSteps) -> Diagnostic:
    """Return the warning for states in which every step changes nothing. Its details are the two parts of its text."""
    assert idle.stuck is not None
    steps = len(idle.stuck.trace)
    when = f"after {in_steps(steps)}" if steps else "from the start"
    stuck = f"the system can be stuck {when}: work remains, but every possible step changes nothing"
    actions = [each.action for each in idle.actions]
    happens = "it happens only when it has" if len(actions) == 1 else "they happen only when they have"
    remedy = f"add a require() to {listed(actions)}, so that {happens} work to do"
    return Diagnostic(
        ResultCode.HIDDEN_DEADLOCK,
        f"{stuck}. Such steps hide a deadlock. To see the deadlock, {remedy}. {HOW_TO_ALLOW_END}",
        stuck=stuck,
        remedy=remedy,
    )


def endless_warning(machine: Machine) -> Diagnostic:
    """Return the warning for a spec in which no run stops, and none reaches an end."""
    end = _expected_ends(machine)[0]
    return Diagnostic(
        ResultCode.HIDDEN_DEADLOCK,
        f"no run reaches {end.name}, which is where the spec says that runs end. Steps that go on for ever may hide "
        f"a deadlock. To see such a run, state the same condition with @m.possible. {HOW_TO_MARK}",
        place=end.at,
    )


def lost_end_warning(machine: Machine, run: Trace | None) -> Diagnostic:
    """Return the warning for a spec in which some runs reach an end, but none that begins with ``run``, if known."""
    end = _expected_ends(machine)[0]
    if run is None:
        when = "from some states"
    elif run.steps:
        when = f"after {in_steps(len(run))}, ending with {run.steps[-1].action}"
    else:
        when = "from one of the initial states"
    return Diagnostic(
        ResultCode.HIDDEN_DEADLOCK,
        f"{when}, the system can no longer reach {end.name}, which is where the spec says that runs end. "
        "Steps that go on for ever may hide a deadlock. "
        f"To see the steps, state the same condition with @m.possible. {HOW_TO_MARK}",
        place=end.at,
    )


def unseen_end_warning(machine: Machine) -> Diagnostic:
    """Return the warning for a spec that is too large to search, and in which no run was found that reaches an end."""
    end = _expected_ends(machine)[0]
    return Diagnostic(
        ResultCode.HIDDEN_DEADLOCK,
        f"no run was found that reaches the terminal condition {end.name}, so steps that go on for ever may "
        f"hide a deadlock. Run `gangproof check` at smaller sizes. {HOW_TO_MARK}",
        place=end.at,
    )


def _expected_ends(machine: Machine) -> list[Property]:
    """An end such as ``~m.any_enabled()`` only allows a run to stop."""
    return [end for end in machine.terminals if not end.remarks.is_intended and not reads_guards(end)]
