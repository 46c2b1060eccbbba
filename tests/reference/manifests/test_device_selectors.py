"""The CEL environment of DRA selectors."""

import itertools

import pytest

from reference.manifests.core.device_selectors import SelectorError, selects, without_comments

DEVICE = {
    "attributes": {
        "index": {"int": 0},
        "url": {"string": "a//b"},
        "cuda": {"version": "12.4.1"},
        "other.example/rdma": {"bool": False},
        "lanes": {"ints": [1, 2]},
    },
    "capacity": {"memory": {"value": "80Gi"}},
}


def result(expression):
    return selects(expression.replace("OWN", "device.attributes['gpu.example']"), "gpu.example", DEVICE)


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("OWN.index in [0, 1] && OWN.cuda.major() == 12", True),
        ("device.attributes['other.example'].rdma", False),
        ("device.driver == 'nic.example' && device.attributes['nic.example'].speed > 1", False),
        ("device.capacity['gpu.example'].memory == quantity('81920Mi')", True),
        ("device.capacity['gpu.example'].memory.isGreaterThan(quantity('85G'))", True),
        ("// it's a comment\nOWN.url == 'a//b'", True),
    ],
)
def test_results(expression, expected):
    assert result(expression) is result(without_comments(expression)) is expected


@pytest.mark.parametrize(
    "expression",
    [
        "OWN.missing == 1",
        "OWN.index",
        "OWN.lanes == [1]",
        "OWN.cuda.isLessThan(quantity('1'))",
        "semver('1.0').major() == 1",
        "f(",
        pytest.param("[0,1,2,3,4,5,6,7,8,9].all(x, " * 12 + "true" + ")" * 12, id="endless"),
    ],
)
def test_a_failure_is_not_a_mismatch(expression):
    with pytest.raises(SelectorError):
        result(expression)


def test_the_order_of_versions():
    versions = ["1.9.0", "1.10.0-2", "1.10.0-11", "1.10.0-rc", "1.10.0-rc.1", "1.10.0+build", "2.0.0"]
    for (i, left), (j, right) in itertools.product(enumerate(versions), repeat=2):
        assert result(f"semver('{left}').compareTo(semver('{right}')) == {(i > j) - (i < j)}")
