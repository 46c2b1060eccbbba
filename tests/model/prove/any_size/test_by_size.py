"""`by_size` hides a use of a size only where a proof does not depend on the result."""

import copy
import dataclasses
import operator
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest

import gangproof
from model.language import Expr, Machine, SpecError, Variation, all_, by_size, ite
from model.language.terms.sizes import Record, Size
from model.parameters.family.open_family import family_of
from model.parameters.smt.terms import Unreadable
from model.prove.any_size import prove_any_size
from model.results.verdict import Outcome
from specs.yunikorn.design import design
from tests.model.prove.any_size.test_family_uses import Job, Slot, family, spec

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]

SIZES = {"jobs": 2, "slots": 2}

LEAKS: dict[str, Callable[[Any], Any]] = {
    "condition": lambda jobs: by_size(lambda: jobs > 40),
    "comparison": lambda jobs: by_size(lambda: jobs * 2) > 40,
    "arithmetic": lambda jobs: by_size(lambda: jobs * 2) // 40,
    "length": lambda jobs: len(by_size(lambda: [0] * jobs)) > 40,
    "iteration": lambda jobs: max(by_size(lambda: range(jobs))) > 40,
    "member": lambda jobs: 40 in by_size(lambda: range(jobs)),
    "attribute": lambda jobs: by_size(lambda: range(jobs)).stop > 40,
    "nested": lambda jobs: by_size(lambda: by_size(lambda: jobs > 40)),
}


@pytest.mark.parametrize("leak", LEAKS)
def test_a_result_that_decides_anything_else_ends_the_proof(leak: str) -> None:
    with pytest.raises(Unreadable, match=r"by_size, which depends on jobs, is .*test_by_size\.py:\d+"):
        family(lambda jobs: 2 if LEAKS[leak](jobs) else 1)


def test_excuses_may_depend_on_a_size() -> None:
    def build(jobs: int, slots: int) -> Machine:
        m = spec(jobs, slots)
        cells = by_size(lambda: jobs * slots)
        by_size(lambda: m.excuse("up", unless=cells > 3))
        return m.excuse("low", unless=by_size(lambda: jobs > slots))

    assert [build(jobs, 2).actions[0].must_fire for jobs in (1, 2)] == [False, True]
    assert prove_any_size(build, SIZES).outcome is Outcome.HOLDS


CHANGES: dict[str, Callable[[Variation], object]] = {
    "drop_guard": lambda new: new.drop_guard("up", "most"),
    "replace_write": lambda new: new.replace_write("up", "x", lambda: 2),
    "change_variable": lambda new: new.change_variable("x", init=2),
    "remove": lambda new: new.remove("low"),
    "variable": lambda new: new.scalar("y", bool, init=False),
}


@pytest.mark.parametrize("change", CHANGES)
def test_no_other_change_is_allowed_inside(change: str) -> None:
    new = Variation(spec(2, 2))
    with pytest.raises(SpecError, match="inside by_size"):
        by_size(lambda: CHANGES[change](new))


def test_an_error_inside_does_not_hide_larger_sizes() -> None:
    def refuse_small(jobs: int) -> None:
        if jobs < 40:
            raise ValueError("too few")

    def most(jobs: int) -> int:
        if jobs <= 10:
            return 1
        by_size(lambda: refuse_small(jobs))
        return 2

    with pytest.raises(Unreadable, match="jobs is compared"):
        family(most)


def test_constants_and_ranges_that_change_only_at_large_sizes_are_not_trusted() -> None:
    def build(jobs: int, slots: int) -> Machine:
        m = spec(jobs, slots)
        weight = m.constant("weight", Job, by_size(lambda: 1 + jobs // 40))
        level = m.scalar("level", by_size(lambda: range(2 - jobs // 40)), init=0)

        @m.action
        def rise() -> None:
            level.next = 1

        @m.always
        def light() -> Expr:
            return all_(weight[j] <= 1 for j in Job)

        return m

    proof = prove_any_size(build, SIZES)
    unknown = {verdict.name for verdict in proof.properties if verdict.outcome is not Outcome.HOLDS}
    assert unknown == {"light", "values_in_range"}


def test_a_range_that_is_read_back_ends_the_proof() -> None:
    def build(jobs: int, slots: int) -> Machine:
        m = spec(jobs, slots)
        level = m.scalar("level", by_size(lambda: range(2 + jobs // 40)), init=0)
        m.scalar("copy", level.domain, init=0)
        return m

    with pytest.raises(Unreadable, match="is read from the machine"):
        family_of(build, SIZES)


def test_a_range_that_is_read_past_its_property_ends_the_proof() -> None:
    def build(jobs: int, slots: int) -> Machine:
        m = spec(jobs, slots)
        level = m.scalar("level", by_size(lambda: range(2 + jobs // 400)), init=0)
        m.scalar("copy", vars(level)["domain"], init=0)
        return m

    with pytest.raises(Unreadable):
        family_of(build, SIZES)


@pytest.mark.parametrize("options", [{"any_size": True}, {"any_values": ["slots"]}])
def test_a_branch_on_the_end_of_a_range_is_not_proved(options) -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        m = Machine("branch")
        m.sort(Job, jobs)
        m.sort(Slot, slots)
        level = m.scalar("level", by_size(lambda: range(2 + slots)), init=0)
        step = 2 if level.domain.stop > 500 else 1

        @m.action
        def switch():
            level.next = ite(level == 0, step, 0)

        @m.always
        def low():
            return level <= 1

        return m

    proved = gangproof.prove(build, only=["low"], **options)
    assert proved.outcome is Outcome.UNKNOWN
    assert "is read from the machine" in " ".join(str(proved).split())


def test_a_size_that_the_spec_limits_to_two_may_stay_fixed() -> None:
    def build(jobs: int, slots: int) -> Machine:
        if slots > 2:
            raise ValueError("one or two slots")
        m = spec(jobs, slots)
        m.constant("share", Slot, (2, 1)[slots - 1])
        return m

    assert family_of(build, SIZES).sizes == {"jobs": ("Job",)}


def through_a_list(jobs: int) -> int:
    limits = [1]
    by_size(lambda: limits.extend([2] * (jobs // 40)))
    return limits[-1]


def through_a_name(jobs: int) -> int:
    limit = 1

    def compute() -> None:
        nonlocal limit
        if jobs > 40:
            limit = 2

    by_size(compute)
    return limit


def through_an_attribute(jobs: int) -> Any:
    settings = SimpleNamespace(limit=1)

    def compute() -> None:
        settings.limit = 1 + jobs // 40

    by_size(compute)
    return settings.limit


@pytest.mark.parametrize("most", [through_a_list, through_a_name, through_an_attribute])
def test_a_side_effect_at_large_sizes_ends_the_proof(most: Callable[[int], int]) -> None:
    with pytest.raises(Unreadable, match="could change"):
        family(most)


def test_an_excuse_that_is_read_back_ends_the_proof() -> None:
    def build(jobs: int, slots: int) -> Machine:
        new = Variation(spec(jobs, slots)).excuse("up", unless=by_size(lambda: jobs > 40))
        return new.drop_guard("up", "most") if new.actions[0].must_fire else new

    with pytest.raises(Unreadable, match="must_fire"):
        family_of(build, SIZES)


@pytest.mark.parametrize(
    "read",
    [
        lambda action: getattr(action, "must_fire", True),
        lambda action: operator.attrgetter("must_fire")(action),
        lambda action: any(getattr(action, field, False) for field in ("must_fire", "is_wanted")),
        lambda action: "must_fire=True" in repr(action),
        lambda action: copy.copy(action).must_fire,
    ],
)
def test_an_excuse_that_is_read_indirectly_ends_the_proof(read: Callable[[object], bool]) -> None:
    def build(jobs: int, slots: int) -> Machine:
        new = Variation(spec(jobs, slots)).excuse("up", unless=by_size(lambda: jobs > 40))
        return new.drop_guard("up", "most") if read(new.actions[0]) else new

    with pytest.raises(Unreadable, match="must_fire"):
        family_of(build, SIZES)


def test_an_excused_action_may_be_copied() -> None:
    def build(jobs: int, slots: int) -> Machine:
        new = Variation(spec(jobs, slots)).excuse("up", unless=by_size(lambda: jobs > 40))
        new.actions[0] = dataclasses.replace(copy.copy(new.actions[0]), doc="Count up.")
        return new

    assert "jobs" in family_of(build, SIZES).extent().open_parameters


def has_goal(machine: Machine) -> bool:
    return any(claim.name == "rises" for claim in machine.properties)


def test_a_helper_that_misses_an_excused_goal_ends_the_proof() -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        new = Variation(spec(jobs, slots))

        @new.sometimes
        def rises() -> Expr:
            return ~new.any_enabled()

        new.excuse(rises, unless=by_size(lambda: jobs > 40))
        return new.drop_guard("up", "most") if has_goal(new) else new

    proof = gangproof.prove(build, any_size=True, only=["low"])
    assert proof.outcome is Outcome.UNKNOWN
    assert "has_goal reads properties" in proof["low"].verdict.how


def keeps_goal(machine: Machine, is_expected: bool) -> bool:
    machine.excuse("rises", unless=is_expected)
    return any(claim.name == "rises" for claim in machine.properties)


def test_a_helper_that_excuses_a_goal_may_not_report_it_either() -> None:
    def build(jobs: int = 2, slots: int = 2) -> Machine:
        new = Variation(spec(jobs, slots))

        @new.sometimes
        def rises() -> Expr:
            return ~new.any_enabled()

        by_size(lambda: keeps_goal(new, jobs > 40))
        return new.drop_guard("up", "most") if keeps_goal(new, True) else new

    proof = gangproof.prove(build, any_size=True, only=["low"])
    assert proof.outcome is Outcome.UNKNOWN
    assert "keeps_goal reads properties" in proof["low"].verdict.how


def test_the_properties_may_be_listed_to_excuse_them() -> None:
    def build(jobs: int, slots: int) -> Machine:
        m = spec(jobs, slots)

        @m.sometimes
        def rises() -> Expr:
            return ~m.any_enabled()

        m.excuse(*(claim.name for claim in m.properties), unless=by_size(lambda: jobs > 40))
        return m

    assert "jobs" in family_of(build, SIZES).sizes


def test_yunikorns_ranges_do_not_depend_on_its_sizes() -> None:
    """Its proof for any size needs their ends."""
    record = Record()
    machine = design(apps=Size("apps", 2, record), nodes=Size("nodes", 2, record))
    assert {variable.is_open for variable in machine.variables} == {False}
