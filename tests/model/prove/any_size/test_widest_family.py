"""Which parameters `--any` opens if it is given no names."""

from collections.abc import Callable
from typing import Any

import pytest

import gangproof
from model.language import Machine
from model.parameters.family.open_family import open_family
from model.parameters.family.sizes import Family
from model.parameters.smt.solving import Deadline
from specs._support.families import widest_family
from specs._support.loading import Instance
from tests.helpers.model.pools import pool, rejecting

pytestmark = pytest.mark.no_cover


def opened_and_fixed(spec: str | Callable[..., Machine]) -> tuple[set[str], set[str]]:
    widest = widest_family(Instance.parse(spec), Deadline(None))
    arguments = (widest.build, widest.parameters, widest.any_values, Deadline(None))
    extent = open_family(*arguments).extent()
    assert open_family(*arguments, found=widest.opened).extent() == extent
    return extent.open_parameters, {*widest.why_fixed, *extent.fixed_sizes}


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("limit", "fixed"),
    [
        (lambda jobs, size, quota: quota, set()),
        (lambda jobs, size, quota: len(range(size)), {"size"}),
        (lambda jobs, size, quota: len(range(jobs)), {"jobs"}),
        (lambda jobs, size, quota: int(size) + int(quota), {"size", "quota"}),
        (lambda jobs, size, quota: 1 if size > 50 else 2, {"size"}),
        (lambda jobs, size, quota: rejecting(quota != 4), {"quota"}),
    ],
)
def test_only_what_cannot_be_open_stays_fixed(limit: Callable[..., Any], fixed: set[str]) -> None:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        return pool(jobs, size, quota, limit(jobs, size, quota))

    assert opened_and_fixed(build) == ({"jobs", "size", "quota"} - fixed, fixed)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("fixed", ["jobs", "size"])
def test_the_proof_takes_over_the_family_although_a_number_stays_fixed(fixed: str) -> None:
    def build(jobs: int = 2, size: int = 3, quota: int = 4) -> Machine:
        return pool(jobs, size, quota, len(range(jobs if fixed == "jobs" else size)))

    proved = gangproof.prove(build, any_values=True)
    assert list(proved.why_fixed) == [fixed]
    assert proved.family is not None
    assert proved.family.opened is not None
    assert isinstance(proved.subject, Family)
    assert proved.subject.known is proved.family.opened.known


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "names"),
    [
        ("yunikorn", "apps nodes quota size capacity"),
        ("kubernetes", "groups nodes pods min_count capacity"),
        ("volcano", "namespaces jobs capacity"),
        ("predicate_cache", "jobs room"),
        ("ray", "instances max_workers min_workers jobs"),
    ],
)
def test_the_bundled_designs_are_open_in_their_main_parameters(spec: str, names: str) -> None:
    opened, _ = opened_and_fixed(spec)
    assert opened >= set(names.split())
