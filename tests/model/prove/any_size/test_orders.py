"""Some waiting gang is first, by whatever strict order a guard chooses it."""

import enum
from pathlib import Path
from unittest import mock

import pytest

import gangproof
from model.language import Machine, Read, Sort, all_, any_, argmin, by_size, first, is_argmax, is_argmin, require
from model.parameters.family.open_family import family_of
from model.parameters.smt.signature import Signature
from model.parameters.smt.solving import Deadline
from model.parameters.smt.terms import FALSE, TRUE, both, no, same
from model.prove.any_size.certificate.check import Checks
from model.prove.any_size.certificate.formulas import Inexpressible
from model.prove.any_size.certificate.obligations import Outline
from model.prove.any_size.logic.consequences import Consequences
from model.prove.any_size.logic.progress import proves_in_stages
from model.prove.any_size.logic.translation import Translation
from model.prove.certificate.check import Answer
from model.results.argument import Argument, Order, ProofStage
from model.results.verdict import Outcome

CLAIM = "deadlock_free"


class Job(Sort):
    pass


class Node(Sort):
    pass


class Phase(enum.Enum):
    NEW = 0
    WAITING = 1
    DONE = 2


class Pick(enum.Enum):
    ANY = 0
    HEAD = 1
    POSITION = 2
    LARGEST = 3
    LARGEST_THEN_OLDEST = 4
    FIRST = 5
    TIGHTEST = 6
    ARGMIN = 7
    OWN_QUEUE = 8


def choosing(
    jobs: int = 2,
    nodes: int = 2,
    size: int | tuple[int, ...] = (1, 2),
    room: int | tuple[int, ...] = (2, 1),
    gang: Pick = Pick.ANY,
    node: Pick = Pick.ANY,
) -> Machine:
    m = Machine("choosing")
    m.sort(Job, jobs, ordered=gang == Pick.LARGEST_THEN_OLDEST)
    m.sort(Node, nodes, ordered=node in (Pick.FIRST, Pick.ARGMIN))
    need = m.constant("need", Job, size)
    free = m.constant("free", Node, room)
    phase = m.variable("phase", Job, Phase, init=Phase.NEW)
    home = m.mapping("home", Job, Node, by_size(lambda: [0] * jobs)) if node == Pick.OWN_QUEUE else None
    lines = m.queue("lines", Job, over=Node) if node == Pick.OWN_QUEUE else None
    line = m.queue("line", Job) if gang in (Pick.HEAD, Pick.POSITION) else None

    def waits(j):
        return phase[j] == Phase.WAITING

    def is_next(j):
        match gang:
            case Pick.HEAD:
                return line.head() == j
            case Pick.POSITION:
                return line.position(j) == 0
            case Pick.LARGEST:
                return is_argmax(j, lambda k: need[k], where=waits)
            case Pick.LARGEST_THEN_OLDEST:
                is_largest = ~any_(waits(k) & (need[k] > need[j]) for k in Job)
                return is_largest & first(j, lambda k: waits(k) & (need[k] == need[j]))
        return True

    def is_chosen(j, n):
        def fits(other):
            return need[j] <= free[other]

        match node:
            case Pick.FIRST:
                return first(n, fits)
            case Pick.TIGHTEST:
                return is_argmin(n, lambda other: free[other] - need[j], where=fits)
            case Pick.ARGMIN:
                return argmin(Node, lambda other: free[other], where=fits) == n
            case Pick.OWN_QUEUE:
                return lines[n].head() == j
        return True

    def queues_at(n):
        return [lines[n]] if lines is not None else [] if line is None else [line]

    @m.action
    def submit(j: Job, n: Node):
        require(phase[j] == Phase.NEW)
        if home is not None:
            require(home[j] == n)
        phase[j] = Phase.WAITING
        for queue in queues_at(n):
            queue.append(j)

    @m.action
    def run(j: Job, n: Node):
        require(waits(j), is_next(j), is_chosen(j, n))
        phase[j] = Phase.DONE
        for queue in queues_at(n):
            queue.remove(j)

    @m.action(must_fire=False)
    def reject(j: Job):
        require(waits(j), all_(need[j] > free[n] for n in Node))
        phase[j] = Phase.DONE
        if line is not None:
            line.remove(j)
        if lines is not None:
            for n in Node:
                lines[n].remove(j)

    @m.terminal
    def over():
        return all_(phase[j] == Phase.DONE for j in Job)

    return m


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("gang", "node"),
    [
        pytest.param(Pick.HEAD, Pick.ANY, marks=pytest.mark.extended),
        pytest.param(Pick.LARGEST, Pick.TIGHTEST, marks=pytest.mark.extended),
        pytest.param(Pick.ANY, Pick.FIRST, marks=pytest.mark.extended),
        pytest.param(Pick.LARGEST_THEN_OLDEST, Pick.ANY, marks=pytest.mark.extended),
        pytest.param(Pick.POSITION, Pick.ANY, marks=pytest.mark.slow),
        pytest.param(Pick.ANY, Pick.ARGMIN, marks=pytest.mark.slow),
        pytest.param(Pick.ANY, Pick.OWN_QUEUE, marks=pytest.mark.slow),
    ],
)
def test_a_choice_never_deadlocks(gang: Pick, node: Pick, tmp_path: Path) -> None:
    path = tmp_path / "proof.smt2"
    values = {"gang": gang, "node": node}
    proof = gangproof.prove(choosing, only=[CLAIM], any_values=["size", "room"], certificate=path, **values)
    assert proof[CLAIM].verdict.outcome is Outcome.HOLDS, proof[CLAIM].verdict.how
    assert proof.certified == 1, proof.not_certified
    assert gangproof.verify_certificate(path, choosing, **values).answer is Answer.VERIFIED


def polite(jobs: int = 2) -> Machine:
    """Each gang waits for all others, so two are stuck."""
    m = Machine("polite")
    m.sort(Job, jobs)
    done = m.variable("done", Job, bool, init=False)

    @m.action(must_fire=False)
    def finish(j: Job):
        require(~done[j], all_((k == j) | done[k] for k in Job))
        done[j] = True

    @m.terminal
    def over():
        return all_(done[j] for j in Job)

    return m


JOB, EARLIER, LATER = map(Job, ("job", "earlier", "later"))


def by_induction(machine: Machine, precedes) -> Argument:
    all_done = ProofStage(
        (JOB,), Read(machine.variables[0], (JOB,)), ("finish",), order=Order(EARLIER, LATER, precedes)
    )
    return Argument(stages=(all_done, ProofStage((), FALSE, conditions=(0,))))


def is_proved(precedes) -> bool:
    machine = polite().finish()
    return proves_in_stages(
        Consequences(Translation(Signature(machine), ())), CLAIM, by_induction(machine, precedes), []
    )


def failed_check(precedes) -> str | None:
    family = family_of(polite, {"jobs": 2})
    outline = Outline({CLAIM: by_induction(family.machine, precedes)}, ())
    with mock.patch(f"{Checks.__module__}._BUDGETS", (10_000,)):
        return Checks(family, outline, Deadline(None)).solve().problem


@pytest.mark.extended
@pytest.mark.parametrize("precedes", [TRUE, no(same(EARLIER, LATER))], ids=["reflexive", "not transitive"])
def test_an_order_must_be_strict(precedes) -> None:
    assert not is_proved(precedes)
    assert "is strict" in failed_check(precedes)


def test_an_element_cannot_have_an_order_of_its_own() -> None:
    comes_last = both(same(LATER, JOB), no(same(EARLIER, JOB)))
    with pytest.raises(AssertionError, match="depends on the element"):
        is_proved(comes_last)
    with pytest.raises(Inexpressible, match="depends on the element"):
        failed_check(comes_last)
