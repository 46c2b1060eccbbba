"""If an answer mentions a violation that the user has not excused, its exit status is not 0."""

from dataclasses import dataclass, replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from model.language import Machine, Sort, all_, by_size, count_, require, sum_, weak
from tests.helpers.samples import example_count


class Job(Sort):
    """A gang."""


FLAWS = ("three gangs", "no quota", "switch", "scope", "second gang")
"""Each says what it takes to exceed the quota."""


@dataclass(frozen=True, kw_only=True)
class Design:
    """A pool whose gangs start whole. Without `rejects_misfits`, a gang that is larger than the quota is stuck."""

    flaw: str | None = None
    rejects_misfits: bool = True
    has_end: bool = True
    has_heartbeat: bool = False
    has_liveness: bool = False
    main: str = "no_partial_gang"
    known: tuple[str, ...] = ()

    def spec(self):
        flaw, design = self.flaw, self

        def pool(jobs: int = 2, size: int = 3, quota: int = 4, is_checked: bool = True) -> Machine:
            if design.rejects_misfits and size > quota > 0:
                raise ValueError("a gang must fit")
            m = Machine("pool")
            m.sort(Job, jobs)
            pods = m.variable("pods", Job, by_size(lambda: range(size + 1)), init=0)
            runs = m.variable("runs", Job, bool, init=False)
            done = m.variable("done", Job, bool, init=False)
            limit = m.constant("limit", Job, quota)

            def used():
                return sum_(pods[k] for k in Job)

            @m.action
            def start(j: Job):
                fits = (used() + size <= quota) | (limit[j] == 0)  # 0 means that no quota is set
                if flaw == "three gangs":
                    fits = fits | (count_(~done[k] for k in Job) >= 3)
                if flaw == "scope":
                    fits = fits | (limit[j] == 5)
                is_free = flaw == "second gang" or (flaw == "switch" and not is_checked)
                require(~runs[j], ~done[j], fits | (is_free & (limit[j] >= 0)))
                runs[j] = True
                pods[j] = size

            @m.action
            def finish(j: Job):
                require(runs[j])
                runs[j] = False
                pods[j] = 0
                done[j] = design.has_end

            if design.has_heartbeat:
                beat = m.scalar("beat", bool, init=False)

                @m.action
                def heartbeat():
                    beat.next = ~beat

            if design.has_end:

                @m.terminal
                def all_done():
                    return all_(done[j] for j in Job)

            if design.has_liveness:

                @m.eventually(fairness=[weak(start)])
                def some_gang_runs():
                    return count_(runs[j] for j in Job) > 0

            @m.always
            def within_quota():
                is_unset = all_(limit[j] == 0 for j in Job)
                return used() <= quota if flaw == "no quota" else (used() <= quota) | is_unset

            @m.always
            def no_partial_gang():
                return all_(~runs[j] | (pods[j] == size) for j in Job)

            m.scope("roomy", "A second gang almost fits.", quota=5)
            m.main(design.main)
            m.known_violation(*design.known)
            return m

        return pool


designs = st.builds(
    Design,
    flaw=st.none() | st.sampled_from(FLAWS),
    rejects_misfits=st.booleans(),
    has_end=st.booleans(),
    has_heartbeat=st.booleans(),
    has_liveness=st.booleans(),
    main=st.sampled_from(["no_partial_gang", "within_quota"]),
    known=st.sampled_from([(), (), ("within_quota",), ("deadlock_free",)]),
)


def mentioned(told):
    """Return the properties that any part of the JSON ``told`` calls violated."""
    if isinstance(told, list | tuple):
        return set().union(*map(mentioned, told))
    if not isinstance(told, dict):
        return set()
    names = {*told.get("violated", ()), *told.get("left_out_violated", ())}
    if told.get("verdict") == "violated" and "kind" in told:
        names.add(told["name"])
    if told.get("new") == "violated" and "change" in told:
        names.add(told["name"])
    for listed in (*told.get("undeclared", ()), *told.get("broken_scopes", ())):
        names.update(listed["properties"])
    return names | mentioned(list(told.values()))


def assert_rule(result, excused):
    unexcused = mentioned(gangproof.to_json(result)) - set(excused)
    assert not unexcused or result.exit_status != 0, f"{unexcused}\n{result}"
    return unexcused


def run_everything(design, only):
    spec, right = design.spec(), replace(design, flaw=None).spec()
    unselected = {"within_quota", "some_gang_runs", "no_partial_gang"} - {only} if only else set()
    excused = {*design.known, *unselected}

    plain = assert_rule(gangproof.check(spec, only=only), excused)
    scoped = assert_rule(gangproof.check(spec, only=only, scopes=True), excused)
    drawn = gangproof.check(spec, only=only, draws=12)
    assert plain <= scoped <= assert_rule(drawn, excused)

    # The design itself says what there is to find, so an answer cannot pass by keeping quiet.
    has_flaw = design.flaw is not None and "within_quota" not in excused
    has_waiting_misfits = not design.rejects_misfits and design.flaw != "second gang"
    is_stuck = has_waiting_misfits and not design.has_heartbeat and "deadlock_free" not in excused
    if has_flaw or is_stuck:
        assert drawn.exit_status == 1, drawn
    if design.flaw is None and design.rejects_misfits:
        assert drawn.exit_status == 0, drawn

    # A diff judges only the change, which here concerns only the quota.
    changed = gangproof.diff(right, spec, only=only, draws=12)
    broken = assert_rule(changed, {*unselected, "deadlock_free", "some_gang_runs"})
    if has_flaw:
        assert "within_quota" in broken, changed
        assert changed.exit_status != 0, changed

    proof = gangproof.prove(spec, only=only, any_values=True)
    assert_rule(proof, {*excused, "deadlock_free"} if only else excused)


@pytest.mark.extended
@settings(max_examples=example_count(3, full=60), deadline=None)
@given(designs, st.sampled_from([None, None, "within_quota", "no_partial_gang"]))
def test_no_answer_is_green_beside_a_violation(design, only):
    run_everything(design, only)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "design",
    [*(Design(flaw=flaw) for flaw in FLAWS), Design(rejects_misfits=False, has_end=False)],
    ids=[*FLAWS, "stuck without an end"],
)
def test_each_kind_of_violation_counts(design):
    run_everything(design, only=None)
