"""Edits that a user would make without a second thought give the machine of the edited source."""

import enum

import pytest

import gangproof
from model.language import Machine, Sort, Variation, all_, implies, require, weak
from model.language.storage.digest import digest


class Job(Sort):
    pass


class Kind(enum.Enum):
    SMALL = 0
    BIG = 1


def pool(big: int = 2):
    m = Machine("pool")
    m.sort(Job, 2)
    held = m.variable("held", Job, range(5), init=0)
    kind = m.scalar("kind", Kind, init=Kind.SMALL)

    def limit(size):
        return big if size is Kind.BIG else 1

    def is_big(value):
        return value == Kind.BIG

    @m.action
    def take(j: Job):
        require(held[j] < limit(Kind.BIG) + limit(Kind.SMALL), ~is_big(kind))
        held[j] += 1

    @m.always
    def is_fair():
        return all_(held[a] <= held[b] for a in Job for b in Job)

    @m.always
    def is_nested():
        return all_(all_(held[a] <= held[b] for b in Job) for a in Job)

    @m.eventually(fairness=[weak(take)])
    def is_served():
        return all_(held[a] > 0 for a in Job)

    return m


def with_guard(bound):
    new = Variation(pool())
    return new.add_guard("take", lambda j: new.state.held[j] != bound)


@pytest.mark.parametrize("call", [lambda s: s.limit(Kind.BIG, 2), lambda s: s.limit(Kind.BIG, extra=2)])
@pytest.mark.parametrize("second", [lambda old, size, extra: old(size, extra), None])
def test_a_replacement_may_add_a_parameter_with_a_default(call, second):
    new = Variation(pool())
    s = new.state
    new.replace_helper("limit", lambda old, size, extra=0: old(size) + extra)
    if second is not None:
        new.replace_helper("limit", second)
    new.add_guard("take", lambda j: s.held[j] != call(s))
    assert digest(new) == digest(with_guard(4))


def test_a_replacement_may_compare_a_python_value_with_is():
    new = Variation(pool()).replace_helper("limit", lambda size: 3 if size is Kind.BIG else 1)
    assert digest(new) == digest(pool(big=3))


def test_a_replacement_may_compare_a_value_of_the_state_with_is():
    plain = Variation(pool()).replace_helper("is_big", lambda value: value is Kind.BIG)
    assert digest(plain) == digest(Variation(pool()).replace_helper("is_big", lambda value: value == Kind.BIG))


@pytest.mark.parametrize("name", ["is_fair", "is_nested"])
def test_a_second_exception_may_take_other_parameters(name):
    new, edited = Variation(pool()), Variation(pool())
    s = new.state
    new.weaken(name, unless=lambda: s.kind == Kind.BIG)
    new.weaken(name, unless=lambda a: s.held[a] == 1)
    new.weaken(name, unless=lambda a, b: s.held[a] + s.held[b] == 3)
    held, kind = edited.state.held, edited.state.kind

    def unless_three(a, b, claim):
        return implies(~(held[a] + held[b] == 3), claim)

    def is_fair():
        cases = all_(unless_three(a, b, implies(~(held[a] == 1), held[a] <= held[b])) for a in Job for b in Job)
        return implies(~(kind == Kind.BIG), cases)

    def is_nested():
        cases = all_(implies(~(held[a] == 1), all_(unless_three(a, b, held[a] <= held[b]) for b in Job)) for a in Job)
        return implies(~(kind == Kind.BIG), cases)

    edited.always({"is_fair": is_fair, "is_nested": is_nested}[name])
    assert digest(new) == digest(edited)


def test_that_also_holds_for_a_goal():
    new = Variation(pool()).remove("is_fair", "is_nested")
    s = new.state
    new.add_guard("take", lambda: all_(s.held[a] == 0 for a in Job))
    new.weaken("is_served", unless=lambda: s.kind == Kind.BIG)
    assert gangproof.check(new)["is_served"].outcome is gangproof.Outcome.VIOLATED
    new.weaken("is_served", unless=lambda a: s.held[a] == 0)
    assert gangproof.check(new)["is_served"].outcome is not gangproof.Outcome.VIOLATED
