"""In a script, an interrupt always ends a call, and keeps what a proof has established."""

import contextvars
import gc
import io
import pickle
import signal
import sys

import pytest

import gangproof
from gangproof.runtime.progress import shows_progress
from gangproof.runtime.streams import redirected
from model.results.progress_lines import EarlyVerdict
from tests.helpers.model import admission


@pytest.fixture(autouse=True)
def _default_handler():
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


def test_an_interrupt_in_a_callback_of_the_garbage_collector_ends_the_call():
    def interrupt_once(*_):
        gc.callbacks.remove(interrupt_once)
        signal.raise_signal(signal.SIGINT)

    @shows_progress()
    def search():
        gc.callbacks.append(interrupt_once)
        gc.collect(0)

    with pytest.raises(KeyboardInterrupt) as raised:
        search()
    assert isinstance(pickle.loads(pickle.dumps(raised.value)), KeyboardInterrupt)


def test_an_assertion_that_fails_because_of_an_interrupt_does_not_hide_it():
    @shows_progress()
    def search():
        try:
            signal.raise_signal(signal.SIGINT)
        finally:
            raise AssertionError

    with pytest.raises(KeyboardInterrupt):
        search()


def test_an_interrupt_before_a_redirection_has_ended_leaves_the_output_visible():
    before, outer = sys.stdout, io.StringIO()
    redirection = redirected("stdout", io.StringIO())

    @shows_progress()
    def search():
        redirection.__enter__()
        signal.raise_signal(signal.SIGINT)

    with redirected("stdout", outer):
        with pytest.raises(KeyboardInterrupt):
            search()
        assert sys.stdout is outer
    redirection.__exit__(None, None, None)  # as the garbage collector does
    assert sys.stdout is before


@pytest.mark.extended
@pytest.mark.parametrize("stop", [None, lambda: False])
def test_an_interrupted_proof_raises_with_its_answer_so_far(stop):
    def interrupt_at_a_verdict(line):
        if isinstance(line, EarlyVerdict):
            signal.raise_signal(signal.SIGINT)

    only = "one_write_per_cell,within_quota"
    with pytest.raises(KeyboardInterrupt) as raised:
        gangproof.prove(admission.design, any_size=True, only=only, progress=interrupt_at_a_verdict, stop=stop)
    headline, answer = raised.value._render_traceback_()
    assert raised.value.__notes__ == [answer]
    assert "no result" not in headline
    assert "UNKNOWN: within_quota is neither proved nor refuted" in answer
    assert "interrupted" in answer
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler


def test_a_second_interrupt_does_not_wait_for_the_answer():
    def interrupt_twice(_):
        signal.raise_signal(signal.SIGINT)
        signal.raise_signal(signal.SIGINT)

    with pytest.raises(KeyboardInterrupt) as raised:
        gangproof.prove(admission.design, any_size=True, progress=interrupt_twice)
    assert not hasattr(raised.value, "__notes__")


def test_an_interrupt_in_a_clean_up_does_not_reach_later_calls():
    unreset = contextvars.ContextVar("unreset", default=False)

    def interrupted():
        unreset.set(True)
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        gangproof.check(interrupted)
    assert not unreset.get()
