"""Ctrl-C during a z3 query."""

import contextlib
import gc
import itertools
import os
import signal
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import z3

from model.parameters.smt.arithmetic import Terms
from model.parameters.smt.ctrl_c import ended_by_ctrl_c
from model.parameters.smt.solving import INTERRUPTED, Deadline, OutOfTime, ask, limited_work


@pytest.fixture
def received():
    signals = []
    before = signal.signal(signal.SIGINT, lambda number, _: signals.append(number))
    yield signals
    signal.signal(signal.SIGINT, before)


def pigeonhole(holes):
    """A solver whose query takes time exponential in ``holes``."""
    context = z3.Context()
    solver = z3.SimpleSolver(context)
    rows = [[z3.Bool(f"p{pigeon}_{hole}", context) for hole in range(holes)] for pigeon in range(holes + 1)]
    solver.add(*map(z3.Or, rows))
    for one, other in itertools.combinations(rows, 2):
        solver.add(*(z3.Or(z3.Not(a), z3.Not(b)) for a, b in zip(one, other, strict=True)))
    return solver


def ctrl_c_soon():
    threading.Timer(0.05, os.kill, (os.getpid(), signal.SIGINT)).start()


@pytest.mark.extended
def test_a_long_query_ends_and_so_do_later_ones(received):
    solver, deadline = pigeonhole(30), Deadline(None, lambda: bool(received))
    ctrl_c_soon()
    for _ in range(2):
        with pytest.raises(OutOfTime, match=INTERRUPTED):
            ask(solver, deadline)
    assert received == [signal.SIGINT]
    solver.push()
    solver.add(False)
    assert ask(solver, Deadline(None)) is None


@pytest.mark.extended
def test_the_default_handler_raises_keyboard_interrupt():
    solver, before = pigeonhole(30), signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):  # noqa: PT012 - the signal may come before the query
            ctrl_c_soon()
            ask(solver, Deadline(None))
    finally:
        signal.signal(signal.SIGINT, before)
    assert (signal.set_wakeup_fd(-1), z3.get_param("ctrl_c")) == (-1, "true")


def test_a_signal_at_the_end_of_a_query_reaches_python_and_an_event_loop(received):
    solver = z3.SimpleSolver(z3.Context())
    last_moment = z3.UserPropagateBase(solver)
    last_moment.push, last_moment.pop = lambda: None, lambda _: None
    # z3 may call this again when it is interrupted.
    last_moment.add_final(lambda: received or signal.raise_signal(signal.SIGINT))
    last_moment.add(z3.Bool("any", solver.ctx))
    loop, wakeup = socket.socketpair()
    with loop, wakeup:
        wakeup.setblocking(False)
        loop.settimeout(60)
        before = signal.set_wakeup_fd(wakeup.fileno())
        try:
            with contextlib.suppress(OutOfTime):
                ask(solver, Deadline(None))
            assert (received, loop.recv(1)) == ([signal.SIGINT], bytes([signal.SIGINT]))
        finally:
            signal.set_wakeup_fd(before)


@pytest.mark.extended
def test_work_that_z3_does_not_count_ends_only_that_query(monkeypatch):
    monkeypatch.setattr("model.parameters.smt.solving._SPARE_SECONDS", 0.05)
    monkeypatch.setattr("model.parameters.smt.solving._SLOWEST_WORK_PER_SECOND", 10**15)
    solver, deadline = pigeonhole(30), Deadline(None)
    with pytest.raises(OutOfTime, match="gave up"), limited_work(solver.ctx, 4 * 10**9):
        ask(solver, deadline)
    assert ask(z3.SimpleSolver(solver.ctx), deadline) is not None


def test_overlapping_queries_give_z3_its_setting_back():
    before = z3.get_param("ctrl_c")
    first, second = (ended_by_ctrl_c(z3.Context(), lambda: None) for _ in range(2))

    def overlap():
        with contextlib.ExitStack() as longer:
            with first:
                longer.enter_context(second)
            return z3.get_param("ctrl_c")

    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(overlap).result() == "false"
    assert z3.get_param("ctrl_c") == before


def test_no_other_thread_frees_a_term_during_a_query():
    collectors = []
    main = threading.current_thread()

    def note(phase, _):
        if threading.current_thread() is not main:
            collectors.append(phase)

    def allocate():
        return len([[] for _ in range(5 * gc.get_threshold()[0])])

    with ThreadPoolExecutor(1) as pool, ended_by_ctrl_c(z3.Context(), lambda: None):
        gc.callbacks.append(note)
        try:
            pool.submit(allocate).result()
        finally:
            gc.callbacks.remove(note)
    assert not collectors
    assert gc.isenabled()


@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
def test_no_term_is_freed_after_its_context_if_a_signal_ends_the_clean_up(monkeypatch):
    deleted, freed_late = [], []
    delete, release = z3.Z3_del_context, z3.Z3_dec_ref
    gc.collect()

    def delete_and_ring(pointer):
        delete(pointer)
        deleted.append(pointer)
        raise TimeoutError

    for module in (z3, z3.z3):
        monkeypatch.setattr(module, "Z3_del_context", delete_and_ring)
    monkeypatch.setattr(z3.z3, "Z3_dec_ref", lambda *term: freed_late.append(term) if deleted else release(*term))
    cycle = [Terms().condition("any")]
    cycle.append(cycle)
    del cycle
    gc.collect()
    assert len(deleted) == 1
    assert not freed_late
