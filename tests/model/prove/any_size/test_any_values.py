"""Proofs for every value of a parameter: what they cover, and what they refuse."""

import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

import gangproof
from gangproof.designs.prove.any_size_text import claim_text
from model.language import Const, Machine, Sort, Variation, all_, by_size, count_, require, share, sum_
from model.language.machine.checks import MAX_ELEMENTS
from model.language.terms.walking import walk
from model.parameters.draws.counterexamples import Finder
from model.parameters.family.open_family import open_family
from model.parameters.family.sizes import Family
from model.parameters.smt.solving import Deadline
from model.parameters.smt.terms import Unreadable
from model.results.proof_extent import OpenValue
from model.results.verdict import Outcome
from specs._support.parameters import check_size
from tests.helpers.model import open_specs
from tests.helpers.model.pools import Job, pool, rejecting
from tests.helpers.specs.loading import load_family

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


def with_limit(limit: Callable[[Any], Any]) -> Callable[..., Machine]:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        return pool(jobs, size, quota, limit(quota))

    return build


def family(build: Callable[..., Machine], names: str = "quota", **given: Any) -> Family:
    return open_family(build, {"jobs": 2, "size": 3, "quota": 4} | given, names.split(","), Deadline(None))


def outcome(build: Callable[..., Machine], names: str, claim: str, **given: Any) -> Outcome:
    return gangproof.prove(build, any_values=names, only=[claim], **given)[claim].verdict.outcome


def claim_of(build: Callable[..., Machine], names: str) -> str:
    proof = gangproof.prove(build, any_values=names, only=["within_quota"], samples=200)
    assert proof.outcome is Outcome.HOLDS
    return claim_text(proof.family, None, proof)


# ---- uses

# Each is the quota, except for values that no search reaches.
LEAKS: dict[str, Callable[[Any], Any]] = {
    "range": lambda quota: quota + len(range(quota)) // 10**6,
    "int": lambda quota: quota + int(quota) // 10**6,
    "text": lambda quota: quota + len(f"{quota}") // 7,
    "lookup": lambda quota: quota + {10**6: 1}.get(quota, 0),
    "float": lambda quota: quota + (quota / 2 > 10**6),
    "float comparison": lambda quota: quota + (quota > 1e6),
    "math": lambda quota: quota + math.isqrt(quota) // 1000,
    "attribute": lambda quota: quota + quota.bit_length() // 20,
    "shift": lambda quota: quota + (quota >> 20),
    "negative divisor": lambda quota: quota - (quota + 1) // -(10**6) - 1,
    "by_size": lambda quota: quota + by_size(lambda: quota // 10**6),
    "loop": lambda quota: quota + next(n for n in range(10**7) if n >= quota) // 10**6,
    "branch": lambda quota: quota + (quota == 10**7),
    "branch on a term": lambda quota: quota + (quota * quota % 10**9 == 999_950_884),
    "branch in a branch": lambda quota: quota + (quota > 10**7 and quota - 7 == 10**8),
}


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize(
    "leak", [pytest.param(name, marks=[pytest.mark.extended] * (name == "loop")) for name in LEAKS]
)
def test_a_use_that_could_change_the_spec_is_refused_with_its_line(leak: str) -> None:
    with pytest.raises(Unreadable, match=r"quota.* at \S*test_any_values\.py:\d+"):
        family(with_limit(LEAKS[leak]))


@pytest.mark.parametrize(
    ("limit", "expected"),
    [
        (lambda quota: 4 if type(quota) is int else quota, Outcome.VIOLATED),
        (lambda quota: rejecting(type(quota) is not int), Outcome.HOLDS),
    ],
)
def test_a_test_of_the_type_gets_its_true_answer(limit: Callable[[Any], Any], expected: Outcome) -> None:
    assert outcome(with_limit(limit), "quota", "within_quota", samples=200) is expected


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("limit", "holds"),
    [
        (lambda quota: quota, True),
        (lambda quota: (2 * quota + 1) // 2, True),
        (lambda quota: -(1 - quota), True),
        (lambda quota: quota + quota // 10**6, False),
        (lambda quota: quota + (quota + 1) % 10**6 - quota - 1 + 2 * (quota // 10**6) * 10**6, False),
    ],
)
def test_arithmetic_keeps_its_meaning(limit: Callable[[Any], Any], holds: bool) -> None:
    assert (outcome(with_limit(limit), "quota,size", "within_quota") is Outcome.HOLDS) is holds


def test_a_spec_that_differs_at_a_value_is_searched_there() -> None:
    assert outcome(with_limit(lambda quota: quota + (quota == 5)), "quota", "within_quota") is Outcome.VIOLATED


def test_a_constant_that_is_read_back_stays_open() -> None:
    def build(jobs: int, size: int, quota: int) -> Machine:
        new = Variation(pool(jobs, by_size(lambda: size + 1), quota))
        return new.drop_guard("take", "sum_") if new.state.size.values[0,] > 10**6 else new

    with pytest.raises(Unreadable, match="by_size"):
        family(build, "size")


def test_a_share_is_not_simplified_for_the_default_weight() -> None:
    def build(jobs: int, size: int, quota: int) -> Machine:
        new = Variation(pool(jobs, size - 1, quota))
        return new.add_guard("take", lambda j: share(new.state.held[j], new.state.size[j]) < 1)

    with pytest.raises(Unreadable, match="differs"):
        family(build, "size")


def test_a_constant_keeps_rows_that_by_size_repeats() -> None:
    class Kind(Sort):
        """A row."""

    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        m = pool(jobs, size, quota)
        m.sort(Kind, 2)
        cost = m.constant("cost", (Kind, Job), [by_size(lambda: [1] * jobs), by_size(lambda: [2] * jobs)])
        held = m.variables[0]

        @m.action
        def borrow(k: Kind, j: Job) -> None:
            require(sum_(held[i] for i in Job) < quota, held[j] > 12)
            held[j] += cost[k, j]

        return m

    assert outcome(build, "size,quota", "within_quota", samples=200) is Outcome.VIOLATED


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("pass_on", "is_unused"),
    [
        (lambda size: 3, True),
        (lambda size: size, False),
        (lambda size: by_size(lambda: size + 1), False),
    ],
)
def test_the_claim_says_that_a_parameter_is_not_passed_on(pass_on: Callable[[Any], Any], is_unused: bool) -> None:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        return pool(jobs, pass_on(size), quota)

    assert ("not to use" in claim_of(build, "size")) is is_unused


def test_an_empty_tuple_is_refused() -> None:
    with pytest.raises(Unreadable, match="size is an empty tuple"):
        family(alike(lambda size, jobs: size or 3), "size", size=())


# ---- rejected values


def test_an_assertion_may_show_the_value(tmp_path: Path) -> None:
    """It is in a file of its own, because pytest rewrites the assertions of this one."""
    file = tmp_path / "mine.py"
    file.write_text(
        f"from {__name__} import pool\n"
        "def mine(jobs: int = 2, size: int = 3, quota: int = 4):\n"
        "    assert quota >= 2, f'found {quota}'\n"
        "    return pool(jobs, size, quota)\n"
    )
    assert family(load_family(f"{file}:mine").build).values == (OpenValue("quota", 2),)


@pytest.mark.parametrize(
    ("check", "least", "most"),
    [
        (lambda quota: None, 0, None),
        (lambda quota: rejecting(quota < 2), 2, None),
        (lambda quota: rejecting(not 3 <= quota <= 5000), 3, 5000),
        (lambda quota: 12 // quota, 1, None),
        (lambda quota: Const(12) // quota, 1, None),
        (lambda quota: check_size("quota", quota), 1, 1000),
        (lambda quota: by_size(lambda: rejecting(quota < 1)), 1, None),
    ],
)
def test_the_claim_has_the_bounds_that_the_spec_sets(check: Callable[[Any], Any], least: int, most: int | None) -> None:
    def build(jobs: int, size: int, quota: int) -> Machine:
        check(quota)
        return pool(jobs, size, quota)

    assert family(build).values == (OpenValue("quota", least, most),)


@pytest.mark.parametrize(("slack", "holds"), [(0, True), (1, False)])
def test_the_proof_assumes_exactly_what_the_spec_checks(slack: int, holds: bool) -> None:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        rejecting(size > quota + slack)
        return pool(jobs, size, quota, limit=size)

    assert (outcome(build, "size,quota", "within_quota") is Outcome.HOLDS) is holds


def test_an_error_that_depends_on_the_default_does_not_hide_other_values() -> None:
    def build(jobs: int, size: int, quota: int) -> Machine:
        if quota < 100:
            return pool(jobs, size, quota)
        m = pool(jobs, size, quota, quota + 1)
        m.scalar("large", by_size(lambda: range(max([quota]) // 2 + len(str(quota)))), init=70)
        return m

    with pytest.raises(Unreadable, match="cannot trace"):
        family(build)


# ---- a value for each element


def alike(fill: Callable[[Any, Any], Any]) -> Callable[..., Machine]:
    def build(jobs: int = 2, size: int | tuple[int, ...] = 3, quota: int = 4) -> Machine:
        m = pool(jobs, fill(size, jobs), quota)
        held, need = m.variables[0], m.tables[0]

        @m.always
        def no_gang_outgrows_another() -> Any:
            return all_(held[j] <= need[k] for j in Job for k in Job)

        return m

    return build


@pytest.mark.parametrize(
    ("fill", "each"),
    [
        (lambda size, jobs: size, "Job"),
        (lambda size, jobs: size if isinstance(size, tuple) else by_size(lambda: [size] * jobs), "Job"),
        (lambda size, jobs: size if isinstance(size, int) else size[0], None),
        (lambda size, jobs: size if isinstance(size, int) or len(size) < 50 else 1, None),
        (lambda size, jobs: size if isinstance(size, int) else 3, None),
    ],
)
def test_each_element_has_a_value_only_if_any_tuple_builds_the_same_machine(fill: Any, each: str | None) -> None:
    (value,) = family(alike(fill), "size").values
    assert value.each == each
    assert (value.why_shared is None) == (each is not None)


def test_a_fault_that_needs_two_sizes_is_found() -> None:
    assert outcome(alike(lambda size, jobs: size), "size", "no_gang_outgrows_another") is Outcome.VIOLATED


def test_without_tuples_all_elements_share_the_value() -> None:
    build = alike(lambda size, jobs: rejecting(isinstance(size, tuple)) or size)
    assert outcome(build, "size", "no_gang_outgrows_another") is Outcome.HOLDS


def test_a_value_that_an_action_uses_as_one_number_is_shared() -> None:
    def build(jobs: int, size: Any, quota: int) -> Machine:
        m = pool(jobs, size, quota)
        held = m.variables[0]
        if isinstance(size, int):

            @m.action
            def finish(j: Job) -> None:
                require(held[j] == size)
                held[j] = 0

        return m

    (value,) = family(build, "size").values
    assert (value.each, value.is_shared) == (None, True)


def test_a_given_tuple_fixes_nothing() -> None:
    found = family(alike(lambda size, jobs: size), "size", size=(2, 3))
    assert (found.sizes, found.values) == ({"jobs": ("Job",)}, (OpenValue("size", 0, None, "Job"),))


# ---- ranges and initial values


def counter(domain: Callable[[Any], Any]) -> Callable[..., Machine]:
    def build(jobs: int = 2, quota: int = 4) -> Machine:
        m = Machine("counter")
        m.sort(Job, jobs)
        free = m.scalar("free", domain(quota), init=quota)
        runs = m.variable("runs", Job, bool, init=False)

        @m.action
        def start(j: Job) -> None:
            require(~runs[j], free > 0)
            runs[j] = True
            free.next -= 1

        @m.action
        def finish(j: Job) -> None:
            require(runs[j])
            runs[j] = False
            free.next += 1

        @m.always
        def within_quota() -> Any:
            return count_(runs[j] for j in Job) <= quota

        return m

    return build


def test_a_counter_that_starts_at_the_value_is_proved_with_its_range() -> None:
    spec = counter(lambda quota: by_size(lambda: range(quota + 1)))
    # With a quota of 0, the spec is stuck.
    proof = gangproof.prove(spec, any_values=["quota"], only="within_quota,values_in_range,one_write_per_cell")
    assert proof.outcome is Outcome.HOLDS
    assert proof.assumes == ()


RANGES: dict[str, tuple[Callable[[Any], Any], tuple[bool, bool]]] = {
    "terms": (lambda quota: by_size(lambda: range(-quota, quota + 1)), (True, True)),
    "unknown stop": (lambda quota: by_size(lambda: range(int(quota) + 1)), (True, False)),
    "compared stop": (lambda quota: by_size(lambda: range(min(quota, 10**6) + 1)), (True, False)),
    "unknown start": (lambda quota: by_size(lambda: range(-(int(quota) // 10**6), quota + 1)), (False, False)),
    "two ranges": (lambda quota: by_size(lambda: range(99) if quota < 10**6 else range(-1, 99)), (False, False)),
    "selected": (lambda quota: by_size(lambda: [range(99), range(-1, 99)][quota // 10**6]), (False, False)),
}


@pytest.mark.parametrize("name", RANGES)
def test_an_end_of_a_range_is_used_only_if_it_is_known_for_all_values(name: str) -> None:
    domain, known = RANGES[name]
    found = open_family(counter(domain), {"jobs": 2, "quota": 4}, ["quota"], Deadline(None))
    assert tuple(end is not None for end in found.known.ends["free"]) == known


def test_lower_ends_alone_do_not_prove_values_in_range() -> None:
    assert outcome(counter(RANGES["unknown stop"][0]), "quota", "values_in_range") is Outcome.UNKNOWN


def test_a_fixed_range_limits_an_initial_value() -> None:
    found = open_family(counter(lambda quota: range(10)), {"jobs": 2, "quota": 4}, ["quota"], Deadline(None))
    assert found.values == (OpenValue("quota", 0, 9),)


def test_a_range_that_is_too_small_for_a_value_is_reported_although_it_is_not_selected() -> None:
    def build(jobs: int = 1, size: int = 3, quota: int = 4) -> Machine:
        return Variation(pool(jobs, size, quota)).change_variable("held", domain=range(12))

    proof = gangproof.prove(build, any_values="size,quota", only=["within_quota"])
    assert proof["values_in_range"].verdict.outcome is Outcome.VIOLATED


# ---- sizes


def test_a_size_that_cannot_be_opened_stays_fixed_unless_it_is_named() -> None:
    def build(jobs: int, size: int, quota: int) -> Machine:
        return pool(len(range(jobs)), size, quota)

    found = family(build)
    assert (found.sizes, list(found.fixed_sizes)) == ({}, ["jobs"])
    with pytest.raises(Unreadable, match="jobs is needed as a fixed number"):
        family(build, "jobs,quota")


def test_a_size_that_stays_fixed_keeps_its_value() -> None:
    def build(jobs: int, size: int, quota: int) -> Machine:
        return pool(len(range(jobs)), size, quota)

    assert family(build, jobs=1).machine.sorts[Job].size == 1


@pytest.mark.parametrize("count", [lambda size: size // 8 + 1, lambda size: max(1, size // 8)])
def test_a_sort_of_a_computed_size_is_compared_at_several_sizes(count: Callable[[Any], Any]) -> None:
    def plain(jobs: int, size: int, quota: int) -> Machine:
        return pool(count(size), 3, quota)

    def with_leader(jobs: int, size: int, quota: int) -> Machine:
        m = plain(jobs, size, quota)
        m.element("leader", Job, init=0)  # all elements start alike only if there is one
        return m

    assert family(plain, "size").values[0].most > 1000
    with pytest.raises(Unreadable, match="different initial values of leader"):
        family(with_leader, "size")


@pytest.mark.parametrize(
    ("is_rejected", "covered"),
    [
        (lambda jobs, quota: jobs > 4 or quota < 4, "every jobs from 1 to 4"),
        (lambda jobs, quota: jobs > quota, "jobs <= quota"),
    ],
)
def test_the_claim_has_the_limits_of_a_size_that_it_relies_on(is_rejected: Any, covered: str) -> None:
    def build(jobs: int = 2, quota: int = 4) -> Machine:
        rejecting(is_rejected(jobs, quota))
        return pool(jobs, 3, quota, limit=jobs)

    assert covered in claim_of(build, "jobs,quota")


# ---- against the explorer


@pytest.mark.extended(only=["8"])
@pytest.mark.subset(5)
@pytest.mark.parametrize("seed", range(6, 14))
def test_induction_alone_proves_no_generated_fault(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """The search for counterexamples would end most of them before the later attempts."""
    monkeypatch.setattr(Finder, "visit", lambda *_: iter(()))
    assert not open_specs.judge(seed).contradictions


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("seed", range(6))
def test_no_proof_of_a_generated_spec_contradicts_the_explorer(seed: int) -> None:
    assert not open_specs.judge(seed).contradictions


@pytest.mark.parametrize("limit", [lambda quota: int(quota * 1.1), lambda quota: int(1.1 * quota)])
def test_a_refusal_names_the_float(limit: Callable[[Any], Any]) -> None:
    with pytest.raises(Unreadable, match=r"quota is used in arithmetic with the float 1\.1 at .* integer arithmetic"):
        family(with_limit(limit))


def test_a_fault_that_needs_unequal_sizes_and_a_full_quota_is_found() -> None:
    def assumes_equal_sizes(jobs: int = 2, size: int | tuple[int, ...] = 2, quota: int = 3) -> Machine:
        m = Machine("pool")
        m.sort(Job, jobs)
        need = m.constant("need", Job, size)
        running = m.variable("running", Job, bool, init=False)
        held = m.variable("held", Job, by_size(lambda: range(2 * quota + 1)), init=0)

        @m.action
        def admit(j: Job) -> None:
            require(~running[j], (count_(running[k] for k in Job) + 1) * need[j] <= quota)
            running[j] = True
            held[j] = need[j]

        @m.always
        def within_quota() -> Any:
            return sum_(held[j] for j in Job) <= quota

        return m

    proof = gangproof.prove(assumes_equal_sizes, any_values=["size", "quota"], only=["within_quota"])
    assert proof.outcome is Outcome.VIOLATED


def test_any_number_is_not_bounded_by_the_limit_of_the_language() -> None:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        rejecting(size > quota)
        return pool(jobs, size, quota, jobs)

    known = family(build, "size,quota").known
    assert known.bounds["jobs"] == (1, None)
    assert known.accepted is not None
    assert all(part.raw < MAX_ELEMENTS for part in walk(known.accepted) if isinstance(part, Const))


def test_a_sort_that_grows_only_where_nothing_is_compared_is_refused() -> None:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        return pool(quota // 2_000_000 + 1, size, quota)

    with pytest.raises(Unreadable, match="quota=2000000"):
        family(build)
