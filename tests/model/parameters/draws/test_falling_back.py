"""If the box of small values is too costly, the draws search its parts."""

import itertools

import pytest

import gangproof
from gangproof import Between, Outcome
from model.language import Machine, Sort, all_, require
from model.parameters.budget import OutOfWork
from model.parameters.draws import small_values
from model.parameters.draws.parts import Parts
from model.parameters.ranges import deciding
from model.parameters.ranges.box import Box


class Job(Sort):
    pass


DEFAULTS = {"size": (1, 1), "quota": 4, "limit": 3, "home": 0}
RANGES = {"size": (range(1, 4),) * 2, "quota": range(1, 5), "limit": range(1, 4), "home": range(4)}
PARTS = Parts(Box.of(DEFAULTS, RANGES, DEFAULTS), positions=["home"])


def changes(numbers):
    return {name: value for name, value in PARTS.whole.point(numbers).items() if value != DEFAULTS[name]}


def test_the_pairs_have_each_set_with_at_most_two_changes_once():
    expected = [numbers for numbers in itertools.product(*PARTS.whole.ranges.values()) if len(changes(numbers)) <= 2]
    assert sorted(PARTS.sets_of_pairs()) == expected


def test_the_low_values_of_every_pair_come_before_a_high_one():
    sets = [changes(numbers) for numbers in PARTS.sets_of_pairs()]
    assert sets.index({"size": (2, 2), "quota": 1}) < min(map(sets.index, [{"quota": 3}, {"size": (3, 1)}]))


def test_the_widest_part_keeps_the_defaults_of_what_it_leaves_out():
    box = PARTS.widest(max_sets=4)
    assert box.point(box.highest) == {"size": (1, 1), "quota": 2, "limit": 2, "home": 0}
    assert PARTS.widest(max_sets=3) is None


def tables(
    first: tuple[int, ...] = (1,) * 6,
    second: tuple[int, ...] = (1,) * 6,
    third: tuple[int, ...] = (1,) * 6,
    fourth: tuple[int, ...] = (1,) * 6,
    slip: int = 1,
    quota: int = 4,
) -> Machine:
    """The fault needs one value each of ``first`` and ``slip``, and the defaults of all others."""
    m = Machine("tables")
    m.sort(Job, 6)
    a, b = m.constant("first", Job, first), m.constant("second", Job, second)
    c, d = m.constant("third", Job, third), m.constant("fourth", Job, fourth)
    rare = m.constant("rare", Job, (2, 1, 2, 2, 1, 2))
    on = m.scalar("on", bool, False)

    @m.action
    def toggle():
        require(on | (quota > 0))
        on.next = ~on

    @m.always
    def right():
        is_rare = all_((a[j] == rare[j]) & (b[j] * c[j] * d[j] == 1) for j in Job)
        return ~(on & is_rare & (slip == 2) & (quota == 4))

    return m


@pytest.fixture
def without_diagrams(monkeypatch):
    """They decide this small design at once, but not a real one."""

    def give_up(*_, **__):
        raise OutOfWork

    monkeypatch.setattr(deciding, "search_symbolically", give_up)


@pytest.mark.extended
def test_draws_find_what_two_small_ranges_find(without_diagrams):
    assert gangproof.check(tables, first=Between(1, 2), slip=Between(1, 2)).outcome is Outcome.VIOLATED
    result = gangproof.check(tables, draws=10)
    assert result.scopes[-1].scope.parameters == {"first": (2, 1, 2, 2, 1, 2), "slip": 2}


@pytest.mark.slow
def test_a_box_that_is_too_costly_to_open_is_opened_with_narrower_ranges(without_diagrams, monkeypatch):
    open_or_narrow = small_values.open_or_narrow

    def open_without_a_3(build, box, *rest):
        if 3 in box.ranges["first[0]"]:
            raise OutOfWork
        return open_or_narrow(build, box, *rest)

    monkeypatch.setattr(small_values, "open_or_narrow", open_without_a_3)
    small = gangproof.check(tables, draws=10, slip=1).draws.small_values
    assert (small.least, small.top, small.violated) == (1, 2, ())
    assert small.sets == 2 * 64 ** (len(small.ranges) - 1)
    assert {*small.ranges, *small.fixed} == {"first", "second", "third", "fourth", "slip", "quota"}
    assert small.ranges.keys().isdisjoint(small.fixed)
