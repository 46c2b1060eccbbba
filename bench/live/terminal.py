"""An interactive shell on a pseudo-terminal. Unlike `sh -e`, it goes on after a failure or Ctrl-C, as a user's does."""

import contextlib
import os
import re
import subprocess
import threading
from collections.abc import Sequence
from typing import Self

BASH = ("bash", "--norc", "--noprofile", "-i")


class Terminal:
    """`output` is what the user has seen so far. `variables` are added to a minimal environment."""

    def __init__(self, shell: Sequence[str] = BASH, **variables: str) -> None:
        self.output = ""
        self._changed = threading.Condition()
        self._keyboard, device = os.openpty()
        environment = {"PATH": os.environ["PATH"], "TERM": "dumb", "HISTFILE": "", "PS1": "[status $?] "} | variables
        # A test that runs in the background ignores SIGINT, and a shell cannot trap a signal that it inherits so.
        command = ["env", "--default-signal", "setsid", "--ctty", *shell]
        self._shell = subprocess.Popen(command, stdin=device, stdout=device, stderr=device, env=environment)
        os.close(device)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __enter__(self) -> Self:
        self.status()
        self.output = ""
        return self

    def __exit__(self, *_: object) -> None:
        self._shell.kill()
        self._shell.wait()
        self._reader.join(30)
        os.close(self._keyboard)

    def _read(self) -> None:
        with contextlib.suppress(OSError):  # the terminal has closed
            while chunk := os.read(self._keyboard, 4096):
                with self._changed:
                    self.output += chunk.decode(errors="replace")
                    self._changed.notify_all()

    def paste(self, text: str) -> None:
        """Enter the lines at once, without waiting for any."""
        for line in text.splitlines():
            os.write(self._keyboard, f"{line}\n".encode())

    def press_ctrl_c(self) -> None:
        os.write(self._keyboard, b"\x03")

    def expect(self, pattern: str, seconds: float = 60) -> re.Match[str]:
        """Wait until the output matches."""
        with self._changed:
            found = self._changed.wait_for(lambda: re.search(pattern, self.output), seconds)
        if not found:
            raise TimeoutError(f"waited for {pattern} after: {self.output[-2000:]}")
        return found

    def status(self, seconds: float = 60) -> int:
        """Wait for the prompt, which shows that the shell is still open, and return the exit status in it."""
        return int(self.expect(r"\[status (\d+)\] ", seconds)[1])
