"""Types: what may be compared, added, written and looked up with what."""

import enum

import pytest

from model.language import (
    Expr,
    Machine,
    all_,
    among,
    any_,
    choose,
    count_,
    first,
    implies,
    ite,
    max_,
    min_,
    require,
    sum_,
)
from tests.helpers.model.mistakes import App, Color, Job, Level, Mistakes, Node, State, check_mistake, small

mistakes = Mistakes()


@mistakes("'==' compares state[a], which is a State, with Color.RED, which is a Color")
def two_enums() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.state[a] == Color.RED for a in App)  # ERR


@mistakes("'==' compares state[a], which is a State, with 1, which is an integer")
def enum_and_int() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.state[a] == 1 for a in App)  # ERR


@mistakes("which is a State")
def int_and_enum() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.tasks[a] != State.NEW for a in App)  # ERR


@mistakes("'==' compares tasks[a], which is an integer, with 1, which is a Level")
def int_and_int_enum() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.tasks[a] == Level.LOW for a in App)  # ERR


@mistakes("'==' compares tasks[a], which is an integer, with 1, which is a Level")
def int_enum_on_the_left() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(Level.LOW == s.tasks[a] for a in App)  # ERR


@mistakes("'==' compares a, which is an element of App, with n, which is an element of Node")
def two_sorts() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(a == n for a in App for n in Node)  # ERR


@mistakes("'==' compares a, which is an element of App, with 0, which is an integer")
def element_and_int() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(a == 0 for a in App)  # ERR


@mistakes("1.5 is a float, but a spec has only integers")
def a_float() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.clock < 1.5  # ERR


@mistakes("0.5 is a float")
def a_float_on_the_left() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return 0.5 * s.clock < 2  # ERR


@mistakes("'NEW' is a string")
def a_string() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.state[a] == "NEW" for a in App)  # ERR


@mistakes("'NEW' is a string")
def a_string_on_the_left() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_("NEW" != s.state[a] for a in App)  # ERR


@mistakes("this needs a number, a boolean or an enum member, but got <class 'tests.helpers.model.mistakes.App'>")
def a_sort_compared() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(App != a)  # ERR
        s.tasks[a] = 1


@mistakes("'>=' orders integers or elements of an ordered sort, but got state[a], which is a State")
def enums_ordered() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.state[a] >= State.RUNNING for a in App)  # ERR


@mistakes("in claim, (a < b) compares elements of App, which is not declared ordered=True")
def unordered_elements_ordered() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(a < b for a in App for b in App)  # ERR


@mistakes("compares elements of App, which is not declared ordered=True")
def first_of_an_unordered_sort() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(first(a, lambda b: s.ready[b]))  # ERR
        s.ready[a] = False


@mistakes("first() takes an element of an ordered sort, but got tasks[a]")
def first_of_a_value() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(first(s.tasks[a], lambda b: s.ready[b]))  # ERR
        s.ready[a] = False


@mistakes("first()'s condition takes a boolean, but got rank[j], which is an integer")
def first_by_a_number() -> None:
    s = small()

    @s.m.action
    def act(j: Job) -> None:
        require(first(j, lambda k: s.rank[k]))  # ERR
        s.rank[j] = 0


@mistakes("sum_ takes an integer, but got ready[a], which is a boolean")
def booleans_summed() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return sum_(s.ready[a] for a in App) <= 3  # ERR


@mistakes("count_ takes a boolean, but got tasks[a], which is an integer")
def integers_counted() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return count_(s.tasks[a] for a in App) <= 3  # ERR


@mistakes("any_ takes a boolean, but got state[a], which is a State")
def any_of_enums() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return any_(s.state[a] for a in App)  # ERR


@mistakes("min_ takes an integer, but got state[a], which is a State")
def least_enum() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return min_(s.state[a] for a in App) == State.NEW  # ERR


@mistakes("max_ takes an integer, but got j, which is an element of Job")
def greatest_element() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return max_(j for j in Job) == 1  # ERR


@mistakes("'&' takes a boolean, but got tasks[a], which is an integer")
def number_in_a_conjunction() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.ready[a] & s.tasks[a] for a in App)  # ERR


@mistakes("'|' takes a boolean, but got 1, which is an integer")
def precedence_of_or() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.ready[a] | 1 == s.tasks[a] for a in App)  # ERR


@mistakes("'~' takes a boolean, but got tasks[a], which is an integer")
def number_inverted() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(~s.tasks[a] == 0 for a in App)  # ERR


@mistakes("'=>' takes a boolean, but got clock, which is an integer")
def implication_of_numbers() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return implies(s.clock, s.busy)  # ERR


@mistakes("ite's condition takes a boolean, but got clock, which is an integer")
def number_as_a_condition() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return ite(s.clock, True, False)  # ERR


@mistakes("the two branches differ in type: 1 is an integer, but False is a boolean")
def branches_of_two_types() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return ite(s.busy, 1, False) == 1  # ERR


@mistakes("among() takes at least one option")
def among_nothing() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return among(s.mode, *[])  # ERR


@mistakes("'==' compares mode, which is a Color, with State.NEW, which is a State")
def among_of_another_enum() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return among(s.mode, Color.RED, State.NEW)  # ERR


@mistakes("Integers have + - *")
def power() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.clock**2 < 5  # ERR


@mistakes("'//' divides by a positive constant, but got 0")
def division_by_zero() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.clock // 0 < 5  # ERR


@mistakes("'%' divides by a positive constant, but got -2")
def remainder_of_a_negative() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.clock % -2 < 5  # ERR


@mistakes("'//' divides by a positive constant, but got clock")
def division_by_a_variable_outside_a_body() -> None:
    s = small()
    s.m.clock(unless=s.clock // s.clock < 5)  # ERR


@mistakes("tasks holds an integer, but this line assigns State.NEW, which is a State")
def enum_written_to_an_integer() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.tasks[a] = State.NEW  # ERR


@mistakes("state holds a State, but this line assigns 1, which is an integer")
def integer_written_to_an_enum() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.state[a] = 1  # ERR


@mistakes("ready holds a boolean, but this line assigns 1, which is an integer")
def integer_written_to_a_boolean() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.ready[a] = 1  # ERR


@mistakes("clock holds an integer, but this line assigns True, which is a boolean")
def boolean_written_to_an_integer() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.clock.next = True  # ERR


@mistakes("+= needs an integer variable, and ready is not one")
def boolean_added_to() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.ready[a] += 1  # ERR


@mistakes("an integer in claim must be within -2**40..2**40, not 1099511627777")
def enormous_integer() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.clock < 2**40 + 1  # ERR


@mistakes("an expression in claim is nested too deeply")
def sum_of_thousands() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:  # ERR
        total = s.clock + 0
        for _ in range(5000):
            total = total + s.clock
        return total > 3


class Perm(enum.Flag):
    READ = enum.auto()
    WRITE = enum.auto()


@mistakes("perm cannot hold Perm, which is a Flag whose members combine")
def flag_domain() -> None:
    m = Machine("flags")
    m.scalar("perm", Perm, init=Perm.READ)  # ERR


@mistakes("the values of choose() must be given as bool, an enum class or range(...), not 'RED'")
def choice_of_a_string() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        s.mode.next = choose("RED")  # ERR


@pytest.mark.parametrize(("build", "words"), mistakes)
def test_mistake(build: object, words: tuple[str, ...]) -> None:
    check_mistake(build, words)


def test_values_of_one_type_mix() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(
            (s.tasks[a] + s.clock * 2 - 1 >= s.capacity[n] // 2 % 2) & (s.ready[a] == s.busy) & (s.ready[a] != (a == b))
            for a in App
            for b in App
            for n in Node
        )

    assert len(s.m.properties) == 1


def test_ordered_elements_compare() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(implies((i < j) & (i <= j), (j > i) & (j >= i)) for i in Job for j in Job)

    @s.m.action
    def act(j: Job) -> None:
        require(first(j, lambda k: s.rank[k] > 0))
        s.rank[j] = 0

    guard = repr(s.m.actions[0].guard)
    assert guard == "((rank[j] > 0) & all_(((other < j) => ~(rank[other] > 0)) for other in Job))"
