"""An exception that nobody handles in a task or a callback is a crash. One that the driver reads is none."""

import asyncio
import gc
import logging
import threading
from concurrent.futures import FIRST_EXCEPTION, Future, ThreadPoolExecutor, wait
from contextlib import suppress
from pathlib import Path

import pytest

import gangproof
from gangproof.testing import state_machine
from tests.helpers.gangproof.drivers import Driver

pytestmark = pytest.mark.extended


def crash(*_):
    return 1 // 0


async def work(*_):
    crash()


async def forgets_a_task(_):
    asyncio.create_task(work())  # noqa: RUF006 - the mistake under test


async def keeps_a_task(driver):
    driver.task = asyncio.create_task(work(driver))  # a cycle, which only the collector frees


async def has_a_callback(_):
    asyncio.get_running_loop().call_soon(crash)


async def has_a_callback_of_a_future(_):
    future = Future()
    future.add_done_callback(crash)
    future.set_result(None)


async def awaits_a_task_later(_):
    task = asyncio.create_task(work())
    await asyncio.sleep(0)
    with suppress(ZeroDivisionError):
        await task


async def gathers(_):
    await asyncio.gather(work(), return_exceptions=True)


async def cancels(driver):
    driver.task = asyncio.create_task(asyncio.sleep(600))
    driver.task.cancel()


async def has_a_handler(_):
    asyncio.get_running_loop().set_exception_handler(lambda *_: None)
    asyncio.get_running_loop().call_soon(crash)


async def refuses_a_request(_):
    asyncio.get_running_loop().create_future().set_exception(LookupError("no such queue"))


async def only_logs(_):
    try:
        crash()
    except ZeroDivisionError:
        logging.getLogger("asyncio").exception("handled")


def run_loop(body, driver):
    async def main():
        await body(driver)
        await asyncio.sleep(0)

    asyncio.run(main())


def run_loop_in_thread(body, driver):
    thread = threading.Thread(target=run_loop, args=(body, driver))
    thread.start()
    thread.join()


def fuzz(body, run=run_loop, inputs=30):
    class WithALoop(Driver):
        def perform(self, *call):
            run(body, self)
            return super().perform(*call)

    return gangproof.fuzz_driver("gang", WithALoop, apps=3, inputs=inputs)


@pytest.mark.parametrize("run", [run_loop, run_loop_in_thread])
@pytest.mark.parametrize("body", [forgets_a_task, has_a_callback, has_a_callback_of_a_future])
def test_an_unhandled_exception_is_a_crash(body, run):
    failure = fuzz(body, run).failure
    assert (len(failure.exchanges), failure.repeats) == (1, True)
    assert "ZeroDivisionError" in failure.message
    assert Path(__file__).name in failure.message
    assert not logging.getLogger("asyncio").filters


def test_a_dead_task_that_the_driver_keeps_is_a_crash():
    assert "ZeroDivisionError" in fuzz(keeps_a_task, inputs=3000).failure.message


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize("run", [run_loop, run_loop_in_thread])
@pytest.mark.parametrize("body", [awaits_a_task_later, gathers, cancels, has_a_handler, refuses_a_request, only_logs])
def test_a_handled_exception_is_no_crash(body, run):
    assert fuzz(body, run).failure is None


@pytest.mark.parametrize("run", [run_loop, run_loop_in_thread])
def test_a_driver_is_not_blamed_for_the_task_of_an_earlier_test(run, caplog):
    earlier = [type("Earlier", (), {})()]
    run_loop(keeps_a_task, earlier[0])

    async def collects(_):
        if earlier:
            earlier.clear()
            gc.collect()

    assert fuzz(collects, run).failure is None
    assert "never retrieved" in caplog.text


@pytest.fixture
def pool():
    with ThreadPoolExecutor(1) as pool:
        pool.submit(int).result()  # its thread is older than the test
        yield pool


def fuzz_with(body):
    return fuzz(body, run=lambda body, driver: body(driver))


@pytest.mark.parametrize("how", [{}, {"return_when": FIRST_EXCEPTION}], ids=str)
def test_a_future_that_nobody_reads_is_a_crash(pool, how):
    original = Future.result
    failure = fuzz_with(lambda _: wait([pool.submit(crash)], **how)).failure
    assert "ZeroDivisionError" in failure.message
    assert Path(__file__).name in failure.message
    assert Future.result is original


def test_a_future_that_is_read_is_no_crash(pool):
    assert fuzz_with(lambda _: pool.submit(crash).exception())


def failed_future(pool):
    [future] = wait([pool.submit(crash)]).done
    return future


def failed_task(_):
    tasks = []

    async def body(_):
        tasks.append(asyncio.create_task(work()))

    run_loop(body, None)
    return tasks.pop()


@pytest.mark.parametrize("failed", [failed_future, failed_task])
@pytest.mark.parametrize(("reads", "outcome"), [(True, "passed"), (False, "unknown")])
def test_a_kept_error_must_be_read_at_some_time(pool, failed, reads, outcome):
    def body(driver):
        kept = vars(driver).setdefault("kept", [])
        if reads and len(kept) > 1:
            kept.pop(0).exception()
        kept.append(failed(pool))

    result = fuzz_with(body)
    assert (result.outcome, "ZeroDivisionError" in result.reason) == (outcome, not reads)


def test_an_unhandled_exception_fails_a_state_machine():
    class System:
        def observed(self):
            run_loop(forgets_a_task, self)
            return {}

    with pytest.raises(ZeroDivisionError):
        state_machine("gang", System)()
