"""Generated specs whose verdicts depend on the values, for the searches of ranges."""

import operator

from hypothesis import strategies as st

from model.language import (
    Machine,
    Sort,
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
from model.parameters.ranges.box import Box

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
