"""The compiled explorer against the interpreter on random machines."""

import itertools
from collections import Counter
from collections.abc import Callable

import pytest
from hypothesis import HealthCheck, Phase, given, seed, settings

from model.language import Machine
from model.language.printing.describe import describe
from model.strategies import machines
from tests.helpers.model.breadth_first import Explored, explore
from tests.helpers.model.random_agreement import ALL_FEATURES, check_agreement, features
from tests.helpers.samples import example_count

# Coverage tracing is slow here, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover

SLOW_TO_DRAW = [HealthCheck.too_slow, HealthCheck.data_too_large, HealthCheck.large_base_example]


def explored_all(count: int, most_states: int, look: Callable[[Machine], Explored]) -> list[Explored]:
    """Apply ``look`` to ``count`` distinct machines.

    Hypothesis tries the simplest example first, then several variants of each new one. Many runs of two examples give
    more varied machines.
    """
    found: dict[str, Explored] = {}
    for number in itertools.count():

        @seed(number)
        @settings(
            max_examples=example_count(2),
            deadline=None,
            suppress_health_check=SLOW_TO_DRAW,
            database=None,
            derandomize=False,
        )
        @given(machines(most_states))
        def each(machine: Machine) -> None:
            text = describe(machine)
            if text not in found:
                found[text] = look(machine)

        each()
        if len(found) >= count:
            break
    return list(found.values())


def distribution(found: list[Explored]) -> dict[str, float]:
    """The share of machines with each feature and each kind of violation."""
    kinds = Counter(name.rstrip("0123456789") for each in found for name in each.violated)
    count = len(found)
    return {
        "machines": count,
        "over 20 states": sum(len(e.distance) > 20 for e in found) / count,
        "over 100 states": sum(len(e.distance) > 100 for e in found) / count,
        "something violated": sum(bool(e.violated) for e in found) / count,
        "a premise never true": sum(bool(e.unreached_premises) for e in found) / count,
        "an action never fires": sum(0 in e.fired.values() for e in found) / count,
        "a violation after two steps or more": sum(max(e.violated.values(), default=0) >= 2 for e in found) / count,
        **{f"{name} violated": n / count for name, n in sorted(kinds.items())},
    }


def show(found: list[Explored]) -> dict[str, float]:
    shares = distribution(found)
    print()
    for name, share in shares.items():
        print(f"  {name:<40}{share:6.0%}" if name != "machines" else f"  {share:.0f} random machines")
    sizes = sorted(len(e.distance) for e in found)
    print(f"  states: {', '.join(str(sizes[len(sizes) * i // 10]) for i in range(10))}, {sizes[-1]}")
    return shares


@pytest.mark.slow
def test_the_explorer_agrees_on_varied_machines(capsys: pytest.CaptureFixture[str]) -> None:
    used: set[str] = set()

    def check(machine: Machine) -> Explored:
        used.update(features(machine.finish()))
        return check_agreement(machine)

    found = explored_all(130, 500, check)
    assert not ALL_FEATURES - used
    with capsys.disabled():
        shares = show(found)
    assert shares["over 20 states"] >= 1 / 2
    assert shares["something violated"] >= 1 / 3
    assert shares["a violation after two steps or more"] >= 1 / 20
    assert any(e.reached for e in found)
    for name in ("always", "step", "possible", "deadlock_free", "values_in_range"):
        assert shares.get(f"{name} violated", 0) > 0, name


@pytest.mark.slow
def test_the_explorer_agrees_on_many_machines(capsys: pytest.CaptureFixture[str]) -> None:
    found = explored_all(example_count(160, full=2_500), 600, check_agreement)
    with capsys.disabled():
        shares = show(found)
    assert shares["one_write_per_cell violated"] > 0


@pytest.mark.extended
@settings(max_examples=example_count(30), phases=[Phase.generate], suppress_health_check=SLOW_TO_DRAW)
@given(machines(100))
def test_no_machine_is_larger_than_asked(machine: Machine) -> None:
    assert len(explore(machine).distance) <= 100
