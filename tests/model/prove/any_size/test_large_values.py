"""The second guard notices what gets past the stand-ins, and a proof leaves its process as it was."""

import importlib
import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from model.language import Machine
from model.parameters.family.open_family import family_of
from model.parameters.smt.terms import Unreadable
from tests.helpers.paths import ROOT
from tests.model.prove.any_size.test_family_uses import spec as counting_spec
from tests.model.prove.any_size.test_spec_functions import QUICK, Write, family, family_of_sizes, write  # noqa: F401

pytestmark = [pytest.mark.no_cover, pytest.mark.extended]

CACHE = """
kept = []
def is_large(number):
    if not kept:
        kept.append(number > 50)
    return kept[0]
"""


def with_text(spec: str, text: str) -> str:
    Path(spec).write_text(Path(spec).read_text() + text)
    return spec


@pytest.fixture
def imported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.syspath_prepend(tmp_path)
    yield lambda spec: importlib.import_module(Path(spec).rename(tmp_path / "imported_design.py").stem)
    del sys.modules["imported_design"]


@pytest.mark.parametrize(("name", "find"), [("quota", family), ("jobs", family_of_sizes)])
def test_a_cache_of_the_first_call_is_noticed(write: Write, name: str, find) -> None:
    with pytest.raises(Unreadable, match="earlier call"):
        find(with_text(write(f"quick = is_large({name})", **QUICK), CACHE))


def test_a_cache_in_another_file_is_noticed(write: Write, tmp_path: Path) -> None:
    (tmp_path / "first_quota.py").write_text(CACHE)
    with pytest.raises(Unreadable, match="earlier call"):
        family(with_text(write("quick = first_quota.is_large(quota)", **QUICK), "import first_quota"))
    assert sys.modules.pop("first_quota").kept == [False]


def test_a_cache_in_an_imported_module_is_noticed(write: Write, imported) -> None:
    module = imported(with_text(write("quick = is_large(quota)", **QUICK), CACHE))
    with pytest.raises(Unreadable, match="earlier call"):
        family(module.design)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("line", ["from team import limits", "import team.limits as limits"])
def test_a_cache_in_a_module_of_a_package_is_noticed(write: Write, tmp_path: Path, line: str) -> None:
    (tmp_path / "team").mkdir()
    (tmp_path / "team" / "limits.py").write_text(CACHE)
    with pytest.raises(Unreadable, match="earlier call"):
        family(with_text(write("quick = limits.is_large(quota)", **QUICK), line))
    del sys.modules["team"]
    assert sys.modules.pop("team.limits").kept == [False]


def test_a_cache_that_an_earlier_check_has_filled_is_named(write: Write, imported) -> None:
    module = imported(with_text(write("quick = is_large(quota)", **QUICK), CACHE))
    module.design(quota=60)
    with pytest.raises(Unreadable, match="`kept`"):
        family(module.design)


def test_a_cache_in_the_init_file_of_a_package_is_named(write: Write, tmp_path: Path) -> None:
    (tmp_path / "shared_limits").mkdir()
    (tmp_path / "shared_limits" / "__init__.py").write_text(CACHE)
    with pytest.raises(Unreadable, match="`kept`"):
        family(with_text(write("quick = is_large(quota)", **QUICK), "from shared_limits import is_large"))
    del sys.modules["shared_limits"]


def test_a_constant_that_is_computed_once_keeps_its_proof_in_a_file(write: Write) -> None:
    assert "quota" in family(with_text(write("quick = is_large(1)", **QUICK), CACHE)).extent().open_parameters


def test_a_module_that_was_configured_keeps_its_proof(write: Write, imported) -> None:
    module = imported(with_text(write("quick = settings['quick']", **QUICK), "settings = {'quick': True}"))
    module.settings["quick"] = False
    assert "quota" in family(module.design).extent().open_parameters


@pytest.mark.parametrize(
    ("test", "find"),
    [("quota > 9 * sizes + 20", family), ("quota == 77", family), ("jobs > 640", family_of_sizes)],
)
def test_an_array_that_by_size_fills_is_noticed(write: Write, test: str, find) -> None:
    with pytest.raises(Unreadable, match="change no object"):
        find(write(f"flags = bytearray()\nby_size(lambda: flags.append({test}))\nquick = flags[0]", **QUICK))


def test_an_action_that_only_large_sizes_lack_is_noticed(write: Write) -> None:
    declaration = (
        "is_on = m.scalar('is_on', bool, init=False)\n"
        "    def switch():\n        is_on.next = True\n"
        "    if not is_large(jobs):\n        m.action(switch)"
    )
    with pytest.raises(Unreadable, match=r"switch.* is missing"):
        family_of_sizes(with_text(write("quick = False", **QUICK, declaration=declaration), CACHE))


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    "costly",
    [
        "list(itertools.product((0, 1), repeat=jobs))",
        "sum(range(quota * sizes))",
        "[[0] * quota for _ in range(sizes)]",
        "3 ** (quota * sizes)",
        "math.factorial(quota * sizes)",
        "[mask for mask in range(2**jobs)]",
    ],
)
def test_a_by_size_that_would_never_end_keeps_its_proof(write: Write, costly: str) -> None:
    spec = write("import itertools\nquick = False", **QUICK, declaration=f"by_size(lambda: {costly})")
    assert family(spec).extent().open_parameters == {"jobs", "sizes", "quota"}


def test_a_script_that_proves_is_not_run_again(write: Write, imported, tmp_path: Path) -> None:
    log = tmp_path / "log"
    script = f"with open({str(log)!r}, 'a') as log:\n    log.write('ran')\nimport gangproof\n"
    script += "gangproof.prove(design, any_size=True, only='within_quota', samples=100)"
    module = imported(with_text(write("quick = is_large(1)", **QUICK), CACHE + script))
    with pytest.raises(Unreadable, match="`kept`"):
        family(module.design)
    assert log.read_text() == "ran"


@pytest.mark.slow
def test_coverage_goes_on_after_a_proof(write: Write, tmp_path: Path) -> None:
    script = tmp_path / "script.py"
    script.write_text(
        f"import coverage\nfrom {__name__} import family\n"
        f"def test():\n    family({write()!r})\n    return None\n"
        "measure = coverage.Coverage(data_file=None, config_file=False, include=[__file__])\n"
        "measure.start()\ntest()\nmeasure.stop()\n"
        "assert {4, 5} <= set(measure.get_data().lines(__file__))"
    )
    environment = {**os.environ, "COVERAGE_CORE": "ctrace", "PYTHONPATH": str(ROOT)}
    subprocess.run([sys.executable, script], check=True, env=environment)


def test_proofs_in_threads_leave_no_class_changed() -> None:
    before = dict(vars(Machine))
    meeting = threading.Barrier(2)
    overlaps = []

    def build(jobs: int) -> Machine:
        if isinstance(vars(Machine).get("omitted_goals"), property) and sys.gettrace():
            try:
                overlaps.append(meeting.wait(timeout=0.3))
            except threading.BrokenBarrierError:
                meeting.abort()
        return counting_spec(jobs, 2)

    with ThreadPoolExecutor() as pool:
        assert all(found.sizes for found in pool.map(family_of, [build] * 2, [{"jobs": 2}] * 2))
    assert not overlaps
    assert all(vars(Machine).get(name) is before.get(name) for name in ("properties", "omitted_goals"))
