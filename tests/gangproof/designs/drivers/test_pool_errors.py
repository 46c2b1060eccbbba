"""An error in a pool of `multiprocessing` is a crash, unless the scheduler reads it."""

import contextlib
import multiprocessing.pool

import pytest

import gangproof
from tests.helpers.gangproof.drivers import Driver

pytestmark = pytest.mark.extended


def crash(*_):
    return 1 / 0


def read(function):
    with contextlib.suppress(ZeroDivisionError):
        function()


def look(result):
    result.wait()
    return result.successful()


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("work", "outcome"),
    [
        (lambda pool: pool.apply_async(crash).wait(), "violated"),
        (lambda pool: pool.map_async(crash, [1, 2]).wait(), "violated"),
        (lambda pool: (pool.imap(crash, [1]), pool.apply(int)), "violated"),
        (lambda pool: read(pool.apply_async(crash).get), "passed"),
        (lambda pool: read(lambda: list(pool.imap(crash, [1]))), "passed"),
        (lambda pool: look(pool.apply_async(crash)), "passed"),
        (lambda pool: pool.apply_async(crash, error_callback=str).wait(), "passed"),
    ],
    ids=["apply_async", "map_async", "imap", "get", "next", "successful", "error_callback"],
)
def test_an_unread_error_of_a_pool_is_a_crash(work, outcome):
    with multiprocessing.pool.ThreadPool(1) as pool:

        class Pooled(Driver):
            def perform(self, *call):
                work(pool)
                return super().perform(*call)

        result = gangproof.fuzz_driver("gang", Pooled, apps=3, inputs=300)
    assert result.outcome == outcome
    assert (outcome == "violated") == ("ZeroDivisionError" in str(result))


def test_an_unread_error_of_another_process_is_a_crash():
    with multiprocessing.Pool(1) as pool:

        class Pooled(Driver):
            def perform(self, *call):
                pool.apply_async(divmod, (1, 0)).wait()
                return super().perform(*call)

        result = gangproof.fuzz_driver("gang", Pooled, apps=3, inputs=30)
    assert "ZeroDivisionError" in result.failure.message
