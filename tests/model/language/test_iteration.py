"""``for a in App`` yields one bound variable; every use of a sort that would see it as the elements is an error."""

import pytest

from model.language import Expr, all_, any_, choose, max_, min_, require, sum_
from model.language.terms.expressions import Quantified
from tests.helpers.model.mistakes import App, Ghost, Mistakes, Node, check_mistake, small

mistakes = Mistakes()
NO_ELEMENTS = "App has no elements while the spec is read"
NOT_CLOSED = "this generator over App is not closed by sum_"
ONE_GENERATOR = "takes one generator over sorts"


@mistakes("order of the elements")
def enumerated_sort() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        for i, b in enumerate(App):  # ERR
            s.tasks[b] = i


@mistakes("order of the elements")
def zipped_sorts() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        for a, n in zip(App, Node, strict=False):  # ERR
            s.held[a, n] = 1


@mistakes("order of the elements")
def unpacked_in_a_list() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        everyone = [*App]
        return s.ready[everyone[0]]  # ERR


@mistakes("cannot spread")
def unpacked_in_a_call() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return max(*App)  # ERR


@mistakes("order of the elements")
def unpacked_in_an_assignment() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        first, second = App  # ERR
        return s.ready[first] & s.ready[second]


@mistakes("order of the elements")
def iter_and_next() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return s.ready[next(iter(App))]  # ERR


@mistakes("App[...] has no meaning", "Elements are not numbered")
def numbered_element() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        s.ready[App[0]] = True  # ERR


@mistakes("depend on the state")
def dict_comprehension() -> None:
    s = small()

    @s.m.always  # ERR
    def claim() -> Expr:
        return {a: s.tasks[a] for a in App}


@mistakes("order of the elements")
def generator_made_a_list() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        values = list(s.ready[a] for a in App)
        return values[0]  # ERR


@mistakes("the property claim must return a condition that is true or false, but it returns <generator")
def generator_never_closed() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:  # ERR
        return (s.ready[a] for a in App)


@mistakes("a generator is always true")
def generator_handed_to_require() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        require(s.ready[a] for a in App)  # ERR
        s.clock.next = 1


@mistakes("more than 1,000")
def generator_over_a_huge_range() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.clock != k for k in range(10**9))  # ERR


@mistakes("needs a default")
def minimum_of_an_empty_range() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return min_(s.clock + k for k in range(0)) > 0  # ERR


@mistakes(f"max_ {ONE_GENERATOR}")
def quantifier_over_one_value() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return max_(s.clock) <= 3  # ERR


@mistakes(f"sum_ {ONE_GENERATOR}")
def quantifier_over_a_sort() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return sum_(App) <= 3  # ERR


@mistakes("used more than once")
def generator_used_twice() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        readies = (s.ready[a] for a in App)
        return any_(readies) & any_(readies)  # ERR


@mistakes("'yield' is not supported")
def generator_function() -> None:
    s = small()

    def values() -> object:  # ERR
        for a in App:
            yield s.tasks[a]

    @s.m.always
    def claim() -> Expr:
        return sum_(values()) <= 3


@mistakes("a for statement over App writes for all elements and belongs in an action")
def for_statement_outside_any_body() -> None:
    s = small()
    for a in App:  # ERR
        s.m.constant("c", App, [1, 2])


@mistakes("must not write")
def for_statement_in_a_helper_of_a_generator() -> None:
    s = small()

    def helper(n: Node) -> Expr:
        for a in App:
            s.held[a, n] = 0  # ERR
        return s.clock

    @s.m.action
    def act() -> None:
        require(all_(helper(n) == 0 for n in Node))
        s.busy.next = True


@mistakes("order of the elements")
def break_in_a_for_statement() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        for a in App:  # ERR
            s.ready[a] = True
            break


@mistakes("order of the elements")
def return_in_a_for_statement() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        for a in App:  # ERR
            s.ready[a] = True
            return


@mistakes("act: ZeroDivisionError: ", "by zero")
def exception_in_a_for_statement() -> None:
    s = small()
    nodes = 0

    @s.m.action
    def act() -> None:
        for a in App:
            s.tasks[a] = 3 // nodes  # ERR


@mistakes("'try' is not supported")
def exception_in_a_for_statement_that_is_caught() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        try:  # ERR
            for a in App:
                s.ready[a] = True
                raise LookupError
        except LookupError:
            pass


@mistakes("uses Ghost, which is not declared in this machine")
def undeclared_sort_in_a_quantifier() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return sum_(1 for g in Ghost) <= 3  # ERR


@mistakes("uses Ghost, which is not declared in this machine")
def undeclared_sort_in_a_for_statement() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        for g in Ghost:
            s.clock.next += 1  # ERR


@mistakes("uses Ghost, which is not declared in this machine")
def undeclared_sort_chosen() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        choose(Ghost)  # ERR
        s.clock.next += 1


@pytest.mark.parametrize(("build", "words"), mistakes)
def test_mistake(build: object, words: tuple[str, ...]) -> None:
    check_mistake(build, words)


# ---- what is meant to work


def test_a_generator_may_be_stored_and_closed_elsewhere() -> None:
    s = small()

    def close(values: object) -> Expr:
        return sum_(values)

    @s.m.always
    def claim() -> Expr:
        values = (s.tasks[a] for a in App)
        return close(values) <= 3

    (found,) = s.m.properties
    assert repr(found.condition) == "(sum_(tasks[a] for a in App) <= 3)"


def test_two_sorts_in_one_generator_and_nested_generators() -> None:
    s = small()

    @s.m.always
    def flat() -> Expr:
        return sum_(s.held[a, n] for a in App for n in Node) <= 3

    @s.m.always
    def nested() -> Expr:
        return sum_(max_(s.held[a, n] for a in App) for n in Node) <= 3

    one, two = (p.condition for p in s.m.properties)
    assert repr(one) == "(sum_(held[a, n] for a in App for n in Node) <= 3)"
    assert repr(two) == "(sum_(max_(held[a, n] for a in App) for n in Node) <= 3)"


def test_a_generator_over_the_same_sort_twice_has_two_symbols() -> None:
    s = small()

    @s.m.always
    def differ() -> Expr:
        return all_((a == b) | (s.tasks[a] != s.tasks[b]) for a in App for b in App)

    (found,) = s.m.properties
    assert isinstance(found.condition, Quantified)
    assert len({symbol.uid for symbol in found.condition.symbols}) == 2


def test_a_bound_variable_has_the_author_s_name_also_in_closures() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(any_(s.held[who, place] > 0 for place in Node) for who in App)

    assert repr(s.m.properties[0].condition) == "all_(any_((held[who, place] > 0) for place in Node) for who in App)"


def test_a_for_statement_with_else_and_continue() -> None:
    s = small()

    @s.m.action
    def act() -> None:
        for a in App:
            s.ready[a] = True
            if s.m.name == "small":
                continue
            s.tasks[a] = 1
        else:
            s.clock.next = 1

    updates = s.m.actions[0].updates
    assert [(repr(u.variable), len(u.binders)) for u in updates] == [("ready", 1), ("clock", 0)]
