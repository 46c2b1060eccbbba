"""Analyses after the search obey the time limit, except for counterexamples. Long traces are built quickly."""

import json
from importlib.resources import files

import jsonschema
import pytest

from model.explore import Exploration
from model.explore.judging import Judge
from model.explore.search.budget import Budget
from model.explore.search.events import Occurrence
from model.explore.search.levels import StoredState
from model.explore.traces import recover
from model.explore.traces.recover import Recovery
from model.language import Expr, Machine, one_of, require
from model.results.verdict import Outcome, PropertyVerdict
from model.semantics import Semantics

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover


def ladder(length: int) -> Machine:
    """Climb to the top on one of three sides, changing sides on any rung. One action never fires."""
    m = Machine("ladder")
    at = m.scalar("at", range(length + 1), init=0)
    side = m.scalar("side", range(3), init=one_of(0, 1))

    @m.action
    def up() -> None:
        require(at < length)
        at.next += 1

    @m.action
    def cross() -> None:
        side.next = (side + 1) % 3

    @m.action
    def rest() -> None:
        at.next = at

    @m.action
    def fall() -> None:
        require(at > length)
        at.next = 0

    @m.always
    def never_there() -> Expr:
        return (at < length) | (side != 2)

    @m.sometimes
    def there() -> Expr:
        return at == length

    return m


def late(exploration: Exploration) -> None:
    """Use up the time that remains after the search."""
    exploration.search.clock.seconds = 1e9
    exploration.budget = Budget(exploration.search)
    exploration._recovery = Recovery(exploration.search, budget=exploration.budget)


def answers(exploration: Exploration) -> list[PropertyVerdict]:
    judge = Judge(exploration.search, exploration._recovery, exploration.budget)
    return [judge.verdict(claim) for claim in exploration.program.machine.properties]


def test_a_violation_has_a_shortest_trace_after_the_time_limit() -> None:
    machine = ladder(20)
    exploration = Exploration(machine, time_limit=60)
    late(exploration)
    bad, goal = answers(exploration)
    assert bad.trace is not None
    assert len(bad.trace) == 21
    assert Semantics(machine).replay(bad.trace) is None
    assert bad.note is not None
    assert bad.note.endswith("time limit of 60 s ran out")
    assert goal.trace is not None


def test_a_long_witness_is_skipped_after_the_time_limit() -> None:
    exploration = Exploration(ladder(1_200), time_limit=60)
    late(exploration)
    bad, goal = answers(exploration)
    assert bad.trace is not None
    assert (goal.outcome, goal.how, goal.trace) == (Outcome.HOLDS, "reached after 1200 steps", None)
    assert goal.note == "the trace was not built: time limit of 60 s ran out"


@pytest.mark.extended
def test_the_coverage_report_is_partial_after_the_time_limit() -> None:
    whole = Exploration(ladder(20), time_limit=60)
    late(whole)
    some = whole.unseen
    assert (some.blocked, some.idle, some.stuck) == ((), (), None)
    assert some.unfinished == "time limit of 60 s ran out"
    assert some.warnings == ("time limit of 60 s ran out before the report on unused actions and values was complete",)
    full = Exploration(ladder(20), time_limit=60).unseen
    assert full.values == some.values
    assert [b.action for b in full.blocked] == ["fall"]
    assert [i.action for i in full.idle] == ["rest"]
    assert full.unfinished is None
    whole = json.loads((files("gangproof") / "schemas" / "check.json").read_text())
    schema = {"$defs": whole["$defs"], **whole["properties"]["coverage"]}
    for report, reason in ((some, "time limit of 60 s ran out"), (full, None)):
        written = report.to_json()
        jsonschema.validate(written, schema)
        assert written["unfinished"] == reason
        assert (written["blocked"] == []) == (reason is not None)


@pytest.mark.extended
def test_a_run_through_many_small_levels_is_a_shortest_one(monkeypatch: pytest.MonkeyPatch) -> None:
    machine = ladder(1_500)
    search = Exploration(machine, any_traces=True).search
    semantics = Semantics(machine)
    for window in (recover._WINDOW, 0):
        monkeypatch.setattr(recover, "_WINDOW", window)
        found = Recovery(search)
        for shard, count in enumerate(search.counts):
            state = StoredState(shard, count - 1)
            trace = found.trace(Occurrence(state, None))
            assert len(trace) == search.levels.depth_of(state) > 1_000
            assert semantics.replay(trace) is None
        # The second call uses cached predecessors.
        again = found.trace(Occurrence(state, None))
        assert again == trace
