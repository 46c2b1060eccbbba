"""A variation and its base are read apart, so it makes no difference to one whether the other is plain Python."""

import pytest

from model.explore import explore
from model.language import Machine, Sort, SpecError, Variation, all_, any_, count_, ite, require, sum_, when
from model.language.mutation import with_update
from model.language.storage.digest import digest


class Job(Sort):
    """A gang."""


def declared():
    m = Machine("pool")
    m.sort(Job, 2, ordered=True)
    return m, m.variable("held", Job, range(5), init=0)


def in_core_words():
    m, held = declared()

    def used():
        return sum_(held[j] for j in Job)

    def fits(j):
        return (held[j] < 2) & (used() < 3)

    def release(j):
        with when(fits(j)):
            held[j] = 0

    @m.action
    def take(j: Job):
        require(fits(j) & (held[j] >= 0))
        held[j] += 1

    @m.action
    def finish(j: Job):
        require(any_(held[k] > 0 for k in Job))
        release(j)

    @m.always
    def is_within_limit():
        return used() <= 3

    return m


def in_plain_python():
    m, held = declared()

    def used():
        return sum(held[j] for j in Job)

    def fits(j):
        return held[j] < 2 and used() < 3

    def release(j):
        if fits(j):
            held[j] = 0

    def smallest():
        return min((held[j] for j in Job if held[j] > 0), default=None)

    def refill(j):
        held[j] = 1
        if used() < 3:
            held[j] = 2

    @m.action
    def take(j: Job):
        require(fits(j) and held[j] >= 0)
        held[j] += 1

    @m.action
    def finish(j: Job):
        require(any(held[k] > 0 for k in Job))
        release(j)

    @m.always
    def is_within_limit():
        return used() <= 3

    return m


def value_outside_a_body(new, s):
    all_fit = all_(s.fits(j) for j in Job)
    busy = s.used() > 0
    new.add_guard("finish", lambda: busy & ~all_fit)


def helper_under_another_name(new, s):
    used = s.used
    idle = used() == 0
    new.add_guard("take", lambda: idle | (used() > 1))


def helper_as_a_guard(new, s):
    new.add_guard("finish", s.fits)


def helper_in_the_edit_of_a_mutant(new, s):
    new.apply(with_update("take", "held", lambda value: ite(s.used() > 1, 0, value)))


def loop_whose_passes_read_the_old_state(new, s):
    @new.action
    def level():
        for j in Job:
            with when(s.fits(j)):
                s.held[j] += 1


def two_writes_of_one_variable(new, s):
    @new.action
    def swap(j: Job, k: Job):
        require(j != k, count_(s.used() > limit for limit in range(3)) > 0)
        mine, theirs = s.held[j], s.held[k]
        s.held[j] = theirs
        s.held[k] = mine


def helper_that_writes(new, s):
    @new.action
    def release_all():
        for j in Job:
            s.release(j)


def replacement_that_calls_the_old_helper(new, s):
    new.replace_helper(s.fits, lambda old, j: old(j) & (count_(s.used() == n for n in range(3)) > 0) & True)


def replacement_with_a_loop(new, s):
    @new.replace_helper("release")
    def release_all():
        for k in Job:
            with when(s.fits(k)):
                s.held[k] = 0


@pytest.mark.parametrize(
    "vary",
    [
        value_outside_a_body,
        helper_under_another_name,
        helper_as_a_guard,
        helper_in_the_edit_of_a_mutant,
        loop_whose_passes_read_the_old_state,
        two_writes_of_one_variable,
        helper_that_writes,
        replacement_that_calls_the_old_helper,
        replacement_with_a_loop,
    ],
)
@pytest.mark.extended
def test_a_variation_in_core_words_has_the_same_digest_on_a_plain_base(vary):
    on_core, on_plain = Variation(in_core_words()), Variation(in_plain_python())
    vary(on_core, on_core.state)
    vary(on_plain, on_plain.state)
    assert digest(on_plain) == digest(on_core) != digest(in_core_words())


def test_a_helper_that_reads_its_own_write_has_pythons_meaning():
    new = Variation(in_plain_python()).remove("take", "finish", "is_within_limit")
    s = new.state

    @new.action
    def fill(j: Job):
        s.refill(j)

    # Only the first gang gets two: nothing, 2 and 0, 0 and 2, 2 and 1, or 1 and 2.
    assert explore(new).coverage.distinct_states == 5


def test_a_result_that_may_be_none_sends_its_caller_to_the_translation():
    new = Variation(in_plain_python())
    s = new.state
    new.add_guard("take", lambda: s.smallest() is None)
    assert explore(new).coverage.distinct_states == 3
    with pytest.raises(SpecError, match="only inside an action or a property"):
        s.smallest()


def test_a_discarded_result_of_a_plain_helper_is_an_error():
    new = Variation(in_plain_python())
    s = new.state
    with pytest.raises(SpecError, match="has no effect"):

        @new.action
        def careless(j: Job):
            s.fits(j)
            s.held[j] = 1


def test_a_discarded_comparison_in_a_replacement_is_an_error():
    new = Variation(in_plain_python())
    s = new.state
    with pytest.raises(SpecError, match="has no effect"):

        @new.replace_helper("release")
        def careless(j):
            s.held[j] == 0


def test_a_replacement_that_tests_identity_is_translated():
    def is_same(j, k):
        return j is k

    new = Variation(in_plain_python())
    new.replace_helper("fits", lambda old, j: old(j) & any_(is_same(j, k) for k in Job))
    assert explore(new).coverage.distinct_states == explore(in_plain_python()).coverage.distinct_states


def test_a_helper_that_was_used_outside_a_body_cannot_be_replaced():
    new = Variation(in_plain_python())
    value_outside_a_body(new, new.state)
    with pytest.raises(SpecError, match="outside"):
        new.replace_helper("used", lambda: 0)


def test_a_replacement_in_core_words_needs_no_source():
    new = Variation(in_plain_python())
    new.replace_helper("fits", eval("lambda old, j: old(j) & (s.held[j] < 1)", {"s": new.state}))  # noqa: S307
    assert explore(new).coverage.distinct_states == 4


def test_a_plain_guard_notices_an_action_that_a_variation_adds():
    m, held = declared()

    @m.action
    def time_out(j: Job):
        require(held[j] == 0 and not m.any_enabled())
        held[j] = 1

    new = Variation(m)

    @new.action
    def wait(j: Job):
        held[j] = 0

    assert explore(m).coverage.distinct_states == 4
    assert explore(new).coverage.distinct_states == 1
