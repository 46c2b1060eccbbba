"""An expression has no truth value, and Python's shortcuts around it (``is``, sets, forgotten calls) are caught."""

import pytest

from model.language import Expr, all_, among, ite, require, sum_
from tests.helpers.model.mistakes import App, Color, Level, Mistakes, Node, State, check_mistake, small

mistakes = Mistakes()


@mistakes("'while' is not supported")
def while_statement() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        while s.tasks[a] > 0:  # ERR
            s.tasks[a] -= 1


# ---- membership


@mistakes("tasks[a] is one value, so it has no elements and takes no index")
def contained_in_a_value() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(1 in s.tasks[a] for a in App)  # ERR


@mistakes("tasks[a] is one value, so it has no elements and takes no index")
def value_iterated() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        for k in s.tasks[a]:  # ERR
            s.clock.next += k


@mistakes("tasks[a] is one value, so it has no elements and takes no index")
def value_indexed_again() -> None:
    s = small()

    @s.m.action
    def act(a: App, n: Node) -> None:
        s.tasks[a][n] = 1  # ERR


# ---- identity


# ---- forgotten calls and indices


@mistakes("total is a function. Call it, as in total(...)")
def function_compared() -> None:
    s = small()

    def total() -> Expr:
        return sum_(s.tasks[a] for a in App)

    @s.m.always
    def claim() -> Expr:
        return total != 3  # ERR


@mistakes("total is a function")
def method_compared() -> None:
    class Totals:
        def __init__(self, s: object) -> None:
            self.s = s

        def total(self) -> Expr:
            return sum_(self.s.tasks[a] for a in App)

    s = small()
    totals = Totals(s)

    @s.m.always
    def claim() -> Expr:
        return totals.total == 3  # ERR


@mistakes("total is a function")
def function_compared_on_the_right() -> None:
    s = small()

    def total() -> Expr:
        return sum_(s.tasks[a] for a in App)

    @s.m.action
    def act(a: App) -> None:
        require(s.clock + 1 == total)  # ERR
        s.tasks[a] = 1


@mistakes("total is a function")
def function_in_a_tuple() -> None:
    s = small()

    def total() -> Expr:
        return sum_(s.tasks[a] for a in App)

    @s.m.action
    def act(a: App) -> None:
        require(total not in (1, 2))  # ERR
        s.tasks[a] = 1


@mistakes("idle is a function")
def function_in_a_conjunction() -> None:
    s = small()

    def idle() -> Expr:
        return all_(~s.ready[a] for a in App)

    @s.m.action
    def act(a: App) -> None:
        require(idle and s.busy)  # ERR
        s.tasks[a] = 1


@mistakes("idle is a function")
def function_negated() -> None:
    s = small()

    def idle() -> Expr:
        return all_(~s.ready[a] for a in App)

    @s.m.always
    def claim() -> Expr:
        return not idle  # ERR


@mistakes("TypeError", "'<' not supported")
def function_ordered() -> None:
    s = small()

    def total() -> Expr:
        return sum_(s.tasks[a] for a in App)

    @s.m.always
    def claim() -> Expr:
        return total < 3  # ERR


@mistakes("state is compared without its index. It has a value for each element, so write state[...]")
def variable_without_index_compared() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(s.state == State.NEW)  # ERR
        s.state[a] = State.RUNNING


@mistakes("state is compared without its index")
def variable_without_index_differs() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return State.DONE != s.state  # ERR


@mistakes("without its index")
def variable_without_index_in_a_set() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.state in {State.NEW}  # ERR


@mistakes("ready is used as a truth value without its index")
def variable_without_index_negated() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(not s.ready)  # ERR
        s.tasks[a] = 1


@mistakes("capacity is compared without its index")
def table_without_index() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.capacity == 2  # ERR


@mistakes("a loop cannot go through tasks")
def variable_iterated() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return sum(s.tasks) <= 3  # ERR


@mistakes("this needs a number, a boolean or an enum member", "but got tasks")
def variable_without_index_as_a_value() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.clock <= s.tasks  # ERR


@pytest.mark.parametrize(("build", "words"), mistakes)
def test_mistake(build: object, words: tuple[str, ...]) -> None:
    check_mistake(build, words)


# ---- what is meant to work


def test_python_may_decide_what_python_knows() -> None:
    s = small()
    policy, limit = Color.RED, None
    weights = {Color.RED: 2, Color.GREEN: 3}

    def bound(most: int | None) -> int:
        return 3 if most is None else most

    @s.m.action
    def act(a: App) -> None:
        if policy is Color.RED and limit is None:
            require(s.clock < bound(limit))
        if weights[policy] == 2 and policy in weights:
            s.tasks[a] = weights[policy]

    (found,) = s.m.actions
    assert repr(found.guard) == "(clock < 3)"
    assert [repr(u.value) for u in found.updates] == ["2"]


def test_an_optional_action_may_be_asked_for() -> None:
    def spec(with_timer: bool) -> list[str]:
        s = small()

        @s.m.action
        def work(a: App) -> None:
            require(s.ready[a])
            s.ready[a] = False

        timer = None
        if with_timer:

            @s.m.action
            def timer() -> None:
                s.clock.next = 0

        @s.m.always
        def alive() -> Expr:
            return s.m.any_enabled(but=[] if timer is None else [timer]) | (s.m.enabled(timer) if timer else s.busy)

        return [repr(p.condition) for p in s.m.properties]

    assert spec(True) == ["(any_(ready[a] for a in App) | True)"]
    assert spec(False) == ["(any_(ready[a] for a in App) | busy)"]


def test_dicts_of_variables_and_plain_containers_may_be_used() -> None:
    s = small()
    by_name = {"tasks": s.tasks}
    kinds = [Color.RED, Color.GREEN]
    s.kinds, s.policy = kinds, Color.RED

    def is_red(color: Color) -> bool:
        return color is Color.RED

    @s.m.action
    def act(a: App) -> None:
        require(
            kinds[0] is Color.RED,
            s.kinds[1] is Color.GREEN,
            s.policy is Color.RED,
            is_red(s.policy),
            by_name["tasks"][a] < 3,
        )
        by_name["tasks"][a] += 1

    assert repr(s.m.actions[0].updates[0].variable) == "tasks"


def test_an_int_enum_is_an_enum_in_a_spec() -> None:
    s = small()
    level = s.m.scalar("level", Level, init=Level.LOW)

    @s.m.always
    def claim() -> Expr:
        return ite(level == Level.LOW, 1, 2) <= 2

    assert repr(s.m.properties[0].condition) == "(ite((level == 1), 1, 2) <= 2)"


def test_among_tests_membership() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(among(s.state[a], State.NEW, State.DONE) for a in App)

    condition = s.m.properties[0].condition
    assert repr(condition) == "all_(((state[a] == State.NEW) | (state[a] == State.DONE)) for a in App)"
