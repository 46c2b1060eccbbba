"""A proof is not green beside a fault that its searches have seen, nor because of a step that changes nothing."""

import pytest

import gangproof
from gangproof import Outcome
from model.language import Machine, Sort, all_, by_size, count_, in_order, ite, require, sum_, then, when

pytestmark = pytest.mark.extended


class Job(Sort):
    """A gang."""


class Queue(Sort):
    """It has a quota."""


def finishing(*, has_cycle: bool, beside: str = "", heartbeat: str = ""):
    """Return a spec whose jobs finish one by one. ``beside`` adds a violation outside its main property."""

    def spec(jobs: int = 2, quota: int = 1) -> Machine:
        m = Machine("finishing")
        m.sort(Job, jobs)
        done = m.variable("done", Job, bool, init=False)
        used = m.scalar("used", by_size(lambda: range(quota + 1)), init=0)

        @m.action
        def finish(j: Job):
            require(~done[j])
            if beside == "deadlock" or heartbeat in ("hides", "flips"):
                require(all_(~done[k] for k in Job))
            if heartbeat.endswith("hides at large sizes"):
                require(count_(done[k] for k in Job) < 40)
            if heartbeat == "flips, and hides at three jobs":
                require(count_(done[k] for k in Job) < 2)
            done[j] = True
            if has_cycle:
                then()
            used.next = quota

        if heartbeat:
            pulse = m.scalar("pulse", bool, init=False)

            @m.action
            def beat():
                pulse.next = ~pulse if heartbeat.startswith("flips") else pulse

        if not beside.startswith("no end"):

            @m.terminal
            def all_done():
                return all_(done[j] for j in Job)

        @m.always
        def within_quota():
            return used <= quota

        if beside in ("invariant", "known"):

            @m.always
            def nothing_is_done():
                return all_(~done[j] for j in Job)

        if beside == "known":
            m.known_violation("nothing_is_done")
        if beside == "no end, but a goal":

            @m.eventually(fairness=[m.progress()])
            def finishes(j: Job):
                return done[j]

            m.main(finishes)
        m.main(within_quota)
        return m

    return spec


@pytest.mark.extended(only=["done-True", "free-True"])
@pytest.mark.parametrize("has_cycle", [False, True])
@pytest.mark.parametrize(
    ("beside", "name"),
    [("invariant", "nothing_is_done"), ("deadlock", "deadlock_free"), ("no end", "deadlock_free")],
)
def test_a_bare_proof_is_red_like_check_if_it_sees_another_property_fail(has_cycle, beside, name):
    spec = finishing(has_cycle=has_cycle, beside=beside)
    proof = gangproof.prove(spec, any_values=True)
    assert proof.exit_status == gangproof.check(spec).exit_status == 1
    assert proof.first_violation.name == name
    assert proof["within_quota"]
    assert name not in proof.left_out


@pytest.mark.slow
def test_a_proved_goal_for_each_job_says_where_a_run_may_end():
    proof = gangproof.prove(finishing(has_cycle=False, beside="no end, but a goal"), any_values=True)
    assert proof.outcome is Outcome.HOLDS
    assert "deadlock_free" in proof.left_out


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("beside", "only"),
    [("known", None), ("no end", "within_quota"), ("invariant", "within_quota")],
)
def test_a_violation_that_the_spec_or_the_user_expects_leaves_the_proof_green(beside, only):
    proof = gangproof.prove(finishing(has_cycle=False, beside=beside), any_values=True, only=only)
    assert proof.outcome is Outcome.HOLDS
    assert proof.to_json()["left_out_violated"]


@pytest.mark.extended(only=["one size", "unknown-every value", "flips-unknown-any"])
@pytest.mark.parametrize(
    ("has_cycle", "options"),
    [(False, {}), (False, {"any_values": True}), (True, {"any_values": True})],
    ids=["one size", "any size", "every value"],
)
@pytest.mark.parametrize(
    ("heartbeat", "outcome"), [("hides", Outcome.UNKNOWN), ("flips", Outcome.UNKNOWN), ("harmless", Outcome.HOLDS)]
)
def test_a_heartbeat_earns_no_proof_of_deadlock_freedom(has_cycle, options, heartbeat, outcome):
    spec = finishing(has_cycle=has_cycle, heartbeat=heartbeat)
    assert gangproof.check(spec).outcome is outcome
    assert gangproof.prove(spec, only="deadlock_free", **options).outcome is outcome


@pytest.mark.slow
def test_a_heartbeat_does_not_put_an_invariant_of_a_cycle_in_doubt():
    spec = finishing(has_cycle=True, heartbeat="hides")
    assert gangproof.prove(spec, any_values=True, only="within_quota").outcome is Outcome.HOLDS


def test_a_flipping_heartbeat_hides_no_deadlock_at_sizes_that_are_not_drawn():
    hiding = finishing(has_cycle=False, heartbeat="flips, and hides at large sizes")
    assert gangproof.prove(hiding, only="deadlock_free", any_values=True).outcome is Outcome.UNKNOWN


@pytest.mark.parametrize("options", [{"any_size": True}, {"any_values": ["quota"]}], ids=str)
def test_a_narrower_proof_counts_a_violation_too(options):
    assert gangproof.prove(finishing(has_cycle=False, beside="deadlock"), **options).exit_status == 1


def two_queues(size: tuple[int, ...] = (1, 2), queue: tuple[int, ...] = (0, 1), quota: int = 2) -> Machine:
    """The cycle compares each gang alone with the quota of its queue. At the defaults, each queue has one gang."""
    m = Machine("two_queues")
    m.sort(Job, len(size), ordered=True)
    m.sort(Queue, 2)
    need, home = m.constant("need", Job, size), m.mapping("home", Job, Queue, queue)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def admit():
        for j in in_order(Job):
            with when(need[j] <= quota):
                runs[j] = True

    @m.terminal
    def settled():  # intended
        return count_(runs[j] for j in Job) >= 0

    @m.always
    def within_quota():
        return all_(sum_(ite(runs[j] & (home[j] == q), need[j], 0) for j in Job) <= quota for q in Queue)

    @m.always
    def each_fits():
        return all_(~runs[j] | (need[j] <= quota) for j in Job)

    m.main(within_quota, each_fits)
    return m


def test_a_certificate_leaves_out_what_the_draws_have_violated(tmp_path):
    proof = gangproof.prove(two_queues, any_values=True, certificate=tmp_path / "proof.smt2")
    assert proof["within_quota"].outcome is Outcome.VIOLATED
    assert proof.certificate.claims == ("each_fits",)
    assert "within_quota" not in (tmp_path / "proof.smt2").read_text()
    assert gangproof.verify_certificate(tmp_path / "proof.smt2", two_queues)


def test_a_heartbeat_hides_no_deadlock_beyond_the_explored_states():
    hiding = finishing(has_cycle=False, heartbeat="hides at large sizes")
    assert gangproof.prove(hiding, only="deadlock_free", any_values=True).outcome is Outcome.UNKNOWN
    for heartbeat, outcome in [("hides", Outcome.UNKNOWN), ("harmless", Outcome.HOLDS)]:
        spec = finishing(has_cycle=False, heartbeat=heartbeat)
        assert gangproof.prove(spec, only="deadlock_free", samples=1, jobs=4).outcome is outcome


@pytest.mark.extended(only=["unknown-True"])
@pytest.mark.parametrize("has_cycle", [False, True])
@pytest.mark.parametrize(
    ("heartbeat", "outcome"), [("flips, and hides at three jobs", Outcome.UNKNOWN), ("flips harmlessly", Outcome.HOLDS)]
)
def test_a_flipping_heartbeat_hides_no_deadlock_at_other_sizes(has_cycle, heartbeat, outcome):
    spec = finishing(has_cycle=has_cycle, heartbeat=heartbeat)
    assert gangproof.check(spec)
    assert gangproof.check(spec, jobs=3).outcome is outcome
    assert gangproof.prove(spec, only="deadlock_free", any_values=True).outcome is outcome


def retrying(jobs: int = 2, slots: int = 2) -> Machine:
    """Slots are never given back. Only a job that is refused retries, so there is no loop while all jobs fit."""
    m = Machine("retrying")
    m.sort(Job, jobs)
    done = m.variable("done", Job, bool, init=False)
    backoff = m.variable("backoff", Job, bool, init=False)

    @m.action
    def attempt(j: Job):
        require(~done[j])
        fits = count_(done[k] for k in Job) < slots
        done[j] = fits
        backoff[j] = ~fits & ~backoff[j]

    @m.terminal
    def all_done():
        return all_(done[j] for j in Job)

    return m


def test_a_retry_hides_no_deadlock_at_sizes_where_it_begins_to_loop():
    assert gangproof.check(retrying)
    assert gangproof.check(retrying, jobs=3).outcome is Outcome.UNKNOWN
    assert gangproof.prove(retrying, only="deadlock_free", any_size=True).outcome is Outcome.UNKNOWN


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("slots", "outcome"), [(19, Outcome.UNKNOWN), (20, Outcome.HOLDS)])
def test_a_retry_hides_no_deadlock_in_a_machine_that_is_too_large_to_explore(slots, outcome):
    assert gangproof.prove(retrying, only="deadlock_free", jobs=20, slots=slots).outcome is outcome


@pytest.mark.slow
def test_the_certificate_of_a_cycle_is_written_although_the_draws_use_up_the_time(tmp_path):
    lines = []
    file = tmp_path / "proof.smt2"
    spec = finishing(has_cycle=True)

    def has_begun_to_draw():
        return any(line.startswith("looking for a counterexample") for line in lines)

    proof = gangproof.prove(spec, any_values=True, certificate=file, progress=lines.append, stop=has_begun_to_draw)
    assert has_begun_to_draw()
    assert proof.certified
    assert gangproof.verify_certificate(file, spec)


def test_results_keep_the_attributes_that_the_last_release_had():
    spec = finishing(has_cycle=False)
    checked = gangproof.check(spec, strict=True)
    assert ([marked.name for marked in checked.main], checked.changes) == (["within_quota"], ())
    assert (checked.strict, checked.vacuity) == (True, None)
    changed = gangproof.diff(spec, finishing(has_cycle=False, beside="deadlock"))
    assert (len(changed.edits), changed.scope, changed.assumption) == (1, None, "")
    proof = gangproof.prove(spec)
    assert (proof.length, proof.searches, proof.unbounded) == (proof.to_json()["length"], (), {})
