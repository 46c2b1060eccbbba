"""The other parts of gangproof on a spec in plain Python: variations, listings, mutants, exports and proofs."""

import enum
import re
from dataclasses import replace

import pytest

import gangproof
from model.difference.declarations import edits_between
from model.explain.listing import listing
from model.explore import explore
from model.language import Machine, Sort, SpecError, Variation, require, sum_, when
from model.language.printing.helpers import wording_of_explanations
from model.language.storage.digest import digest
from model.language.terms.definitions import as_written
from model.mutants.generation import generate
from tests.helpers.model.plain_python import Program, machine_of


class Job(Sort):
    """A gang."""


Phase = enum.Enum("Phase", "WAITING RUNNING")


def pool(jobs: int = 2, size: int = 2, slots: int = 4, checks_slots: bool = True) -> Machine:
    m = Machine("pool")
    m.sort(Job, jobs)
    held = m.variable("held", Job, range(9), init=0)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)

    def used():
        total = 0
        for j in Job:
            total += held[j]
        return total

    @m.action
    def take(j: Job):
        require(held[j] < size and (not checks_slots or used() < slots))
        if held[j] > size:  # no run comes here
            return
        held[j] += 1
        if held[j] == size:
            phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        require(phase[j] is Phase.RUNNING)
        held[j], phase[j] = 0, Phase.WAITING

    @m.always
    def slots_are_enough():
        return used() <= slots

    return m


def cycle(size: tuple[int, ...] = (2, 1, 2), slots: int = 3) -> Machine:
    m = Machine("cycle")
    m.sort(Job, len(size), ordered=True)
    need = m.constant("need", Job, size)
    runs = m.variable("runs", Job, bool, init=False)

    def fits(j, chosen):
        return need[j] + sum(need[k] for k in Job if runs[k] or k in chosen) <= slots

    @m.action
    def schedule():
        chosen = []
        for j in sorted((k for k in Job if not runs[k]), key=lambda k: -need[k]):
            if fits(j, chosen):
                chosen.append(j)
        require(chosen)
        for j in chosen:
            runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def slots_are_enough():
        return sum(need[j] for j in Job if runs[j]) <= slots

    return m


@pytest.mark.extended
def test_a_branch_that_no_run_takes_is_not_vacuous():
    assert gangproof.check(pool).exit_status == 0


def test_a_variation_drops_one_operand_of_and():
    new = Variation(pool(slots=3)).drop_guard("take", "used()")
    assert explore(new).coverage.distinct_states == explore(pool(slots=3, checks_slots=False)).coverage.distinct_states


@pytest.mark.extended
def test_a_variation_may_be_plain_python():
    plain = Variation(pool()).add_guard("take", lambda j: j is not None and not any(k != j for k in Job))
    assert explore(plain).coverage.distinct_states == 1
    replaced = Variation(pool(slots=3)).replace_helper("used", lambda old: old() if old() < 2 else 2)
    assert explore(replaced).coverage.distinct_states == explore(pool(slots=4)).coverage.distinct_states


def test_the_replacement_of_a_helper_may_pass_arguments_to_the_old_one():
    alone = Variation(cycle()).replace_helper("fits", lambda old, j, chosen: old(j, chosen) and old(j, [*Job]))
    assert explore(alone).coverage.distinct_states == 1


def test_a_write_that_later_statements_read_cannot_be_dropped_alone():
    with pytest.raises(SpecError, match=r"whole action .*again"):
        Variation(pool()).drop_write("take", "held")


def test_plain_python_in_a_helper_does_not_change_the_meaning_of_a_loop_in_core_words():
    m = Machine("core")
    m.sort(Job, 2, ordered=True)
    held = m.variable("held", Job, range(9), init=0)

    def total():
        return sum_(held[k] for k in Job)

    @m.action
    def level():
        for j in Job:
            with when(total() < 3):
                held[j] += 1

    with pytest.raises(SpecError, match=r"whole action .*again"):
        Variation(m).replace_helper("total", lambda: sum(held[k] for k in Job))


def test_a_listing_quotes_a_cycle_until_a_variation_edits_it():
    def lines(machine):
        return [line.strip() for part in listing(machine)["schedule"].parts for line in part.lines]

    assert "chosen.append(j)" in lines(cycle())
    assert "chosen.append(j)" not in lines(Variation(cycle()).drop_guard("schedule", "chosen"))


def greedy(size: tuple[int, ...] = (2, 1, 2), slots: int = 3, is_careful: bool = True) -> Machine:
    m = Machine("greedy")
    m.sort(Job, len(size), ordered=True)
    need = m.constant("need", Job, size)
    runs = m.variable("runs", Job, bool, init=False)

    def fits(j, chosen):
        return need[j] + sum(need[k] for k in chosen) <= slots + (not is_careful)

    @m.action
    def schedule():
        chosen = []
        for j in Job:
            if not runs[j] and fits(j, chosen):
                chosen.append(j)
        require(chosen, not any(runs[j] for j in Job))
        for j in chosen:
            runs[j] = True

    @m.action
    def place():
        placed = 0
        for _ in range(8):
            if placed < 2 and any(runs[j] and need[j] > placed for j in Job):
                placed += 1 + placed % 2
        require(placed > sum(need[j] for j in Job if runs[j]) - 3)
        for j in Job:
            runs[j] = False

    @m.always
    def slots_are_enough():
        return sum(need[j] for j in Job if runs[j]) <= slots

    return m


GENERATED_NAME = re.compile(r"\b(condition|result|value|is_present|[a-z]+_\d+)\b")


@pytest.mark.extended
def test_an_explanation_tells_each_pass_in_the_users_names():
    text = str(gangproof.check(greedy, size=(2, 2, 1), is_careful=False, only=["slots_are_enough"]))
    assert "for job2: chosen[job2] = true" in text
    assert not GENERATED_NAME.search(text)


def test_the_value_of_an_unrolled_loop_has_the_users_name():
    machine = greedy()
    text = wording_of_explanations(machine).text(as_written(machine.actions[1].guards[0].condition), {})
    assert "placed" in text
    assert not GENERATED_NAME.search(text)


def test_a_diff_quotes_the_changed_lines_of_a_cycle():
    old = Program("for j in Job:\n    if need[j] <= free:\n        free.next -= need[j]")
    new = replace(old, body=old.body.replace("<=", "<"))
    (edit,) = edits_between(machine_of(old), machine_of(new))
    assert [line.split() for line in edit.lines] == [
        ["-", "if", "need[j]", "<=", "free:"],
        ["+", "if", "need[j]", "<", "free:"],
    ]


class CycleDriver:
    """The scheduler of `cycle`, at its defaults."""

    inputs = ("schedule", "finish")

    def __init__(self):
        self.need, self.running = {"job1": 2, "job2": 1, "job3": 2}, set()

    def perform(self, action, job=None):
        if action == "finish":
            self.running.remove(job)
            return
        for name in sorted(self.need, key=self.need.get, reverse=True):
            if sum(self.need[other] for other in {*self.running, name}) <= 3:
                self.running.add(name)

    def observed(self):
        return {f"runs[{name}]": name in self.running for name in self.need}


@pytest.mark.extended
def test_a_driver_is_compared_with_a_cycle(tmp_path, monkeypatch):
    class Lazy(CycleDriver):
        def perform(self, action, job=None):
            super().perform(action, job)
            self.running.discard("job2")

    monkeypatch.chdir(tmp_path)
    assert gangproof.fuzz_driver(cycle(), CycleDriver, inputs=20).exit_status == 0
    assert gangproof.fuzz_driver(cycle(), Lazy, inputs=20).exit_status == 1


@pytest.mark.extended
def test_the_certificate_of_a_cycle_is_verified(tmp_path):
    file = tmp_path / "cycle.smt2"
    assert gangproof.prove(cycle, only=["slots_are_enough"], certificate=file).exit_status == 0
    assert gangproof.verify_certificate(file, cycle).exit_status == 0
    assert gangproof.verify_certificate(file, cycle, slots=4).exit_status == 1


def test_a_listing_shows_an_element_and_a_helper_as_they_are_written():
    body = "require(holder == a and sum_(twice(j) for j in Job) > 0)\nholder.next = None"
    machine = machine_of(Program(body, helpers="def twice(j):\n    return 2 * held[j]"))
    text = "\n".join(line for part in listing(machine)["act"].parts for line in part.lines)
    assert "holder == a" in text
    assert "twice(j)" in text
    assert "holder[" not in text


def test_mutants_name_the_users_source():
    changes = {mutant.mutation.change for mutant in generate(pool())}
    assert {"drop the condition `held[j] < size`", "drop the write `held[j] += 1`"} <= changes


def test_the_digest_is_the_same_in_each_build():
    assert digest(cycle()) == digest(cycle())


@pytest.mark.extended
def test_an_action_without_a_sequence_is_proved_for_any_size(tmp_path):
    file = tmp_path / "pool.smt2"
    assert gangproof.prove(pool, any_size=True, only=["slots_are_enough"], certificate=file).exit_status == 0
    assert gangproof.verify_certificate(file, pool).exit_status == 0


def test_an_edited_file_is_not_translated_in_place_of_the_code_that_runs(tmp_path):
    text = (
        "from model.language import *\n"
        "def spec():\n"
        "    m = Machine('edited')\n"
        "    x = m.scalar('x', range(3), init=0)\n"
        "    @m.action\n"
        "    def step():\n"
        "        x.next = 1 if x < 2 else 0\n"
    )
    file, names = tmp_path / "edited.py", {}
    file.write_text(text.replace("< 2", "< 1"))
    exec(compile(text, file, "exec"), names)  # noqa: S102
    with pytest.raises(SpecError, match="has changed"):
        names["spec"]()


def streak(jobs: int = 2) -> Machine:
    m = Machine("streak")
    m.sort(Job, jobs, ordered=True)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def toggle(j: Job):
        runs[j] = not runs[j]

    @m.always
    def streak_is_short():
        length = 0
        for j in Job:
            length = length + 1 if runs[j] else 0
        return length < 40

    return m


@pytest.mark.extended
def test_an_unrolled_loop_is_not_proved_for_other_sizes():
    assert gangproof.prove(streak, any_size=True, only=["streak_is_short"]).exit_status != 0
