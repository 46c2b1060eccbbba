"""Two-phase commit, after Gray and Lamport, "Consensus on Transaction Commit". `stateright` has the same model."""

import enum

from model.language import Expr, Machine, Sort, all_, any_, require


class Manager(Sort):
    """A resource manager."""


class State(enum.Enum):
    """The state of a resource manager."""

    WORKING = 0
    PREPARED = 1
    COMMITTED = 2
    ABORTED = 3


class Decision(enum.Enum):
    """The state of the transaction manager. Its message is sent once it has decided, and is never lost."""

    OPEN = 0
    COMMIT = 1
    ABORT = 2


def two_phase_commit(managers: int = 3) -> Machine:
    """One transaction among ``managers`` resource managers."""
    m = Machine("two_phase_commit")
    m.sort(Manager, managers, symmetric=True)
    state = m.variable("state", Manager, State, init=State.WORKING)
    sent = m.variable("sent", Manager, bool, init=False)
    received = m.variable("received", Manager, bool, init=False)
    decision = m.scalar("decision", Decision, init=Decision.OPEN)

    @m.action
    def receive_prepared(r: Manager) -> None:
        require(decision == Decision.OPEN, sent[r])
        received[r] = True

    @m.action
    def commit() -> None:
        require(decision == Decision.OPEN, all_(received[r] for r in Manager))
        decision.next = Decision.COMMIT

    @m.action
    def abort() -> None:
        require(decision == Decision.OPEN)
        decision.next = Decision.ABORT

    @m.action
    def prepare(r: Manager) -> None:
        require(state[r] == State.WORKING)
        state[r] = State.PREPARED
        sent[r] = True

    @m.action
    def refuse(r: Manager) -> None:
        require(state[r] == State.WORKING)
        state[r] = State.ABORTED

    @m.action
    def receive_commit(r: Manager) -> None:
        require(decision == Decision.COMMIT)
        state[r] = State.COMMITTED

    @m.action
    def receive_abort(r: Manager) -> None:
        require(decision == Decision.ABORT)
        state[r] = State.ABORTED

    @m.always
    def consistent() -> Expr:
        return ~(any_(state[r] == State.COMMITTED for r in Manager) & any_(state[r] == State.ABORTED for r in Manager))

    @m.terminal
    def decided() -> Expr:
        return decision != Decision.OPEN

    return m
