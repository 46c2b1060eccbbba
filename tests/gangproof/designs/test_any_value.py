"""`prove --any` for a spec with a scheduling cycle: every value, at fixed numbers of elements."""

import enum
import functools
import inspect

import pytest

import gangproof
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.errors import UserError
from model.language import (
    Machine,
    Sort,
    all_,
    any_,
    by_size,
    count_,
    implies,
    in_order,
    ite,
    require,
    sum_,
    then,
    weak,
    when,
)
from model.results.progress_lines import Notice
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended


class Job(Sort):
    """A gang."""


class Queue(Sort):
    """A queue with a quota."""


class Slip(enum.Enum):
    """A variant of one of the two specs below."""

    NONE = enum.auto()
    ROUNDING = enum.auto()
    THIRD_JOB = enum.auto()
    SHARED_QUEUE = enum.auto()
    NEVER = enum.auto()
    ONLY_EMPTY = enum.auto()
    REJECTED = enum.auto()
    BRANCH = enum.auto()
    BEYOND_THE_CONSTANTS = enum.auto()
    FIXED_RANGE = enum.auto()
    TRIVIAL = enum.auto()
    NO_CASE = enum.auto()
    INITIALLY = enum.auto()
    UNCHECKED = enum.auto()


def admission(
    size: tuple[int, ...] = (1, 2),
    queue: tuple[int, ...] = (0, 1),
    quota: tuple[int, ...] = (2, 2),
    slip: Slip = Slip.NONE,
) -> Machine:
    """A cycle admits each job that fits into its queue. A counter has the usage of each queue."""
    m = Machine("admission")
    m.sort(Job, len(size), ordered=True)
    m.sort(Queue, len(quota))
    need, limit = m.constant("need", Job, size), m.constant("limit", Queue, quota)
    home = m.mapping("home", Job, Queue, queue)
    runs = m.variable("runs", Job, bool, init=False)

    def used(q):
        return sum_(ite(runs[k] & (home[k] == q), need[k], 0) for k in Job)

    def fits(j):
        room = limit[home[j]] - used(home[j])
        return {
            Slip.NONE: need[j] <= room,
            Slip.ROUNDING: need[j] <= room + limit[home[j]] // 1000,
            Slip.THIRD_JOB: (need[j] <= room) | (count_(runs[k] for k in Job) == 2),
            Slip.SHARED_QUEUE: need[j] <= limit[home[j]],
            Slip.NEVER: (need[j] <= room) & (need[j] > limit[home[j]]),
            Slip.ONLY_EMPTY: (need[j] <= room) & (need[j] == 0),
        }[slip]

    @m.action
    def cycle():
        require(any_(~runs[j] & fits(j) for j in Job))
        for j in in_order(Job):
            with when(~runs[j] & fits(j)):
                runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def within_quota():
        return all_(used(q) <= limit[q] for q in Queue)

    @m.eventually(fairness=[weak(cycle)])
    def settles():
        return ~m.enabled(cycle)

    m.main(within_quota)
    return m


def counter(quota: int = 2, is_checked: bool = True, slip: Slip = Slip.NONE) -> Machine:
    m = Machine("counter")
    if slip is Slip.REJECTED and quota >= 10:
        raise ValueError("the quota has one digit")
    limit = quota
    if slip in (Slip.BRANCH, Slip.REJECTED) and quota == 77:
        limit = quota + 1
    if slip is Slip.BEYOND_THE_CONSTANTS:
        limit = quota // 2**41 + 2
    amounts = range(6) if slip is Slip.FIXED_RANGE else by_size(lambda: range(quota + 3))
    used = m.scalar("used", amounts, init=0)

    @m.action
    def admit():
        used.next += 1
        then()
        require(used <= limit + (0 if is_checked else 1))

    @m.terminal
    def full():
        return used >= limit

    @m.always
    def within_quota():
        if slip is Slip.TRIVIAL:
            return used <= used + quota
        if slip is Slip.NO_CASE:
            return implies(used > quota, used == 0)
        if slip is Slip.INITIALLY:
            return (used > 0) | (used + limit != 1234)
        return used <= (2 if slip is Slip.BEYOND_THE_CONSTANTS else quota)

    m.main(within_quota)
    return m


@pytest.fixture(autouse=True)
def _no_draws(monkeypatch, request):
    """What the proof itself finds must not depend on the draws."""
    if "draws" not in request.node.name:
        monkeypatch.setattr("gangproof.designs.prove.cycles._is_worth_drawing", lambda *_: False)


def prove(spec, **options):
    return gangproof.prove(spec, any_values=True, **options)


def words(answer) -> str:
    return " ".join(str(answer).split())


@pytest.mark.slow
def test_a_proof_names_the_sizes_and_maps_that_it_covers_and_its_certificate_too(tmp_path):
    path = tmp_path / "admission.smt2"
    proof = prove(admission, certificate=path)
    verified = gangproof.verify_certificate(path, admission)
    for answer in (proof, verified):
        assert answer.exit_status == 0
        covered = answer.to_json()["any_size"]
        assert covered["at_sizes"] == [
            {"sorts": {"Job": 3, "Queue": 3}, "fixed": {"queue": [0, 1, 2]}, "open": []},
            {"sorts": {"Job": 2, "Queue": 2}, "fixed": {}, "open": ["queue"]},
        ]
        assert covered["sorts"] == {"Job": [], "Queue": []}
        assert [(value["name"], value["least"], value["most"]) for value in covered["values"]] == [
            ("size", 0, None),
            ("quota", 0, None),
        ]
        assert "3 jobs and 3 queues (queue=0,1,2), or with 2 jobs and 2 queues (any queue)" in words(answer)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("spec", "slip", "parameter", "value"),
    [
        (admission, Slip.ROUNDING, "quota", 1000),
        (admission, Slip.THIRD_JOB, "queue", 2),
        (admission, Slip.SHARED_QUEUE, "queue", None),
        (counter, Slip.BRANCH, "quota", 77),
        (counter, Slip.INITIALLY, "quota", 1234),
    ],
)
def test_a_fault_beyond_the_given_values_is_found_and_its_command_repeats_it(spec, slip, parameter, value):
    claimed = prove(spec, slip=slip)["within_quota"]
    assert claimed.outcome is Outcome.VIOLATED
    found = claimed.found_by.parameters[parameter]
    assert value is None or value == (max(found) if isinstance(found, tuple) else found)
    assert eval(claimed.command).outcome is Outcome.VIOLATED  # noqa: S307


def test_a_value_beyond_the_greatest_constant_is_covered_too():
    assert gangproof.check(counter, slip=Slip.BEYOND_THE_CONSTANTS, quota=2**39).outcome is Outcome.HOLDS
    assert prove(counter, slip=Slip.BEYOND_THE_CONSTANTS).outcome is not Outcome.HOLDS


def test_rejected_values_are_outside_the_claim_and_the_answer_says_so():
    proof = prove(counter, slip=Slip.REJECTED)
    assert proof.outcome is Outcome.HOLDS
    assert [(value.least, value.most) for value in proof.any_size.values] == [(0, 9)]


def test_an_assumption_is_part_of_the_proof_and_of_its_certificate(tmp_path):
    path = tmp_path / "assumed.smt2"
    assert prove(counter, slip=Slip.BRANCH, assume="quota != 77", certificate=path).outcome is Outcome.HOLDS
    verified = gangproof.verify_certificate(path, counter, slip=Slip.BRANCH)
    assert verified.exit_status == 0
    assert "quota != 77" in words(verified)


def test_a_range_that_large_values_leave_is_a_violation():
    proof = prove(counter, slip=Slip.FIXED_RANGE)
    assert proof["values_in_range"].outcome is Outcome.VIOLATED
    assert proof["within_quota"].outcome is Outcome.UNKNOWN


def test_an_index_that_is_none_only_at_some_values_is_a_violation():
    def holder(quota: int = 2) -> Machine:
        m = counter(quota)
        m.sort(Job, 2)
        first, served = m.element("first", Job), m.variable("served", Job, bool, init=False)

        @m.action
        def serve():
            require(m.variables[0] == 9)
            served[first] = True

        return m

    proof = prove(holder)
    assert proof["serve_is_well_defined"].outcome is Outcome.VIOLATED
    assert proof["within_quota"].outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(("spec", "slip"), [(admission, Slip.NEVER), (counter, Slip.TRIVIAL), (counter, Slip.NO_CASE)])
def test_a_proof_that_checks_nothing_is_vacuous(spec, slip):
    assert prove(spec, slip=slip).outcome is Outcome.VACUOUS


@pytest.mark.slow
def test_the_headline_says_if_only_empty_gangs_start():
    assert prove(admission, slip=Slip.ONLY_EMPTY).unreached.fired_only_with_zeros[:2] == ("cycle", "finish")


@pytest.mark.parametrize(("factor", "outcome"), [(-1, Outcome.VACUOUS), (1, Outcome.HOLDS)])
def test_a_cycle_must_do_something_at_some_values(factor, outcome):
    def lazy(quota: int = 2) -> Machine:
        m = counter(quota)
        has_run = m.scalar("has_run", bool, init=False)

        @m.action
        def cycle():
            with when(factor * m.variables[0] > 30):
                has_run.next = True

        return m

    proof = prove(lazy)
    assert proof.outcome is outcome
    assert bool(proof.unreached.not_seen_to_fire) == (outcome is Outcome.VACUOUS)


def test_a_counter_gets_a_lemma_about_the_values():
    def counted(size: tuple[int, ...] = (1, 2), quota: int = 2) -> Machine:
        m = Machine("counted")
        m.sort(Job, len(size), ordered=True)
        need, runs = m.constant("need", Job, size), m.variable("runs", Job, bool, init=False)
        used = m.scalar("used", by_size(lambda: range(quota + 1)), init=0)

        @m.action
        def cycle():
            for j in in_order(Job):
                with when(~runs[j] & (used + need[j] <= quota)):
                    runs[j] = True
                    used.next += need[j]

        @m.action
        def finish(j: Job):
            require(runs[j])
            runs[j] = False
            used.next -= need[j]

        @m.always
        def within_quota():
            return sum_(ite(runs[j], need[j], 0) for j in Job) <= quota

        return m

    proof = prove(counted)
    assert proof["within_quota"].outcome is Outcome.HOLDS
    assert proof["deadlock_free"].outcome is Outcome.UNKNOWN  # if no gang fits, the cycle only idles
    assert proof["within_quota"].lemmas


def test_a_spec_that_keeps_its_first_value_gets_no_proof():
    first = {}

    def remembering(quota: int = 2) -> Machine:
        return counter(first.setdefault("quota", quota), slip=Slip.BRANCH)

    assert prove(remembering).outcome is Outcome.UNKNOWN


def test_a_number_that_cannot_be_open_is_named_or_else_is_refused():
    def listing(quota: int = 2, steps: int = 1) -> Machine:
        return counter(quota + len(range(steps)))

    proof = prove(listing)
    assert proof.outcome is Outcome.HOLDS
    assert [layout.fixed for layout in proof.any_size.at_sizes] == [{"steps": 1}]
    assert "steps" in proof.why_fixed
    assert gangproof.prove(listing, any_values="quota,steps").outcome is Outcome.UNKNOWN


def test_a_property_that_only_some_values_declare_is_proved_only_for_those():
    def partly(quota: int = 2) -> Machine:
        m = counter(quota, slip=Slip.BRANCH)
        if quota > 50:
            m.properties.clear()
        return m

    assert prove(partly)["within_quota"].outcome is Outcome.UNKNOWN
    assert prove(partly, assume="quota <= 50").outcome is Outcome.HOLDS


def test_a_size_without_the_property_is_not_covered():
    def lonely(jobs: int = 1, quota: int = 2) -> Machine:
        m = counter(quota)
        m.sort(Job, jobs)
        if jobs > 1:
            m.properties.clear()
        return m

    assert [layout.sorts for layout in prove(lonely).any_size.at_sizes] == [{"Job": 1}]


def test_the_answer_names_the_length_of_a_tuple_that_is_not_per_element():
    def tiered(tiers: tuple[int, ...] = (1, 2)) -> Machine:
        return counter(sum(tiers), is_checked=len(tiers) < 5)

    proof = prove(tiered)
    assert proof.outcome is Outcome.HOLDS
    assert "len(tiers)=2" in words(proof)


@pytest.mark.slow
def test_the_answer_says_if_all_elements_have_the_same_value():
    def uniform(jobs: int = 2, size: int = 1, quota: int = 2) -> Machine:
        m = counter(quota + size)
        m.sort(Job, jobs)
        m.constant("need", Job, size)
        return m

    assert "size >= 0 (the same for all)" in words(prove(uniform))


def test_a_crash_that_the_draws_meet_is_no_pass():
    def named(jobs: int = 1, quota: int = 2) -> Machine:
        m = counter(quota)
        m.sort(Job, [1, 2][jobs - 1])
        return m

    proof = prove(named)
    assert proof.outcome is Outcome.UNKNOWN
    assert "IndexError" in words(proof)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("last_line", ["within_quota: holds", "with 2 Job", "looking for"])
def test_a_time_limit_in_further_sizes_or_draws_keeps_the_proof(monkeypatch, last_line):
    def sized(jobs: int = 1, quota: int = 2) -> Machine:
        m = counter(quota)
        m.sort(Job, jobs)
        return m

    told = []
    monkeypatch.setattr(Deadline, "spent", property(lambda _: 1000.0 * any(last_line in line for line in told)))
    proof = prove(sized, time_limit=500, progress=told.append)
    assert proof.seconds > 500
    assert proof.outcome is Outcome.HOLDS


def test_no_proof_is_one_for_any_size():
    lines, first = inspect.getsourcelines(counter)
    place = f"test_any_value.py:{first + [line.strip() for line in lines].index('then()')}"
    told = []
    proof = gangproof.prove(counter, any_size=True, progress=told.append)
    assert proof.outcome is Outcome.UNKNOWN
    assert any(isinstance(line, Notice) and place in line for line in told)
    assert place in proof["within_quota"].verdict.how


def test_liveness_is_unknown_after_draws_and_has_a_command():
    proof = prove(admission, only="within_quota,settles", size=(1,), queue=(0,), quota=(1,))
    assert proof["within_quota"].outcome is Outcome.HOLDS
    assert proof["settles"].outcome is Outcome.UNKNOWN
    assert proof.exit_status == 3
    assert eval(proof.beyond.liveness_command).outcome is Outcome.HOLDS  # noqa: S307


def test_draws_overrule_a_proof_if_they_find_a_fault_at_other_sizes():
    def crowded(jobs: int = 1, quota: int = 2) -> Machine:
        m = counter(quota)
        m.sort(Job, jobs)

        @m.always
        def has_few_jobs():
            return (m.variables[0] == 0) | (count_(True for _ in Job) < 3)

        return m

    assert prove(crowded, only="has_few_jobs")["has_few_jobs"].found_by.parameters["jobs"] == 3


def test_a_deadlock_at_which_the_draws_have_stopped_counts():
    def stuck(quota: int = 2) -> Machine:
        m = counter(quota)
        m.terminals.clear()
        return m

    proof = prove(stuck)
    assert proof.outcome is proof["deadlock_free"].outcome is Outcome.VIOLATED
    assert proof["within_quota"]


def test_draws_keep_the_switches_of_the_proof_in_every_scope():
    def with_unchecked_scope(quota: int = 2, is_checked: bool = True) -> Machine:
        m = counter(quota, is_checked)
        m.scope("unchecked", "Without the check.", is_checked=False)
        return m

    proof = prove(with_unchecked_scope)
    assert proof.outcome is Outcome.HOLDS
    assert all(part.verdict.parameters["is_checked"] for part in proof.beyond.search.scopes)


def test_no_answer_advises_a_proof_for_any_size():
    assert "--any" not in str(gangproof.check(counter, draws=2))
    assert not gangproof.prove(counter).for_any_values


# ---- certificates that must not pass


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    path = tmp_path_factory.mktemp("certificate") / "counter.smt2"
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("gangproof.designs.prove.cycles._is_worth_drawing", lambda *_: False)
        assert prove(slipping(Slip.NONE), certificate=path).certified
    return path


def slipping(slip: Slip):
    """`counter` with a slip that no parameter shows."""

    def spec(quota: int = 2) -> Machine:
        m = counter(quota, is_checked=slip is not Slip.UNCHECKED, slip=slip)
        m.parameters = {"quota": quota}
        return m

    return spec


@pytest.mark.extended(only=["False-Slip.BRANCH", "True-Slip.UNCHECKED", "True-Slip.BEYOND"])
@pytest.mark.parametrize(
    "slip", [Slip.UNCHECKED, Slip.BRANCH, Slip.INITIALLY, Slip.FIXED_RANGE, Slip.BEYOND_THE_CONSTANTS]
)
@pytest.mark.parametrize("is_of_other_release", [False, True])
def test_a_certificate_for_a_slipped_spec_is_refused(certificate, tmp_path, slip, is_of_other_release):
    """The checks of another release may differ, so then it is cvc5 that must refuse the lemmas."""
    path = tmp_path / "copy.smt2"
    text = certificate.read_text()
    path.write_text(text.replace("Written by gangproof ", "Written by gangproof 0") if is_of_other_release else text)
    assert gangproof.verify_certificate(path, slipping(Slip.NONE)).exit_status == 0
    assert gangproof.verify_certificate(path, slipping(slip)).exit_status == 1


def test_a_certificate_is_refused_if_some_values_lack_its_property(tmp_path):
    def declaring(is_always_declared: bool):
        def spec(quota: int = 2) -> Machine:
            m = slipping(Slip.NONE)(quota)
            if quota > 50 and not is_always_declared:
                m.properties.clear()
            return m

        return spec

    path = tmp_path / "counter.smt2"
    assert prove(declaring(True), certificate=path).certified
    path.write_text(path.read_text().replace("Written by gangproof ", "Written by gangproof 0"))
    assert gangproof.verify_certificate(path, declaring(True)).exit_status == 0
    assert gangproof.verify_certificate(path, declaring(False)).exit_status == 1


@pytest.mark.parametrize(
    "layout", ["[]", '{"values": {"quota": 1.5}, "open": ["quota"]}', '{"values": {}, "open": []}']
)
def test_a_malformed_layout_is_bad_input(certificate, tmp_path, layout):
    path = tmp_path / "copy.smt2"
    entry = '(set-info :layout "' + layout.replace('"', '""') + '")\n'
    path.write_text(certificate.read_text().replace("(set-info :k", f"{entry}(set-info :k"))
    with pytest.raises(UserError, match=r"copy\.smt2:\d+: a layout"):
        gangproof.verify_certificate(path, slipping(Slip.NONE))


def test_cvc5_retracts_a_proof_that_a_wrong_encoding_has_found(monkeypatch, tmp_path):
    from model.prove.any_value.encoding import OpenEncoding

    @functools.wraps(OpenEncoding.in_domains)
    def only_small(self, state):
        return self.words.every([only_small.__wrapped__(self, state), state[-1] < 1000])

    monkeypatch.setattr(OpenEncoding, "in_domains", only_small)
    assert prove(counter, slip=Slip.INITIALLY).outcome is Outcome.HOLDS
    assert prove(counter, slip=Slip.INITIALLY, certificate=tmp_path / "wrong.smt2").outcome is Outcome.UNKNOWN
    assert not (tmp_path / "wrong.smt2").exists()
