"""`diff` with ranges must agree with a plain `diff` of each set, by either route, on generated specs and edits."""

import itertools
from collections import Counter

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

import gangproof
from gangproof import Between, Outcome
from gangproof.runtime.errors import UserError
from model.language import SpecError, choose, require
from model.parameters.ranges import census
from model.semantics import Semantics
from tests.helpers.model.range_specs import BOX, Job, recipes, spec_of

RANGES = {"size": (Between(1, 2), Between(-1, 1)), "limit": Between(1, 3)}
POINTS = [BOX.point(numbers) for numbers in itertools.product(*BOX.ranges.values())]
EDITED = ["start", "stop", "refund", "claim", "goal", "trigger", "end", "rejects", "spend", "initial", "fairness"]
WORDS = {(True, False): "healed", (False, True): "broke", (True, True): "still violated"}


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


def row_of(point, found):
    """What the manual says of a row, from the plain diff alone."""
    had_fault = any(change.old.outcome is Outcome.VIOLATED for change in found.properties)
    row = {**point, "old_had_fault": had_fault, "loses_run": not had_fault and found.only_old.trace is not None}
    row["gains_run"] = not had_fault and found.only_new.trace is not None
    row["lost_actions"] = () if had_fault else tuple(sorted(found.old.coverage.fired - found.new.coverage.fired))
    for change in found.properties:
        outcomes = (change.old.outcome, change.new.outcome)
        word = WORDS.get(tuple(outcome is Outcome.VIOLATED for outcome in outcomes), "fine")
        row[change.name] = "unknown" if Outcome.UNKNOWN in outcomes else word
    return row


def compare(old, new, monkeypatch):
    """Return the kinds of finding that some sets have, and others do not."""
    accepted = [(point, accepts(old, point), accepts(new, point)) for point in POINTS]
    plain = [(point, gangproof.diff(old, new, **point)) for point, *both in accepted if all(both)]
    if not plain:
        with pytest.raises(UserError, match="no set"):
            gangproof.diff(old, new, **RANGES)
        return set()
    rows = [row_of(point, found) for point, found in plain]
    words = Counter(item for row in rows for item in row.items())
    hollow = Counter(
        change.name
        for (_, found), row in zip(plain, rows, strict=True)
        for change in found.properties
        if row[change.name] == "healed"
        and change.new.kind != "finitely_often"
        and (
            change.has_lost_a_trigger
            or (change.new.outcome is Outcome.VACUOUS and "checks nothing" not in change.new.how)
        )
    )
    for share in (1e9, 0):  # the diagrams never give up, or at once
        monkeypatch.setattr(census, "_DIAGRAMS_SHARE", share)
        found = gangproof.diff(old, new, **RANGES)
        counts = gangproof.to_json(found)["ranges"]
        assert found.ranges.ended_by is None
        assert (counts["sets"], counts["searched"]) == (len(POINTS), len(plain))
        assert counts["only_old"] == sum(before and not after for _, before, after in accepted)
        assert counts["only_new"] == sum(after and not before for _, before, after in accepted)
        assert counts["loses_run"] == words["loses_run", True]
        for change in found.properties:
            own = counts["changes"].get(change.name, Counter())
            expected = [words[change.name, word] for word in (*WORDS.values(), "unknown")]
            assert [own[key] for key in ("healed", "broke", "still", "unknown")] == expected
            assert own["hollow"] == hollow[change.name]
            assert (change.name in found.broke) == bool(own["broke"] or own["admitted"])
            if change.name not in found.broke and not own["unknown"]:
                assert (change.name in found.still_violated) == bool(own["still"])
        fine = {"holds": "fine", "vacuous": "fine"}
        assert [{key: fine.get(value, value) for key, value in row.items()} for row in found.rows()] == rows
    return {word if isinstance(word, str) else key for (key, word), count in words.items() if count < len(rows)}


@pytest.mark.parametrize(
    "examples", [pytest.param(6, marks=pytest.mark.extended), pytest.param(60, marks=pytest.mark.slow)]
)
def test_both_routes_agree_with_a_plain_diff_of_each_set(examples, monkeypatch):
    depending = set()

    @settings(max_examples=examples, phases=[Phase.generate])  # one example takes some seconds
    @given(recipes, recipes, st.sets(st.sampled_from(EDITED), max_size=3), st.sampled_from([None, "guard", "idle"]))
    def agree(recipe, other, edited, extra):
        changed = recipe | {key: other[key] for key in edited}
        depending.update(compare(declared(recipe), declared(changed, extra), monkeypatch))

    agree()
    # Otherwise a search that ignores the values would pass.
    assert {"healed", "broke", "still violated"} <= depending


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
