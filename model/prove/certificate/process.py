"""Runs cvc5 in a process of its own, which ends when this one does."""

import json
import queue
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from model.parameters.smt.solving import Deadline
from model.prove.certificate import run_cvc5

# One check can take minutes, and Ctrl-C must not wait for it.
_POLL_SECONDS: Final = 0.1


@contextmanager
def _ending_with_us(process: subprocess.Popen[str]) -> Iterator[None]:
    """Have ``process`` killed if we are killed during the block, because a check can take hours.

    A watchdog waits for the end of its input, which the system closes however we end.
    """
    program = f"import os; os.read(0, 1); os.kill({process.pid}, 9)"
    command = [sys.executable, "-I", "-S", "-c", program]
    # In a session of its own, Ctrl-C does not reach it.
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True
    ) as watchdog:
        try:
            yield
        finally:
            watchdog.kill()


class Solver:
    """cvc5 in a process of its own, which reads ``text``. Without one, it waits for `ask`."""

    def __init__(self, text: str | None = None) -> None:
        self._text: Final = text
        self._scripts: Final[queue.SimpleQueue[str | None]] = queue.SimpleQueue()
        self._lines: Final[queue.SimpleQueue[str | None]] = queue.SimpleQueue()
        self._process: subprocess.Popen[str]
        self.version: str | None = None

    @contextmanager
    def started(self) -> Iterator[Solver]:
        """Run the solver for the duration of the block."""
        script = Path(run_cvc5.__file__)
        self._process = subprocess.Popen(
            [sys.executable, "-P", str(script), *([run_cvc5.EACH_LINE] if self._text is None else [])],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            encoding="utf-8",
        )
        threads = [threading.Thread(target=each, daemon=True) for each in (self._feed, self._listen)]
        try:
            with _ending_with_us(self._process):
                for thread in threads:
                    thread.start()
                yield self
        finally:
            self._scripts.put(None)
            self._process.kill()
            self._process.wait()
            for thread in filter(threading.Thread.is_alive, threads):
                thread.join()
            assert self._process.stdout is not None
            self._process.stdout.close()

    def _feed(self) -> None:
        assert self._process.stdin is not None
        # If the process has ended, its output shows why.
        with suppress(BrokenPipeError), self._process.stdin as pipe:
            for text in iter(self._scripts.get, None) if self._text is None else [self._text]:
                pipe.write(text)
                pipe.flush()

    def _listen(self) -> None:
        assert self._process.stdout is not None
        for line in self._process.stdout:
            self._lines.put(line.strip())
        self._lines.put(None)

    def ask(self, script: str, deadline: Deadline) -> str:
        """The answer of a new solver to a script with one check: sat, unsat or unknown. It raises as `line` does."""
        self._scripts.put(json.dumps(script) + "\n")
        answer, _, reason = self._answer(deadline).partition(" ")
        if answer not in ("sat", "unsat", "unknown"):
            raise NoAnswer(f"failed ({reason:.200})")
        return answer

    def line(self, deadline: Deadline) -> str:
        """The next answer. Raises `NoAnswer` on a timeout or if the process is killed, and RuntimeError if it
        exits."""
        found = self._answer(deadline)
        answer, _, reason = found.partition(" ")
        if answer == "unknown":  # which may give a reason, as in "unknown (RESOURCEOUT)"
            raise NoAnswer(f"gave up {reason}".strip())
        return found

    def _answer(self, deadline: Deadline) -> str:
        if self.version is None:
            self.version = f"cvc5 {self._next(deadline)}"
        return self._next(deadline)

    def _next(self, deadline: Deadline) -> str:
        found = self._wait(deadline)
        if found is None:
            status = self._process.wait()
            if status < 0:
                raise NoAnswer(f"was killed by signal {-status}")
            raise RuntimeError(f"cvc5 ended with status {status} before it had answered every check")
        return found

    def _wait(self, deadline: Deadline) -> str | None:
        while True:
            left = deadline.left
            with suppress(queue.Empty):
                return self._lines.get(timeout=_POLL_SECONDS if left is None else min(left, _POLL_SECONDS))
            if deadline.stop():
                raise NoAnswer("was interrupted")
            if deadline.left == 0:
                raise NoAnswer("reached the time limit")


class NoAnswer(Exception):
    """The solver gave no answer."""
