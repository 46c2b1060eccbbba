"""Messages that say what to write instead: a misspelt member of an enum, and Python's and our own min and max."""

from pathlib import Path
from typing import Any

import pytest

from model.language import Expr, all_, count_, require, sum_
from specs._support.loading import SpecLoadError, load_spec
from tests.helpers.model.mistakes import App, Mistakes, State, check_mistake, small

mistakes = Mistakes()


@mistakes("State has no member RUNING. It has NEW, RUNNING, DONE")
def a_misspelt_member_in_an_action() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(s.state[a] == State.RUNING)  # type: ignore[attr-defined]  # ERR
        s.tasks[a] = 1


@mistakes("State has no member DUN. It has NEW, RUNNING, DONE")
def a_misspelt_member_in_a_property() -> None:
    s = small()

    @s.m.always
    def claim() -> Expr:
        return all_(s.state[a] != State.DUN for a in App)  # type: ignore[attr-defined]  # ERR


@mistakes("'raedy' is not defined", "Did you mean ready?")
def a_misspelt_name() -> None:
    s = small()
    ready = s.ready

    @s.m.action
    def act(a: App) -> None:
        require(not ready[a])
        raedy[a] = True  # type: ignore[name-defined]  # noqa: F821  # ERR


@mistakes("is_idle is used here, but defined only in line")
def a_helper_that_is_defined_too_late() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.ready[a] = is_idle(a)  # ERR

    def is_idle(a: App) -> Any:
        return s.tasks[a] == 0


@mistakes('m.variable("tasks", App, ...)', "tasks[a]")
def an_attribute_of_an_element() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.ready[a] = a.tasks > 0  # type: ignore[attr-defined]  # ERR


@mistakes("a is an element of App", "m.constant")
def a_list_that_is_indexed_by_an_element() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        s.tasks[a] = [1, 2][a]  # type: ignore[call-overload]  # ERR


def two_values(name: str, quantifier: Any, instead: str) -> Any:
    def build() -> None:
        s = small()

        @s.m.action
        def act(a: App) -> None:
            s.tasks[a] = quantifier(s.tasks[a], 2)  # ERR

    return pytest.param(build, (f"{name} takes one generator over sorts", "but got 2 values", instead), id=name)


mistakes += [
    two_values("sum_", sum_, "a + b"),
    two_values("count_", count_, "ite(a, 1, 0) + ite(b, 1, 0)"),
]


@pytest.mark.parametrize(("build", "words"), mistakes)
def test_an_error_suggests_the_fix(build: Any, words: tuple[str, ...]) -> None:
    check_mistake(build, words)


def test_a_comparison_beside_a_call_of_min_is_not_its_fault() -> None:
    s = small()

    @s.m.action
    def act(a: App) -> None:
        require(s.tasks[a] < min(2, 3))
        s.tasks[a] = 1

    assert "3" not in repr([guard.condition for guard in s.m.actions[0].guards])


def test_a_misspelt_member_outside_of_any_body(tmp_path: Path) -> None:
    path = tmp_path / "typo.py"
    path.write_text(
        "import enum\nfrom model.language import Machine\n\n\nclass Light(enum.Enum):\n    RED = 0\n    GREEN = 1\n\n\n"
        "def spec() -> Machine:\n    m = Machine('m')\n    m.scalar('x', Light, init=Light.GREN)\n    return m\n"
    )
    with pytest.raises(SpecLoadError, match=r"typo\.py:12: Light has no member GREN\. It has RED, GREEN"):
        load_spec(f"{path}:spec")


@pytest.mark.parametrize(
    ("line", "advice"), [("m.invariant", "Did you mean always?"), ("m.scalar('x', bool)", 'm.scalar("free", range(4)')]
)
def test_a_wrong_use_of_the_machine(line: str, advice: str, tmp_path: Path) -> None:
    file = tmp_path / "wrong.py"
    file.write_text(f"from model.language import Machine\ndef spec() -> Machine:\n    m = Machine('m')\n    {line}\n")
    with pytest.raises(SpecLoadError) as caught:
        load_spec(f"{file}:spec")
    assert advice in str(caught.value)
