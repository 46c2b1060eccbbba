"""An annotation may name something that does not exist when the spec runs: Python evaluates it only on demand."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import gangproof
from gangproof import Outcome
from gangproof.runtime.errors import UserError
from gangproof.runtime.owners import PACKAGES
from model.language import checked_parameters
from model.language.terms.parameters import hints_of
from specs._support.loading import find_function

SPEC = """
import dataclasses
from typing import TYPE_CHECKING
import gangproof
from model.language import Sort, checked_parameters, require, all_, each, weak
if TYPE_CHECKING:
    from typing import Any, Never
    from model.language import Expr, Machine, Variation
    from model.scene import Scene

class Job(Sort): pass
type Gang = Job

@dataclasses.dataclass(frozen=True)
class Limits:
    most: Any

def is_below(value: Expr, limits: Limits | Later) -> Expr:
    return value < limits.most if limits is not None else value >= 0

class Later: pass

@checked_parameters
def pool(jobs: int = 2, most: int | tuple[int, ...] = 2) -> Machine:
    from model import language
    m = language.Machine("pool")
    m.sort(Job, jobs)
    held = m.variable("held", Job, range(4), init=0)
    spare = m.scalar("spare", range(4), init=0)
    has_spare = is_below(spare, Limits(1))
    def fits(j: Job, _unused: Any = None) -> Expr:
        return is_below(held[j], Limits(2))
    @m.action
    def take(j: Gang) -> Never | None:
        require(fits(j), has_spare)
        held[j] += 1
    @m.action
    def give(j: Job) -> None:
        require(held[j] == (most if isinstance(most, int) else most[0]))
        held[j] = 0
        spare.next = 0
    @m.always
    def bounded() -> Expr:
        return all_(held[j] <= 2 for j in Job)
    @m.eventually(fairness=[weak(each(take))])
    def served(j: Job) -> Expr:
        return held[j] > 0
    @m.picture
    def draw(s: Any, cluster: Scene) -> None: pass
    return m

def greedy(**sizes: Any) -> Variation:
    new = gangproof.vary(pool, **sizes)
    @new.replace_helper("fits")
    def fits(j: Job, old: Any) -> Expr:
        return old(j) | (new.state.held[j] == 2)
    def some(j: Job) -> Expr:
        return new.state.held[j] > 0
    new.add_guard("give", some)
    return new

def unreadable(jobs: Any = 2) -> "Variation":
    return gangproof.vary(pool, jobs=jobs)
"""


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (tmp_path / "lazy.py").write_text(SPEC)
    return tmp_path / "lazy.py"


def test_a_spec_is_found_and_checked(file: Path) -> None:
    assert gangproof.check(str(file), jobs=3).outcome is Outcome.HOLDS


@pytest.mark.extended
def test_a_variation_is_checked(file: Path) -> None:
    assert gangproof.check(f"{file}:greedy", jobs=1).outcome is Outcome.VIOLATED


def test_the_type_of_a_parameter_must_exist(file: Path) -> None:
    with pytest.raises(UserError, match="annotation cannot be read: name 'Any' is not defined"):
        gangproof.check(f"{file}:unreadable")


def test_a_wrapper_keeps_the_types_of_borrowed_parameters(file: Path) -> None:
    for name, parameter in ((f"{file}:greedy", "most"), ("yunikorn:design", "size")):
        assert hints_of(checked_parameters(find_function(name)))[parameter] == int | tuple[int, ...]


@pytest.mark.extended
def test_no_module_asks_for_all_annotations() -> None:
    root = Path(gangproof.__file__).parents[1]
    asks = re.compile(r"inspect\.signature\(|= \w+\.__annotations__|\.__annotations__\.")
    folders = {*PACKAGES, "specs/_support"} - {"specs"}  # a bundled spec reads only its own functions
    files = (file for folder in folders for file in (root / folder).rglob("*.py"))
    assert [file.name for file in files if asks.search(file.read_text(encoding="utf-8"))] == ["signatures.py"]
