"""Both engines must agree with a plain build of each set, on generated specs whose verdicts depend on the values."""

import itertools
import operator
from collections import Counter

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from model.deadline import Deadline
from model.explore import explore
from model.language import (
    Location,
    Machine,
    Sort,
    SpecError,
    after,
    by_size,
    each,
    implies,
    in_order,
    ite,
    local,
    require,
    strong,
    sum_,
    weak,
    when,
)
from model.language.terms.components import DEFAULT_SCOPE
from model.merging import entered_blocks
from model.parameters.budget import Budget
from model.ranges.box import Box
from model.ranges.cases import cases_of
from model.ranges.explicit import ExplicitSearch
from model.ranges.findings import Findings, Summary
from model.ranges.opening import open_box
from model.ranges.symbolic import search_symbolically
from model.verdict import STOPS_AT_INVALID_STEP, Outcome, ScopeVerdict

BOX = Box.of({}, {"size": (range(1, 3), range(-1, 2)), "limit": range(1, 4)}, {"size": (1, 1), "limit": 2})
ARITHMETIC = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "half": lambda left, right: (left - right) // 2,
    "rest": lambda left, right: (left + right) % 3,
    "greater": lambda left, right: ite(left < right, right, left),
}
COMPARISONS = {"<": operator.lt, "<=": operator.le, "==": operator.eq, "!=": operator.ne}

of_the_state = st.sampled_from(["credit", "used"])
of_the_values = st.sampled_from(["size", "limit"])
of_the_values |= st.tuples(st.sampled_from(list(ARITHMETIC)), st.just("size"), st.sampled_from(["limit", "size", 2]))
numbers = of_the_state | st.tuples(st.sampled_from(list(ARITHMETIC)), of_the_state, of_the_values)
conditions = st.tuples(st.sampled_from(list(COMPARISONS)), numbers, of_the_values)
recipes = st.fixed_dictionaries(
    {
        **dict.fromkeys(["start", "stop", "refund", "premise", "claim", "goal", "trigger", "end"], conditions),
        **dict.fromkeys(["block", "after_block"], conditions),
        "rejects": st.sampled_from([None, "==", "<"]),
        "declares": st.sampled_from([by_size, lambda compute: compute()]),
        "spend": numbers,
        "is_bounded": st.sampled_from([True, True, True, False]),
        "initial": st.sampled_from(["zero", "limit", "constrained"]),
        "fairness": st.lists(st.tuples(st.booleans(), st.booleans(), st.integers(0, 2)), max_size=3),
    }
)


class Job(Sort):
    pass


def spec_of(recipe):
    def spec(size, limit):
        def refuse():
            if recipe["rejects"] and COMPARISONS[recipe["rejects"]](limit, size[0]):
                raise ValueError("the first job is too large")

        by_size(refuse)
        m = Machine("generated")
        m.sort(Job, 2, ordered=True)
        need = m.constant("need", Job, size)
        runs = m.variable("runs", Job, bool, init=False)
        credits_ = recipe["declares"](lambda: range(limit + 1))
        credit = m.scalar("credit", credits_, 0 if recipe["initial"] == "zero" else limit)

        def value(term, j):
            if isinstance(term, tuple):
                return (ARITHMETIC | COMPARISONS)[term[0]](value(term[1], j), value(term[2], j))
            if term == "used":
                return sum_(ite(runs[k], need[k], 0) for k in Job)
            return {"credit": credit, "size": need[j], "limit": limit, 2: 2}[term]

        def for_some(key):
            return sum_(ite(value(recipe[key], j), 1, 0) for j in Job) > 0

        if recipe["initial"] == "constrained":

            @m.initially
            def fits():
                return sum_(need[j] for j in Job) <= credit

        @m.action
        def start(j: Job):
            require(~runs[j], value(recipe["start"], j))
            runs[j] = True

        @m.action
        def stop(j: Job):
            require(runs[j], value(recipe["stop"], j))
            with when(value(recipe["refund"], j) & (credit < limit)):
                credit.next = credit + 1
            runs[j] = False

        @m.action
        def spend(j: Job):
            left = value(recipe["spend"], j)
            require(runs[j], ((left >= 0) & (left <= limit)) if recipe["is_bounded"] else credit > 0)
            credit.next = left

        @m.action
        def gather():
            found = local(0)
            for j in in_order(Job):
                with when(value(recipe["block"], j)):
                    found.next += 1
            require(found == 1, for_some("after_block"))
            credit.next = 0

        actions = [start, stop, spend]
        fairness = [
            (strong if is_strong else weak)(each(actions[place]) if is_each else actions[place])
            for is_strong, is_each, place in recipe["fairness"]
        ]

        @m.terminal
        def done():
            return for_some("end")

        @m.always
        def safe():
            return implies(for_some("premise"), for_some("claim"))

        @m.step
        def steady():
            return implies(after(credit) > credit, for_some("claim"))

        @m.sometimes
        def reached():
            return for_some("goal")

        @m.possible
        def reachable():
            return for_some("goal")

        @m.eventually(fairness=fairness)
        def arrives(j: Job):
            return value(recipe["goal"], j)

        @m.leads_to(fairness=fairness)
        def answers(j: Job):
            return value(recipe["trigger"], j), ~runs[j]

        @m.finitely_often(fairness=fairness)
        def settles():
            return stop

        @m.finitely_often(fairness=fairness)
        def passes(j: Job):
            return value(recipe["trigger"], j)

        return m

    return spec


def plain_check(spec, numbers):
    try:
        machine = spec(**BOX.point(numbers)).finish()
        return ScopeVerdict(DEFAULT_SCOPE, explore(machine), machine)
    except (SpecError, ValueError) as error:
        if "no initial state" not in str(error) and "too large" not in str(error):
            raise
        return None


def summary_of(verdict):
    if verdict is None:
        return Summary(0, frozenset(), frozenset())
    violated = frozenset(result.name for result in verdict.properties if result.outcome is Outcome.VIOLATED)
    undecided = frozenset(result.name for result in verdict.properties if result.how == STOPS_AT_INVALID_STEP)
    return Summary(verdict.coverage.distinct_states, violated, undecided)


def compare(recipe):
    """Return the properties that some sets violate, and others do not."""
    spec, budget = spec_of(recipe), Budget(Deadline(None))
    checks = {numbers: plain_check(spec, numbers) for numbers in itertools.product(*BOX.ranges.values())}
    verdicts = {numbers: check and check.verdict for numbers, check in checks.items()}
    entered = {numbers: entered_blocks(check) for numbers, check in checks.items() if check}
    plain = {numbers: summary_of(verdict) for numbers, verdict in verdicts.items()}
    accepted = [verdict for verdict in verdicts.values() if verdict is not None]
    faulty = Counter(name for summary in plain.values() for name in summary.violated)
    has_invalid_steps = "values_in_range" in faulty

    (program,) = open_box(spec, BOX, budget).programs
    explicit, symbolic = Findings(cases_of(program, ())), Findings(cases_of(program, ()))
    assert sum(ExplicitSearch(program, budget).search(BOX.nearest_first(), explicit)) == BOX.count
    search_symbolically(program, BOX, budget, symbolic)
    for findings in (explicit, symbolic):
        assert findings.sets == len(accepted)
        for numbers, expected in plain.items():
            found = findings.engine.summary(numbers) if program.contains(numbers) else summary_of(None)
            assert found == expected or ("values_in_range" in expected.violated and found.agrees_with(expected))
        assert has_invalid_steps or findings.witnesses.keys() == faulty.keys()
        for name, witness in findings.witnesses.items():
            distances = [BOX.distance(numbers) for numbers, summary in plain.items() if name in summary.violated]
            assert name in plain[witness].violated
            assert has_invalid_steps or BOX.distance(witness) == min(distances)
        for action in ("start", "stop", "spend"):
            witness = findings.with_case.get(("action", action))
            firing = [verdict for verdict in accepted if action in verdict.coverage.fired]
            assert verdicts[witness] in firing if witness else not firing
        blocks = {key: witness for key, witness in findings.with_case.items() if isinstance(key, Location)}
        assert blocks.keys() == set().union(*entered.values())
        assert all(line in entered[witness] for line, witness in blocks.items())
        reaching = [verdict for verdict in accepted if verdict["reached"].trace is not None]
        assert (("property", "reached") in findings.with_case) == bool(reaching)
    assert explicit.with_case.keys() == symbolic.with_case.keys()
    assert symbolic.faulty.items() <= faulty.items()
    return {name for name, count in faulty.items() if count < len(accepted)}


@pytest.mark.parametrize(
    "examples", [pytest.param(20, marks=pytest.mark.extended), pytest.param(150, marks=pytest.mark.slow)]
)
def test_both_engines_agree_with_plain_builds_at_each_set(examples):
    depending = Counter()

    @settings(max_examples=examples, phases=[Phase.generate])  # one example takes a second
    @given(recipes)
    def agree(recipe):
        depending.update(compare(recipe))

    agree()
    # Otherwise an engine that ignores the values would pass.
    assert {"safe", "reachable", "arrives", "answers", "settles", "passes", "deadlock_free"} <= depending.keys()


def test_both_orders_of_a_box_have_each_set_once():
    every = sorted(itertools.product(*BOX.ranges.values()))
    nearest = list(BOX.nearest_first())
    assert sorted(nearest) == sorted(BOX.in_random_order()) == every
    assert nearest == sorted(nearest, key=BOX.distance)
