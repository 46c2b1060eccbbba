"""Numba's cache only saves time: whatever is wrong with it, kernels work."""

import runpy
from pathlib import Path
from typing import Any

import numba
import pytest

from solver_placement.methods.compiled import compiled, compiled_part

pytestmark = pytest.mark.extended


def twice(x: int) -> int:
    return 2 * x


def kernel() -> Any:
    return compiled("int64(int64)")(twice)


@pytest.fixture(autouse=True)
def filled(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(numba.config, "CACHE_DIR", str(tmp_path))
    kernel()


@pytest.mark.parametrize("pattern", ["*.nbi", "*.nbc"])
@pytest.mark.parametrize("length", [0, 50])
def test_a_torn_file_is_replaced(tmp_path: Path, pattern: str, length: int) -> None:
    (file,) = tmp_path.rglob(pattern)
    file.write_bytes(file.read_bytes()[:length])
    assert kernel()(2) == kernel()(2) == 4
    assert kernel().stats.cache_hits


def test_a_file_that_cannot_be_read_or_written(tmp_path: Path) -> None:
    (file,) = tmp_path.rglob("*.nbi")
    file.unlink()
    file.mkdir()
    assert kernel()(2) == 4


def test_a_change_in_another_file_is_compiled(tmp_path: Path) -> None:
    caller, callee = tmp_path / "caller.py", tmp_path / "callee.py"
    caller.write_text("def total(x):\n    return part(x) + OFFSET\n")

    def total(factor, offset):
        callee.write_text(f"def part(x):\n    return {factor} * x\n")
        names = {"__name__": __name__, "part": compiled_part(runpy.run_path(str(callee))["part"]), "OFFSET": offset}
        exec(compile(caller.read_text(), str(caller), "exec"), names)  # noqa: S102 - the cache needs a real module name
        return compiled("int64(int64)")(names["total"])

    assert [total(2, 0)(1), total(3, 0)(1), total(3, 1)(1)] == [2, 3, 4]
    assert total(3, 1).stats.cache_hits
