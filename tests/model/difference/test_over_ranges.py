"""`diff` with ranges must agree with a plain `diff` of each set, by either route, on generated specs and edits."""

import itertools
from collections import Counter

import pytest
from hypothesis import Phase, assume, given, seed, settings
from hypothesis import strategies as st

import gangproof
from gangproof import Between, Outcome
from gangproof.designs.diff.ranges_counts import property_table
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.errors import UserError
from model.difference.facts import Fact, FactKind
from model.difference.over_ranges import symbolic
from model.difference.property_change import Trend
from model.language import SpecError, by_size, choose, require
from model.parameters.budget import WorkBudget
from model.parameters.ranges import census
from model.parameters.ranges.symbolic_build import open_box
from model.results.doubts import hidden_deadlocks
from model.semantics import Semantics
from tests.helpers.model.range_specs import BOX, Job, recipes, spec_of

RANGES = {"size": (Between(1, 2), Between(-1, 1)), "limit": Between(1, 3)}
POINTS = [BOX.point(numbers) for numbers in itertools.product(*BOX.ranges.values())]
EDITED = ["start", "stop", "refund", "claim", "goal", "trigger", "end", "rejects", "spend", "initial", "fairness"]
SELECTIONS = [None, "safe,reached", "steady,reachable", "arrives,passes", "answers,settles"]
OF_TREND = {Trend.WORSE: "worse", Trend.UNKNOWN: "perhaps worse"}
IN_TABLE = ["healed", "broke", "worse", "perhaps worse", "still violated", "unknown"]
HEADINGS = {"healed": "fixed", "broke": "broken"}


def declared(recipe, extra=None):
    """``extra`` adds what a plain diff hides or treats apart: a variable, a choice, or a step that changes nothing."""

    def spec(size: tuple[int, ...] = (1, 1), limit: int = 2):
        if extra is None:
            return spec_of(recipe)(size, limit)
        new = gangproof.vary(spec_of(recipe)(size, limit))
        marked = new.variable("marked", Job, bool, init=False)

        @new.extend("start")
        def mark(j):
            marked[j] = choose(range(2), "coin") == 1

        if extra == "guard":
            new.add_guard("stop", lambda j: marked[j] | (new.state.need[j] < limit))
        else:

            @new.action
            def wait(j: Job):
                require(marked[j], new.state.need[j] > 1)
                marked[j] = True

        return new

    return spec


def accepts(spec, point):
    try:
        return bool(Semantics(spec(**point).finish()).initial_states())
    except (SpecError, ValueError) as error:
        if "no initial state" not in str(error) and "too large" not in str(error):
            raise
        return False


def word_of(change):
    """What the manual says of a property in a row, from the plain diff alone."""
    old, new = change.old.outcome, change.new.outcome
    if Outcome.UNKNOWN in (old, new):
        return "unknown"
    if new is Outcome.VIOLATED:
        return OF_TREND.get(change.trend, "still violated") if old is Outcome.VIOLATED else "broke"
    is_repair = new is Outcome.HOLDS or change.new.kind == "finitely_often"
    return "healed" if old is Outcome.VIOLATED and is_repair else new.value


def row_of(point, found):
    had_fault = any(change.old.outcome is Outcome.VIOLATED for change in found.properties)
    row = {**point, "old_had_fault": had_fault, "loses_run": not had_fault and found.only_old.trace is not None}
    row["gains_run"] = not had_fault and found.only_new.trace is not None
    row["lost_actions"] = () if had_fault else tuple(sorted(found.old.coverage.fired - found.new.coverage.fired))
    return row | {change.name: word_of(change) for change in found.properties}


def outcome_of(changes):
    """A fault in any set counts, and so does a use in any."""
    outcomes = {change.counts_as for change in changes}
    if any(change.new.outcome in (Outcome.HOLDS, Outcome.VIOLATED) for change in changes):
        outcomes.discard(Outcome.VACUOUS)
    return worst(outcomes)


def worst(outcomes):
    return next((bad for bad in (Outcome.VIOLATED, Outcome.UNKNOWN, Outcome.VACUOUS) if bad in outcomes), Outcome.HOLDS)


def compare_headline(found, plain, admitted):
    """``admitted`` are the properties that fail in a set which only the new spec accepts."""
    outcomes = set()
    for name in (change.name for change in found.properties):
        changes = [one[name] for one in plain]
        words = set(map(word_of, changes))
        outcome = Outcome.VIOLATED if name in admitted else outcome_of(changes)
        outcomes.add(outcome)
        assert found[name].counts_as is outcome
        assert (name in found.broke) == ("broke" in words or name in admitted)
        if name not in found.broke:
            assert (name in found.worse) == ("worse" in words)
            assert (name in found.still_violated) == any(change.is_still_violated for change in changes)
        if name in found.healed:
            assert words <= {"healed", "holds", "vacuous", "unknown"}
        if name in found.better:
            assert any(name in one.better for one in plain)
        is_lost_somewhere = any(name in one.became_vacuous and one[name].new.kind != "finitely_often" for one in plain)
        is_news = name in (*found.broke, *found.still_violated) or is_lost_somewhere
        if is_news and name in found.new.selection.names:  # a headline lists only a few of many
            assert name in found.reason
    fired = set().union(*(one.new.coverage.fired for one in plain))
    never_run = {part for one in plain for part in one.effect.never_run if part not in fired}
    assert {part for part in never_run if "when block" not in part} <= set(found.effect.never_run) <= never_run
    lost = set() if found.new.selection.names else set().union(*(one.lost_actions for one in plain)) - fired
    expected = worst({*outcomes, Outcome.VACUOUS if found.effect.never_run or lost else Outcome.HOLDS})
    if expected is Outcome.HOLDS and any(hidden_deadlocks(one.warnings) for one in plain):
        expected = Outcome.UNKNOWN  # as in a plain diff, a doubt changes only a green answer
    assert found.outcome is expected


def compare_costs(found, plain):
    for action, figures in found.most_calls.items():
        increases = [one.most_calls[action].increase for one in plain]
        assert figures.increase == (max(increases) if max(increases) > 0 else min(increases))
        if figures.increase:
            assert found.ranges.sets_like(action, figures) == sum(own * figures.increase > 0 for own in increases)


def compare(old, new, only, monkeypatch):
    """Return the kinds of finding that some sets have, and others do not."""
    accepted = [(point, accepts(old, point), accepts(new, point)) for point in POINTS]
    points = [point for point, *both in accepted if all(both)]
    if not points:
        with pytest.raises(UserError, match="no configuration"):
            gangproof.diff(old, new, **RANGES)
        return set()
    plain = [gangproof.diff(old, new, only=only, **point) for point in points]
    alone = (gangproof.check(new, only=only, **point) for point, before, after in accepted if after and not before)
    admitted = {result.name for one in alone for result in one.properties if result.outcome is Outcome.VIOLATED}
    rows = list(map(row_of, points, plain, strict=True))
    words = Counter(item for row in rows for item in row.items())
    monkeypatch.setattr(symbolic, "_LEAST_WORK_OF_A_CHART", 1e9)
    for share in (1e9, 0):  # the diagrams never give up, or at once
        monkeypatch.setattr(census, "_DIAGRAMS_SHARE", share)
        found = gangproof.diff(old, new, only=only, **RANGES)
        counts = gangproof.to_json(found)["ranges"]
        assert found.ranges.ended_by is None
        assert (counts["sets"], counts["searched"]) == (len(POINTS), len(plain))
        assert counts["only_old"] == sum(before and not after for _, before, after in accepted)
        assert counts["only_new"] == sum(after and not before for _, before, after in accepted)
        assert counts["loses_run"] == words["loses_run", True]
        assert found.rows() == rows
        (_, *headings), table = property_table(found.ranges)
        cells = {
            (name, heading): int(count) for name, *row in table for heading, count in zip(headings, row, strict=True)
        }
        for name in (change.name for change in found.properties):
            in_table = [cells.get((name, HEADINGS.get(word, word)), 0) for word in IN_TABLE]
            assert in_table == [words[name, word] for word in IN_TABLE]
            healed = [one[name] for one in plain if one[name].old.outcome is Outcome.VIOLATED]
            healed = [change for change in healed if word_of(change) in ("healed", "vacuous")]
            hollow = [change for change in healed if change.has_lost_a_trigger or word_of(change) == "vacuous"]
            own = counts["changes"].get(name, Counter())
            assert (own["healed"], own["hollow"]) == (len(healed), len(hollow))
        compare_headline(found, plain, admitted)
        compare_costs(found, plain)
    return {word if isinstance(word, str) else key for (key, word), count in words.items() if count < len(rows)}


@pytest.mark.extended
def test_both_routes_agree_with_a_plain_diff_on_one_change(monkeypatch):
    always = ("<=", "credit", "limit")
    lax = {
        **dict.fromkeys(["stop", "refund", "premise", "after_block"], always),
        **dict.fromkeys(["goal", "trigger", "end"], ("==", "used", "size")),
        **dict.fromkeys(["start", "block"], ("<", "used", "limit")),
        "claim": ("<=", "used", "limit"),
        "rejects": None,
        "declares": by_size,
        "spend": ("-", "credit", "size"),
        "is_bounded": True,
        "initial": "limit",
        "fairness": [(True, True, 0), (False, True, 1)],
    }
    strict = lax | {"start": ("<=", ("+", "used", "size"), "limit")}
    assert {"healed", "broke", "still violated"} <= compare(declared(lax), declared(strict), None, monkeypatch)


@pytest.mark.slow
def test_both_routes_agree_with_a_plain_diff_of_each_set(monkeypatch):
    depending = set()

    @settings(max_examples=40, phases=[Phase.generate])  # one example takes some seconds
    @given(
        recipes,
        recipes,
        st.sets(st.sampled_from(EDITED), max_size=3),
        st.sampled_from([None, "guard", "idle"]),
        st.sampled_from(SELECTIONS),
    )
    def agree(recipe, other, edited, extra, only):
        changed = recipe | {key: other[key] for key in edited}
        depending.update(compare(declared(recipe), declared(changed, extra), only, monkeypatch))

    agree()
    # Otherwise a search that ignores the values would pass.
    assert {"healed", "broke", "still violated"} <= depending


@pytest.mark.parametrize(
    "examples", [pytest.param(8, marks=pytest.mark.extended), pytest.param(80, marks=pytest.mark.slow)]
)
def test_what_the_diagrams_prove_no_worse_is_no_worse_in_a_plain_diff(examples):
    trends = Counter()

    @seed(1)  # few examples have a property that is proved although the runs differ
    @settings(max_examples=examples, phases=[Phase.generate])
    @given(recipes, recipes, st.sets(st.sampled_from(EDITED), min_size=1, max_size=2), st.sampled_from([None, "guard"]))
    def agree(recipe, other, edited, extra):
        changed = recipe | {key: other[key] for key in edited}
        old, new, budget = declared(recipe), declared(changed, extra), WorkBudget(Deadline(None))
        programs = [open_box(spec, BOX, budget).programs for spec in (old, new)]
        assume(all(programs))
        chart = symbolic.chart_of(BOX, *programs, budget)
        members = list(itertools.product(*BOX.ranges.values()))
        proved = {}  # one set for each combination of properties that are proved although the runs differ
        for numbers, facts in zip(members, chart.facts_of(members), strict=True):
            names = {
                name
                for kind, name in facts
                if kind is FactKind.STILL and Fact(FactKind.PERHAPS_WORSE, name) not in facts
            }
            if names and facts & {Fact(FactKind.OLD_RUN), Fact(FactKind.NEW_RUN)}:
                proved[frozenset(names)] = BOX.point(numbers)
        for names, point in proved.items():
            found = gangproof.diff(old, new, **point)
            # This chart has each statement only in its own spec, while a plain diff also checks the old one.
            names = {name for name in names if not found[name].is_redefined}
            trends.update(found[name].trend for name in names)
            assert {found[name].trend for name in names} <= {Trend.SAME, Trend.BETTER}, (point, names)

    agree()
    assert trends[Trend.SAME]


@pytest.mark.parametrize(
    "examples", [pytest.param(2, marks=pytest.mark.extended), pytest.param(40, marks=pytest.mark.slow)]
)
def test_the_rows_of_a_check_are_its_plain_verdicts(examples):
    @settings(max_examples=examples, phases=[Phase.generate])
    @given(recipes)
    def agree(recipe):
        spec = declared(recipe)
        plain = [(point, gangproof.check(spec, **point)) for point in POINTS if accepts(spec, point)]
        rows = gangproof.check(spec, **RANGES).rows() if plain else []
        assert [{name: row[name] for name in RANGES} for row in rows] == [point for point, _ in plain]
        for row, (_, verdict) in zip(rows, plain, strict=True):
            for result in verdict.properties:
                assert row[result.name] == result.outcome.value

    agree()
