"""The cache of object code, including damaged files."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from gangproof.runtime import code_cache as cache
from model.explore import explore
from model.explore.codegen import jit
from model.explore.kernels import table
from model.results.verdict import Outcome
from specs.gang import gang

TEXT = "define i64 @twice(i64 %x) {\n%y = add i64 %x, %x\nret i64 %y\n}"


@pytest.fixture
def kept_in(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("GANGPROOF_CACHE", str(tmp_path / "cache"))
    return tmp_path / "cache"


def twice(code: jit.Code) -> int:
    return int(code.function("twice", 1)(21))


@pytest.fixture
def compiled(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The texts that were compiled instead of loaded from the cache."""
    texts: list[str] = []
    real = jit._object_code
    monkeypatch.setattr(jit, "_object_code", lambda text: real(texts.append(text) or text))
    return texts


def test_code_is_cached_and_loaded(kept_in: Path, compiled: list[str]) -> None:
    assert twice(jit.compile_text(TEXT)) == 42
    (file,) = kept_in.iterdir()
    assert file.stat().st_mode & 0o077 == 0
    assert kept_in.stat().st_mode & 0o077 == 0
    assert twice(jit.compile_text(TEXT)) == 42
    assert compiled == [TEXT]
    assert twice(jit.compile_text(TEXT.replace("add", "mul"))) == 441


@pytest.mark.parametrize("harm", ["cut", "flipped", "empty", "other"])
def test_a_damaged_file_is_not_loaded(kept_in: Path, compiled: list[str], harm: str) -> None:
    jit.compile_text(TEXT)
    (file,) = kept_in.iterdir()
    whole = file.read_bytes()
    flipped = bytes([*whole[:-1], whole[-1] ^ 1])
    file.write_bytes({"cut": whole[:-9], "flipped": flipped, "empty": b"", "other": b"text" * 99}[harm])
    assert twice(jit.compile_text(TEXT)) == 42
    assert len(compiled) == 2
    assert file.read_bytes() == whole


def test_another_users_file_is_not_loaded(kept_in: Path, compiled: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    jit.compile_text(TEXT)
    monkeypatch.setattr(os, "getuid", lambda: 12345)
    jit.compile_text(TEXT)
    assert len(compiled) == 2


def test_kernels_are_cached_by_their_sources_and_constants(
    kept_in: Path, compiled: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for words in (1, 2, 1):
        jit.compile_kernels([table.rehash], WORDS=words)
    assert len(compiled) == 2
    monkeypatch.setattr(jit, "_sources", lambda: "edited")
    jit.compile_kernels([table.rehash], WORDS=1)
    assert len(compiled) == 3


def test_a_new_spec_compiles_no_machine_code(compiled: list[str]) -> None:
    explore(gang(apps=1), coverage=True)
    compiled.clear()
    verdict = explore(gang(apps=2), coverage=True)
    assert (verdict.outcome, verdict.coverage.distinct_states, compiled) == (Outcome.HOLDS, 144, [])


def test_symmetric_and_plain_searches_do_not_share_code(kept_in: Path) -> None:
    counts = [explore(gang(apps=3), symmetry=s).coverage.distinct_states for s in (False, True, False, True)]
    assert counts[0] == counts[2] > counts[1] == counts[3]


@pytest.mark.slow
def test_an_unwritable_cache_is_only_a_warning(tmp_path: Path) -> None:
    place = tmp_path / "a-file"
    place.write_text("")
    command = [sys.executable, "-m", "gangproof", "check", "gang"]
    environment = {**os.environ, "GANGPROOF_CACHE": str(place)}
    found = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    assert found.returncode == 0
    assert "HOLDS" in found.stdout
    assert f"compiled code cannot be cached in {place}" in " ".join(found.stdout.split())


@pytest.mark.extended
def test_the_translation_of_a_bundled_spec_is_kept_even_if_python_writes_no_bytecode(kept_in: Path) -> None:
    build = "from specs.reservation.design import reservation; reservation()"
    without_translator = "from model.language.translation import compiling; compiling.rewritten = None; "
    for script in (build, without_translator + build):
        subprocess.run([sys.executable, "-B", "-c", script], check=True, cwd=Path(__file__).parents[3])
    assert len(list(kept_in.iterdir())) == 1


def test_the_oldest_files_are_evicted(kept_in: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache, "_MAX_BYTES", 250)
    kept_in.mkdir(exist_ok=True)
    (kept_in / "mine.o").write_bytes(bytes(1000))
    for number in range(4):
        assert cache.keep(f"{number:064}", bytes(68)) is None
        os.utime(kept_in / f"{number:064}.o", (number, number))
    assert sorted(p.name for p in kept_in.iterdir()) == [f"{2:064}.o", f"{3:064}.o", "mine.o"]
    assert cache.load(f"{3:064}") == bytes(68)


def test_the_cache_can_be_moved_or_disabled(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("GANGPROOF_CACHE", "")
    assert cache.directory() is None
    assert cache.keep("key", b"code") is None
    assert cache.load("key") is None
    monkeypatch.delenv("GANGPROOF_CACHE")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert cache.directory() == tmp_path / "gangproof"
    monkeypatch.delenv("XDG_CACHE_HOME")
    monkeypatch.setenv("HOME", str(tmp_path))
    assert cache.directory() == tmp_path / ".cache" / "gangproof"


@pytest.mark.extended
def test_code_in_a_reference_cycle_is_freed_in_order() -> None:
    """The garbage collector may free an engine and its module's context in either order."""
    script = f"""
import gc
from model.explore.codegen import jit

class Holder:
    pass

gc.disable()
gc.freeze()
for _ in range(60):
    holder = Holder()
    holder.itself, holder.code = holder, jit.compile_text({TEXT!r})
    del holder
    gc.collect()
print("freed")
"""
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (0, "freed\n")
