"""The ordered parallel map gives what a plain loop gives, whatever happens to a worker, and leaves no process."""

import itertools
import os
import signal
import subprocess
import sys
import threading
import time

import psutil
import pytest

from gangproof.runtime import capacity, forks, parallel
from gangproof.runtime.errors import UsageError
from gangproof.runtime.parallel import ParallelMap, Prefetched, allowed_cpus, is_worker, limited_to
from tests.helpers.workers import two_workers

pytestmark = pytest.mark.usefixtures("with_two_workers")


@pytest.fixture
def with_two_workers():
    with two_workers():
        yield


def mapped(function, items, **options):
    with ParallelMap(function, items, **options) as results:
        return [result for _, result in results]


def test_results_come_in_order_from_several_processes():
    def slow_at_first(number):
        time.sleep(0.05 * (number == 0))
        return number, os.getpid()

    numbers, processes = zip(*mapped(slow_at_first, range(20)), strict=True)
    assert numbers == tuple(range(20))
    assert len(set(processes) - {os.getpid()}) == 2


def test_a_short_search_starts_no_worker(monkeypatch):
    monkeypatch.setattr(parallel, "_SECONDS_ALONE", 600)
    assert not any(mapped(lambda _: is_worker(), range(20)))


def stop_for_ever():
    os.kill(os.getpid(), signal.SIGSTOP)


@pytest.mark.parametrize(
    "mishap", [lambda: os._exit(0), lambda: os.kill(os.getpid(), signal.SIGKILL), stop_for_ever, lambda: 1 / 0]
)
def test_the_parent_does_the_work_of_a_lost_worker(mishap, monkeypatch):
    monkeypatch.setattr(forks, "_STALL_SECONDS", 0.05)

    def square(number):
        if number == 5 and is_worker():
            mishap()
        return number**2

    assert mapped(square, range(12)) == [number**2 for number in range(12)]


@pytest.mark.extended
def test_what_pickle_refuses_stays_in_the_parent():
    assert [result() for result in mapped(lambda number: lambda: number, range(5))] == list(range(5))
    assert mapped(lambda item: item(), [lambda: 1, lambda: 2]) == [1, 2]


@pytest.mark.extended
def test_large_items_and_results_do_not_block_each_other():
    items = [bytes([number]) * 2_000_000 for number in range(6)]
    assert mapped(lambda item: item, items) == items


def test_errors_and_output_appear_at_their_item(capsys):
    def noisy(number):
        if number >= 2:
            print(number)
        return 1 / (4 - number)

    with pytest.raises(ZeroDivisionError):
        mapped(noisy, range(9))
    assert capsys.readouterr().out == "2\n3\n4\n"


def test_an_error_of_the_items_waits_for_its_turn():
    seen = []
    with pytest.raises(ZeroDivisionError), ParallelMap(abs, (6 // n for n in (1, 2, 0))) as results:
        seen.extend(results)
    assert seen == [(6, 6), (3, 3)]


def test_the_check_ends_a_wait():
    def out_of_time():
        raise TimeoutError

    with pytest.raises(TimeoutError):
        mapped(time.sleep, [600, 600], check=out_of_time)


@pytest.mark.parametrize("dies", [False, True])
def test_a_prefetched_generator_loses_no_step(dies):
    def sums():
        for total in itertools.accumulate(range(8)):
            if dies and total == 10 and is_worker():
                os._exit(0)
            yield total, is_worker()

    with Prefetched(sums(), ahead=2) as results:
        totals, by_worker = zip(*results, strict=True)
    assert totals == (0, 1, 3, 6, 10, 15, 21, 28)
    assert sum(by_worker) == (4 if dies else 8)


@pytest.mark.parametrize("limits", [{"cpus": 1}, {"memory": 1 << 20}])
def test_the_limits_of_the_user_leave_no_room_for_workers(limits):
    with limited_to(**limits):
        assert not any(mapped(lambda _: is_worker(), range(5)))


def test_neither_a_thread_nor_a_worker_forks():
    def processes(_=None):
        return set(mapped(lambda _: os.getpid(), range(4))) - {os.getpid()}

    found = []
    thread = threading.Thread(target=lambda: found.append(processes()))
    thread.start()
    thread.join()
    assert found + mapped(processes, [0]) == [set(), set()]


@pytest.mark.parametrize(("quota", "cpus"), [("max 100000", 8), ("250000 100000", 2), ("500 1000", 1), ("-1 10", 8)])
def test_a_container_gets_the_cpus_of_its_quota(quota, cpus, tmp_path, monkeypatch):
    (tmp_path / "cpu.max").write_text(quota)
    monkeypatch.setattr(capacity, "_CGROUP_CPU_FILES", [[tmp_path / "cpu.max"]])
    monkeypatch.setattr(os, "process_cpu_count", lambda: 8)
    monkeypatch.delenv("GANGPROOF_WORKERS")
    assert allowed_cpus() == cpus


def test_a_bad_number_of_workers_is_refused(monkeypatch):
    monkeypatch.setenv("GANGPROOF_WORKERS", "all")
    with pytest.raises(UsageError, match="GANGPROOF_WORKERS"):
        allowed_cpus()


UNGUARDED = """
import time
from gangproof.runtime.parallel import ParallelMap
print("once")
with ParallelMap(time.sleep, [0, 600, 600], patience=0) as results:
    for _ in results:
        print("waiting", flush=True)
"""


@pytest.mark.extended
@pytest.mark.parametrize(("number", "kill"), [(signal.SIGINT, os.killpg), (signal.SIGKILL, os.kill)])
def test_the_workers_of_a_script_end_with_it(number, kill, tmp_path):
    (tmp_path / "script.py").write_text(UNGUARDED)
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with psutil.Popen([sys.executable, tmp_path / "script.py"], start_new_session=True, **pipes) as script:
        assert [script.stdout.readline() for _ in range(2)] == ["once\n", "waiting\n"]
        assert len(script.children()) == 2
        kill(script.pid, number)
        output, errors = script.communicate(timeout=60)  # the workers hold these pipes too
    assert (output, errors.count("Traceback")) == ("", number == signal.SIGINT)
