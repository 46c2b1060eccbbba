"""The search works without the features of Linux that macOS lacks, and its kernels compile for Arm."""

import mmap
import os
import resource
from pathlib import Path
from types import SimpleNamespace

import llvmlite.binding as llvm
import numpy as np
import psutil
import pytest

from gangproof.runtime import capacity
from model.explore import Exploration
from model.explore.codegen import jit, translate
from model.explore.kernels import rounds
from model.explore.search import memory
from model.explore.search.memory import Array
from specs.gang import gang

MEDIUM = {"apps": 5, "size": 3, "nodes": 2, "capacity": 4, "quota": 8}


class MapWithoutMremap(mmap.mmap):
    def resize(self, size):
        raise SystemError("mmap: resizing not available--no mremap()")


@pytest.fixture
def macos(monkeypatch, tmp_path):
    """No /proc, /sys, mremap, huge pages or processor affinity."""
    for module in (memory, capacity):
        monkeypatch.setattr(module, "Path", lambda path: tmp_path / "absent" / Path(path).name)
    monkeypatch.setattr(memory, "_addresses_count", memory._addresses_count.__wrapped__)
    monkeypatch.setattr(mmap, "mmap", MapWithoutMremap)
    monkeypatch.delattr(mmap, "MADV_HUGEPAGE", raising=False)
    monkeypatch.delattr(os, "sched_getaffinity", raising=False)
    monkeypatch.setattr(os, "process_cpu_count", os.cpu_count)  # as Python defines it without affinity


@pytest.mark.slow
def test_a_search_spills_and_keeps_its_arrays_in_place(macos, tmp_path):
    spilled = Exploration(gang(**MEDIUM), max_memory=6 << 20, spill=tmp_path)
    whole = Exploration(gang(**MEDIUM))
    assert spilled.search.growth.spilled > 0
    assert all(shard.rows.reserved > 2 * shard.rows.size for shard in spilled.search.shards)
    assert spilled.verdict.coverage.complete
    assert spilled.search.count == whole.search.count
    assert spilled.verdict.outcome is whole.verdict.outcome


def test_an_array_without_a_reserve_grows_by_copying(macos):
    array = Array(mmap.PAGESIZE)
    words = mmap.PAGESIZE // 8
    array.view(words)[:] = np.arange(words)
    array.grow(3 * mmap.PAGESIZE)
    assert array.view(3 * words).tolist() == [*range(words), *[0] * (2 * words)]


def test_an_array_on_disk_is_not_copied_back_into_memory(macos, tmp_path):
    array = Array(2 * mmap.PAGESIZE)
    (tmp_path / "states").write_bytes(bytes(mmap.PAGESIZE))
    with (tmp_path / "states").open("rb") as file:
        array.replace(0, mmap.PAGESIZE, file.fileno())
    with pytest.raises(MemoryError, match="on disk"):
        array.grow(4 * mmap.PAGESIZE)


def test_a_data_limit_applies_although_psutil_has_no_data_size(macos, monkeypatch):
    limit = 256 << 20
    limits = {resource.RLIMIT_DATA: limit, resource.RLIMIT_AS: resource.RLIM_INFINITY}
    monkeypatch.setattr(resource, "getrlimit", lambda kind: (limits[kind], limits[kind]))
    monkeypatch.setattr(psutil.Process, "memory_info", lambda _: SimpleNamespace(rss=1 << 20, vms=400 << 30))
    assert 0 < memory.available_memory() < limit


def test_a_processor_whose_features_llvm_cannot_list(monkeypatch):
    def fail():
        raise RuntimeError("failed to get host cpu features.")

    monkeypatch.setenv("GANGPROOF_CACHE", "")
    monkeypatch.setattr(llvm, "get_host_cpu_features", fail)
    monkeypatch.setattr(jit, "_processor", jit._processor.__wrapped__)
    code = jit.compile_text("define i64 @same(i64 %n) {\nret i64 %n\n}")
    assert code.function("same", 1)(7) == 7


@pytest.mark.extended
def test_the_search_kernel_compiles_for_apple_silicon(monkeypatch):
    llvm.initialize_all_targets()
    llvm.initialize_all_asmprinters()
    target = llvm.Target.from_triple("arm64-apple-darwin")
    monkeypatch.setattr(jit, "_machine", lambda: target.create_target_machine(cpu="apple-m1", opt=2))
    text = translate.translate([rounds.run], {"WORDS": 2, "SHARDS": 4, "COLLIDE": 0})
    # On macOS, the engine looks for a function under its name with an underscore.
    assert b"\0_run\0" in jit._object_code(text)
