"""Invalid thread counts, and exceptions that must not leave threads waiting at a barrier."""

import os
import subprocess
import sys

import pytest

from model.explore import Exploration, explore, simulate
from model.explore.codegen.native import Native
from model.explore.packing import pack
from model.explore.search.limits import Limits
from model.explore.search.search import Search
from specs.gang import gang
from tests.helpers.paths import ROOT

RAISING = """
import threading
from concurrent.futures import ThreadPoolExecutor
from model.explore import explore
from model.explore.search import expansion
from specs.gang import gang

class Failing(ThreadPoolExecutor):
    submitted = 0

    def submit(self, *arguments):
        self.submitted += 1
        if self.submitted < which:
            return super().submit(*arguments)
        if after:
            super().submit(*arguments)
        raise KeyboardInterrupt(f"submission {which}")

def run():
    try:
        explore(machine, threads=4)
    except (KeyboardInterrupt, MemoryError) as error:
        print(error)

def workspace(self):
    if threading.current_thread() is not threading.main_thread():
        raise MemoryError("no workspace")
    return self._workspaces.address

machine = gang()
expansion._STATES_FOR_THREADS = 0
expansion.ThreadPoolExecutor = Failing
for which in (1, 2, 3):
    for after in (False, True):
        run()
expansion.ThreadPoolExecutor = ThreadPoolExecutor
expansion.Native.workspace = property(workspace)
run()
"""


@pytest.mark.extended
def test_an_exception_while_threads_start_ends_the_search() -> None:
    """In a child process, because a failure would hang."""
    done = subprocess.run(
        [sys.executable, "-c", RAISING],
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
        timeout=120,
        check=True,
    )
    assert done.stdout.splitlines() == [*(f"submission {n}" for n in (1, 1, 2, 2, 3, 3)), "no workspace"]


@pytest.mark.parametrize("threads", [0, -1])
def test_no_threads(threads: int) -> None:
    said = f"threads must be at least 1, got {threads}"
    with pytest.raises(ValueError, match=said):
        explore(gang(), threads=threads)
    with pytest.raises(ValueError, match=said):
        Exploration(gang(), threads=threads)
    with pytest.raises(ValueError, match=said):
        simulate(gang(), threads=threads)
    program = pack(gang())
    with pytest.raises(ValueError, match=said):
        Search(program, Native(program), Limits(), threads=threads)


def test_a_system_without_processor_affinity(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(os, "sched_getaffinity", raising=False)
    monkeypatch.setattr(os, "process_cpu_count", os.cpu_count)  # as Python defines it without affinity
    assert explore(gang()).coverage.complete
