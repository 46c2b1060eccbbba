"""`diff --draws` finds what a change makes worse at other sizes, and nothing that was as bad before."""

import json
import shlex

import pytest

import gangproof
from gangproof import Outcome, UserError, cli
from model.language import Machine, Sort, all_, ite, require, sum_

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


def pool(jobs: int = 2, quota: int = 2) -> Machine:
    m = Machine("pool")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=False)

    def used():
        return sum_(ite(runs[j], 1, 0) for j in Job)

    @m.action
    def start(j: Job):
        require(~runs[j], fits=used() < quota)
        runs[j] = True

    @m.action
    def stop(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def within_quota():
        return used() <= quota

    return m


def unlimited(**sizes):
    return gangproof.vary(pool, **sizes).drop_guard("start", "fits")


def one_too_many(quota: int = 2, **sizes):
    new = unlimited(quota=quota, **sizes)
    return new.add_guard("start", lambda j: new.state.used() <= quota)


def weakened(**sizes):
    new = unlimited(**sizes).remove("within_quota")

    @new.always
    def within_quota():
        return ~all_(new.state.runs[j] & ~new.state.runs[j] for j in Job)

    return new


def unlimited_where_all_fit(jobs: int = 2, quota: int = 2):
    if jobs > quota:
        raise ValueError("too many jobs")
    return unlimited(jobs=jobs, quota=quota)


@pytest.mark.slow
def test_the_command_finds_the_size_and_says_how_to_repeat_it(capsys):
    words = ["diff", f"{__file__}:pool", f"{__file__}:unlimited", "quota=2"]
    assert cli.run([*words, "--draws", "10", "--json"]) == 1
    found = json.loads(capsys.readouterr().out)
    assert [part["new"]["parameters"]["jobs"] for part in found["scopes"]] == [2, 3]
    assert cli.run([*words, "--draws", "10"]) == 1
    repeat = capsys.readouterr().out.partition("To repeat it:")[2].split("\n\n")[0]
    assert cli.run(shlex.split(repeat)[1:]) == 1


@pytest.mark.parametrize("specs", [(unlimited,), (pool, weakened), (unlimited_where_all_fit, unlimited)])
def test_a_variation_a_weaker_statement_and_a_newly_accepted_set_break_the_property(specs):
    assert gangproof.diff(*specs, quota=2, draws=10).broke == ("within_quota",)


def test_a_fault_that_the_old_spec_has_too_is_no_finding():
    found = gangproof.diff(unlimited, one_too_many, jobs=4, draws=10)
    assert (found.outcome, found.draws.explored > 3) == (Outcome.HOLDS, True)


def test_the_headline_names_what_both_specs_violate_only_at_a_drawn_set():
    found = gangproof.diff(unlimited, one_too_many, quota=2, draws=10)
    assert (found.exit_status, found.label, found.still_violated) == (0, "NO WORSE", ("within_quota",))
    assert found.reason.startswith("the new spec still violates within_quota")
    assert "jobs=3" in found.drawn.place.command


def test_a_repair_that_works_only_at_the_declared_sizes_has_not_healed():
    def old(jobs: int = 2):
        return unlimited(jobs=jobs, quota=1)

    def new(jobs: int = 2):
        return pool(jobs, quota=1) if jobs <= 2 else old(jobs)

    found = gangproof.diff(old, new, draws=10)
    assert (found.exit_status, found.label, found.healed) == (0, "BETTER", ())
    assert found.reason.startswith("the change fixes within_quota in some configurations")


def test_a_statement_that_is_weaker_only_at_other_sizes_is_checked_as_it_was():
    def generous(jobs: int = 3, quota: int = 2):
        new, limit = unlimited(jobs=jobs, quota=quota).remove("within_quota"), quota + max(0, jobs - 3)
        new.add_guard("start", lambda: new.state.used() < limit)

        @new.always
        def within_quota():
            return new.state.used() <= limit

        return new

    assert gangproof.diff(generous, generous, draws=20)
    assert gangproof.diff(lambda jobs=3, quota=2: pool(jobs, quota), generous, draws=20).broke == ("within_quota",)


def test_a_fault_at_a_set_where_the_old_spec_crashes_is_undecided():
    def brittle(jobs: int = 2):
        return pool(jobs, quota=[2, 2, 2][jobs])

    found = gangproof.diff(brittle, lambda jobs=2: unlimited(jobs=jobs), draws=10)
    assert found.outcome is Outcome.UNKNOWN
    assert "the new spec violates within_quota at jobs=" in found.reason


def test_a_notebook_names_the_argument_and_the_terminal_the_option():
    found = gangproof.diff(pool, pool, quota=1)
    assert "pass draws=100" in found._repr_html_()
    assert "add --draws 100" in " ".join(str(found).split())


def test_an_assumption_leaves_out_the_faulty_sets_and_may_exclude_the_defaults():
    found = gangproof.diff(pool, unlimited, draws=10, assume="jobs < quota")
    assert (found.outcome, found.new.assumption, found.draws.explored > 0) == (Outcome.HOLDS, "jobs < quota", True)


def test_a_limit_gives_unknown():
    assert gangproof.diff(pool, unlimited, draws=10, time_limit=1e-9).outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(
    ("old", "options", "cause"),
    [
        (pool, {"quota": gangproof.Between(1, 2)}, "range"),
        (pool, {"refines": True}, "refines"),
        (pool, {"draws": -1}, "at least 0"),
        (pool(), {}, "`draws`"),
    ],
)
def test_bad_input_is_refused(old, options, cause):
    with pytest.raises(UserError, match=cause):
        gangproof.diff(old, unlimited, **{"draws": 5, **options})


@pytest.mark.slow
def test_the_draws_count_the_sets_that_a_repair_heals_and_those_that_its_revert_breaks():
    repair, revert = (
        gangproof.diff(*specs, draws=20, assume="quota > 0") for specs in [(unlimited, pool), (pool, unlimited)]
    )
    assert (repair.exit_status, repair.healed, repair.effect.is_none) == (0, ("within_quota",), False)
    assert (revert.exit_status, revert.broke) == (1, ("within_quota",))
    for found, change in ((repair, "healed"), (revert, "broke")):
        directions = gangproof.to_json(found)["directions"]
        (example,) = directions["properties"]
        assert (example["change"], 1 < example["sets"] < directions["sets"]) == (change, True)
        assert gangproof.check(unlimited, **example["at"]).outcome is Outcome.VIOLATED


def test_the_draws_search_the_old_spec_for_a_rare_fault():
    def rarely_wrong(jobs: int = 2, quota: int = 2):
        return unlimited(jobs=jobs, quota=quota) if (jobs, quota) == (4, 3) else pool(jobs, quota)

    assert gangproof.diff(rarely_wrong, pool, draws=40, assume="quota > 0").healed == ("within_quota",)
