"""A green answer about many sets of values must be true of each set that was looked at."""

from pathlib import Path

import pytest

import gangproof
from gangproof import Between
from gangproof.designs.sweeps import points
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.coverage import audit
from model.language import Machine, require
from model.results.doubts import ResultCode

COUNTER = """
from model.language import *

def spec(size: int = 2, quota: int = 2) -> Machine:
    if size > {largest}:
        raise ValueError("the gang must fit")
    m = Machine("spec")
    held = m.scalar("held", range(size + 1), init=0)
    done = m.scalar("done", bool, init=False)

    @m.action
    def place():
        require(~done, held < size, held < {limit})
        held.next = held + 1

    @m.action
    def finish():
        require(~done, held == size)
        done.next = True

    m.excuse(finish)
{more}
    return m
"""
END = """
    @m.terminal
    def over():
        return done
"""
ENDLESS_STEPS = {
    "idle": """
    @m.action
    def cycle():
        require(~done)
        held.next = held
""",
    "heartbeat": """
    beat = m.scalar("beat", bool, init=False)

    @m.action
    def heartbeat():
        beat.next = ~beat
""",
}
STOPS_AT_TWO = "2"
"""A limit that is right at the defaults only."""


def counter(file: Path, *, limit: str = "quota", more: str = "", largest: str = "quota", ends: bool = True) -> str:
    end = END if ends else ""
    file.write_text(COUNTER.format(limit=limit, more=end + more, largest=largest))
    return str(file)


def headline(answer: object) -> str:
    return " ".join(str(answer).partition("\n\n")[0].split())


@pytest.mark.extended(only=["one set", "small ranges-idle", "wide ranges-heartbeat", "draws-heartbeat"])
@pytest.mark.parametrize("steps", ENDLESS_STEPS)
@pytest.mark.parametrize(
    "cover",
    [
        {"size": 3, "quota": 3},
        {"size": Between(1, 3), "quota": Between(1, 4)},
        {"size": Between(1, 40), "quota": Between(1, 40)},
        {"draws": 10},
    ],
    ids=["one set", "small ranges", "wide ranges", "draws"],
)
def test_every_search_looks_for_a_hidden_deadlock(tmp_path, steps, cover):
    right = counter(tmp_path / "right.py", more=ENDLESS_STEPS[steps])
    wrong = counter(tmp_path / "wrong.py", more=ENDLESS_STEPS[steps], limit=STOPS_AT_TWO)
    assert gangproof.check(right, **cover)
    assert gangproof.check(wrong, coverage=False, **cover).outcome == "unknown"
    assert gangproof.diff(right, wrong, **cover).outcome == "unknown"
    assert gangproof.diff(wrong, right, **cover)


@pytest.mark.extended
def test_a_plain_diff_finds_a_hidden_deadlock_in_a_scope(tmp_path):
    more = ENDLESS_STEPS["idle"] + '    m.scope("large", "Three pods.", size=3, quota=3)'
    right = counter(tmp_path / "right.py", more=more)
    result = gangproof.diff(right, counter(tmp_path / "wrong.py", more=more, limit=STOPS_AT_TWO))
    assert result.outcome == "unknown"
    assert "size=3" in headline(result)


@pytest.mark.extended
@pytest.mark.parametrize("steps", ENDLESS_STEPS)
def test_a_sweep_looks_for_a_hidden_deadlock_in_rows_of_an_earlier_release(tmp_path, monkeypatch, steps):
    spec = counter(tmp_path / "spec.py", more=ENDLESS_STEPS[steps], limit=STOPS_AT_TWO)

    def sweep():
        return gangproof.sweep(spec, {"size": [2, 3], "quota": [3]}, workers=1, results=tmp_path / "rows.jsonl")

    with monkeypatch.context() as earlier:
        earlier.setattr(audit, "_lost_end", lambda *_: None)
        earlier.setattr(audit, "stuck_warning", lambda _: Diagnostic.note(ResultCode.IDLE_ACTION, ""))
        earlier.setattr(points, "present_release", lambda: "0.11.1")
        sweep()
    today = sweep()
    assert [point.verdict for point in today.points] == ["holds", "unknown"]
    assert today.reused == 1


@pytest.mark.extended
@pytest.mark.parametrize(("top", "declaring"), [(501, 1), (520, 20)])
def test_ranges_say_how_many_sets_declare_a_property(tmp_path, top, declaring):
    more = """
    if quota > 500:
        @m.always
        def only_whole(): return implies(done, held == size)
"""
    result = gangproof.check(counter(tmp_path / "spec.py", more=more), quota=Between(498, top))
    assert result
    assert result.ranges.partly_declared == {"only_whole": declaring}
    assert "only_whole" in headline(result)
    assert result["only_whole"].how != result["deadlock_free"].how


@pytest.mark.extended
def test_draws_say_that_a_selected_property_is_not_declared_everywhere(tmp_path):
    more = """
    if size == 2:
        @m.always
        def only_whole(): return implies(done, held == size)
"""
    result = gangproof.check(counter(tmp_path / "spec.py", more=more), draws=10, only="only_whole")
    assert result
    assert result.draws.exceptions.lacking == ("only_whole",)
    assert headline(result).count("only_whole") == 2


@pytest.mark.extended
def test_a_stuck_run_counts_in_a_spec_without_an_end(tmp_path):
    again = """
    @m.action
    def again():
        require(done)
        done.next = False
"""
    result = gangproof.check(counter(tmp_path / "spec.py", more=again, largest="100", ends=False), draws=10)
    assert (result.exit_status, result.leading_violation.name) == (1, "deadlock_free")


LIMITS = """
from model.language import *

def spec(size: int = 2) -> Machine:
    m = Machine("spec")
    used = m.scalar("used", range(12), init=0)
    m.scope("large", "A third pod.", size=3)
    {more}

    @m.action
    def place():
        require(used < {place})
        used.next = used + 1

    @m.action
    def burst():
        require(used == 0)
        used.next = {burst}

    @m.action
    def release():
        require(used > 0)
        used.next = 0

    @m.always
    def fits():
        return used <= size

    return m
"""


def limits(file: Path, *, place: str = "size", burst: str = "1", more: str = "") -> str:
    file.write_text(LIMITS.format(place=place, burst=burst, more=more))
    return str(file)


@pytest.mark.extended
def test_a_plain_diff_does_not_call_healed_what_a_scope_still_violates(tmp_path):
    result = gangproof.diff(
        limits(tmp_path / "old.py", place="size + 1"), limits(tmp_path / "new.py", place="2 * size - 2")
    )
    assert result.still_violated == ("fits",)
    assert result.label == "BETTER"


@pytest.mark.extended
def test_a_plain_diff_finds_that_a_property_is_worse_in_a_scope(tmp_path):
    old = limits(tmp_path / "old.py", place="2 * size - 2")
    result = gangproof.diff(old, limits(tmp_path / "new.py", place="2 * size - 2", burst="3 * size - 5"))
    assert result.worse == ("fits",)
    assert [scope.name for scope in result.broken_scopes] == ["large"]
    assert gangproof.diff(old, limits(tmp_path / "harmless.py", place="min(2 * size - 2, 4)"))


@pytest.mark.extended
def test_a_plain_diff_is_not_green_if_a_property_may_be_worse_in_a_scope():
    def queue(latest: int):
        """A second job is admitted up to the phase ``latest``. It overfills the queue only in the scope."""

        def spec(size: int = 1) -> Machine:
            m = Machine("queue")
            m.scope("large", "The second job does not fit.", size=2)
            first, second = m.scalar("first", range(3), init=0), m.scalar("second", range(3), init=0)

            @m.action
            def advance():
                first.next = (first + 1) % 3

            @m.action
            def admit():
                require(second == 0, first <= latest)
                second.next = 1

            @m.action
            def grow():
                require(second == 1, first == 2)
                second.next = size

            @m.always
            def fits():
                return second < 2

            return m

        return spec

    result = gangproof.diff(queue(1), queue(2))
    assert result.outcome == gangproof.diff(queue(1), queue(2), scopes=True).outcome == "unknown"
    assert "configuration 'large'" in str(result).lower()
    assert gangproof.diff(queue(1), queue(1))


@pytest.mark.extended
def test_a_plain_diff_that_compares_one_scope_says_that_it_leaves_out_another(tmp_path):
    old, new = (
        limits(tmp_path / name, place=place, more='m.scope("tiny", "One pod.", size=1)')
        for name, place in (("old.py", "size + 1"), ("new.py", "max(1, 2 * size - 2)"))
    )
    text = " ".join(str(gangproof.diff(old, new)).split())
    assert "This covers the 2 declared configurations" in text
    assert "To compare 1 other declared configuration" in text
    assert "To compare" not in str(gangproof.diff(old, new, scopes=True))


@pytest.mark.extended
def test_draws_that_stop_at_a_fault_call_nothing_healed_beyond_the_declared_sets(tmp_path):
    old = limits(tmp_path / "old.py", place="min(size, 10) + 1")
    new = limits(tmp_path / "new.py", place="min(size, 10)", burst="ite(used + size > 3, used + 12, 1)")
    result = gangproof.diff(old, new, draws=20)
    assert result.outcome == "violated"
    assert "fixes fits in the declared configurations" in headline(result)


@pytest.mark.extended
def test_a_repair_that_fails_at_a_zero_has_not_healed(tmp_path):
    old = limits(tmp_path / "old.py", place="min(size, 10) + 1")
    result = gangproof.diff(old, limits(tmp_path / "new.py", place="min(size, 10)"), draws=20)
    assert result
    assert list(result.still_violated) == ["fits"]
    assert result.drawn.point["size"] == 0
