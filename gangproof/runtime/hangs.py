"""Tells a hang of a user's code from a pause of the machine. Every package may import this module.

The clock goes on while a virtual machine is suspended or a process is stopped, so a late reply alone shows nothing.
There are two defences:

- A timeout passes in slices, and a slice that takes too long still counts as one. With a timeout of 10 seconds, a pause
  of an hour costs a call 2 seconds.
- A test blames the code only for a hang that shows again, because load may hold up that code alone.
"""

import time
from typing import Final

SLICES: Final = 5
"""More slices would interrupt the system calls of right code sooner."""
REPEATS: Final = 3
"""How often the input of a hang is tried again."""
_HANGS_BY_CHANCE: Final = 3
"""So many separate hangs in one test are the code's own, even if none repeats. A deadlock may need a rare race."""


class Timeout:
    """The time that one call may take, from now on."""

    def __init__(self, seconds: float) -> None:
        self._left = seconds
        self._slice: Final = seconds / SLICES
        self._last_look = time.monotonic()

    def next_wait(self, at_most: float) -> float:
        """Return the seconds to wait for the reply before asking again. Raises TimeoutError."""
        now = time.monotonic()
        self._left -= min(now - self._last_look, self._slice)
        self._last_look = now
        if self._left <= 0:
            raise TimeoutError
        return min(self._left, self._slice, at_most)


class Hangs:
    """The hangs of one test. After one that has not shown again, the test is neither a violation nor a pass."""

    def __init__(self) -> None:
        self._messages: Final[list[str]] = []

    def add(self, message: str) -> None:
        """Note a hang, before its input is tried again."""
        self._messages.append(message)

    @property
    def have_occurred(self) -> bool:
        """Whether there was any."""
        return bool(self._messages)

    @property
    def are_frequent(self) -> bool:
        """Whether they are too many to blame the machine."""
        return len(self._messages) >= _HANGS_BY_CHANCE

    @property
    def doubt(self) -> str:
        """Why a test without a failure is no pass, or ""."""
        if not self._messages:
            return ""
        without_advice = self._messages[0].partition("; ")[0]
        return f"{without_advice}, but that did not repeat, so it is a rare hang or a busy machine"
