"""`finitely_often` in each engine."""

from collections import Counter

import pytest
from hypothesis import HealthCheck, given, seed, settings

import gangproof
from gangproof import Outcome
from model.language import Const, Expr, Machine, SpecError, any_, choose, require, strong, weak
from model.language.printing.describe import describe
from model.language.storage.digest import digest
from model.language.storage.serializing import from_nodes, to_nodes
from model.prove.any_size.progress_text import with_progress_text
from model.results.argument import Argument
from model.results.claimed import Claimed
from model.results.verdict import PropertyVerdict
from model.strategies import machines_with_recurrence
from tests.helpers.model.lively import check_liveness
from tests.helpers.model.preemption import FLOPPING, Job, Phase, flopping
from tests.helpers.samples import example_count


def violated_in(machine: Machine) -> set[str]:
    _, found = check_liveness(machine)
    return {name for name, result in found.items() if result.outcome is Outcome.VIOLATED}


@pytest.mark.parametrize(("parameters", "violated"), FLOPPING)
def test_verdicts(parameters: dict[str, bool], violated: set[str]) -> None:
    assert violated_in(flopping(**parameters)) == violated


def test_the_loop_has_the_event_and_says_where() -> None:
    verdict = gangproof.check(flopping)
    steps, states = verdict["preemption_stops"].trace, verdict["no_flopping"].trace
    assert [step.action for step in steps.steps] == ["start", "preempt", "pods_gone"]
    assert steps.loop_start == 0
    assert steps.evidence.heading.endswith("happens again and again, as in step 2")
    assert states.evidence.heading.endswith("== EVICTING is true again and again. After step 2")


def blinking(fairness: str) -> Machine:
    """A lamp blinks, and can be unplugged only while it is lit."""
    m = Machine("blinking")
    lit = m.scalar("lit", bool, init=False)
    plugged = m.scalar("plugged", bool, init=True)

    @m.action
    def blink() -> None:
        require(plugged)
        lit.next = choose(bool)

    @m.action
    def unplug() -> None:
        require(lit)
        lit.next = plugged.next = False

    assumed = [{"weak": weak, "strong": strong}[fairness](unplug)]

    @m.finitely_often(fairness=assumed)
    def goes_dark() -> Expr:
        return lit

    @m.leads_to(fairness=assumed)
    def is_dark_again() -> tuple[Expr, Expr]:
        return lit, ~lit

    return m


def test_it_says_more_than_leads_to() -> None:
    assert violated_in(blinking("weak")) == {"goes_dark", "deadlock_free"}
    assert violated_in(blinking("strong")) == {"deadlock_free"}


def test_an_event_that_never_happens_is_vacuous() -> None:
    new = gangproof.vary(flopping)
    new.remove("preempt")
    verdict = gangproof.check(new)
    assert verdict["preemption_stops"].outcome is verdict["no_flopping"].outcome is Outcome.VACUOUS


def test_a_variation_counts_the_changed_action() -> None:
    new = gangproof.vary(flopping, once=True)
    new.drop_guard("preempt", "spared")
    changes = gangproof.diff(flopping(once=True), new).properties
    assert {change.name for change in changes if change.change.value == "broke"} == {"preemption_stops", "no_flopping"}


def test_an_exception_weakens_a_condition_but_no_action() -> None:
    new = gangproof.vary(flopping)
    new.weaken("no_flopping", unless=lambda j: new.state.phase[j] != Phase.RUNNING)
    assert violated_in(new) == {"preemption_stops"}
    with pytest.raises(SpecError, match="is about actions"):
        new.weaken("preemption_stops", unless=lambda: True)


def pointing() -> Machine:
    """``mark`` reads ``marked[holder]`` while there is no holder. Two properties copy that guard."""
    m = Machine("pointing")
    m.sort(Job, 2)
    holder = m.element("holder", Job)
    marked = m.variable("marked", Job, bool, init=False)

    @m.action
    def take(j: Job) -> None:
        require(holder.is_none())
        holder.next = j

    @m.action
    def mark() -> None:
        require(is_new=~marked[holder])
        marked[holder] = True

    @m.finitely_often(fairness=[])
    def marking_stops() -> object:
        return mark

    @m.terminal
    def settled() -> Expr:
        return ~m.enabled(mark)

    return m


def test_the_repair_of_an_undefined_guard_reaches_the_properties_that_copy_it() -> None:
    base = pointing()
    assert gangproof.check(base)["marking_stops_is_well_defined"].outcome is Outcome.VIOLATED
    guarded, total = gangproof.vary(base), gangproof.vary(base)
    s = guarded.state
    guarded.replace_guard("mark", "is_new", lambda old: ~s.holder.is_none() & old)
    total.replace_guard("mark", "is_new", lambda: any_((s.holder == j) & ~s.marked[j] for j in Job))
    assert gangproof.check(guarded).outcome is gangproof.check(total).outcome is Outcome.HOLDS


def test_it_is_stored_and_printed_whole() -> None:
    machine = flopping()
    stored = from_nodes(to_nodes(machine), machine)
    assert digest(stored) == digest(machine)
    assert violated_in(stored) == {"preemption_stops", "no_flopping"}
    names: dict = {}
    exec(describe(machine), names)  # noqa: S102
    assert violated_in(names["flopping"]()) == {"preemption_stops", "no_flopping"}


def test_conditions_and_actions_do_not_mix() -> None:
    new = gangproof.vary(flopping)
    with pytest.raises(SpecError, match="one condition, or one or several actions"):

        @new.finitely_often(fairness=[])
        def mixed() -> object:
            return new.state.preempt, True


@pytest.mark.parametrize(
    ("name", "statement"),
    [
        ("preemption_stops", "only finitely many steps are preempt. This assumes no fairness."),
        ("no_flopping", "for each j in Job, only finitely often phase[j] == EVICTING. This assumes weak("),
    ],
)
def test_a_proof_states_that_the_event_stops(name: str, statement: str) -> None:
    claimed = Claimed(PropertyVerdict(name, "finitely_often", Outcome.HOLDS, "proved"))
    assert with_progress_text(claimed, Argument(waiting=Const(True)), flopping()).reasoning.statement.startswith(
        statement
    )


@pytest.mark.extended
@pytest.mark.no_cover
def test_the_explorer_agrees_with_the_interpreter() -> None:
    answers: Counter[tuple[bool, Outcome]] = Counter()

    @seed(1)
    @settings(max_examples=example_count(40, full=600), deadline=None, suppress_health_check=list(HealthCheck))
    @given(machines_with_recurrence(100))
    def agree(machine: Machine) -> None:
        _, found = check_liveness(machine)
        answers.update((bool(p.counted), found[p.name].outcome) for p in machine.properties if p.kind.is_liveness)

    agree()
    for counts_actions in (False, True):
        assert answers[counts_actions, Outcome.HOLDS]
        assert answers[counts_actions, Outcome.VIOLATED]


@pytest.mark.extended
def test_a_proof_needs_every_run_to_end() -> None:
    proof = gangproof.prove(flopping, once=True, any_size=True, only="preemption_stops,no_flopping")
    assert proof.outcome is Outcome.HOLDS
    assert gangproof.prove(flopping, any_size=True, only="no_flopping").outcome is Outcome.VIOLATED
