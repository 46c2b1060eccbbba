"""Ends the programs that gangproof has started for a user, such as a scheduler, even if gangproof is killed by SIGKILL.

Each program has a POSIX session of its own, so that we can kill it with all its children. But then no signal for
gangproof reaches it, and a killed gangproof cannot clean up. So one more process, the *watchdog*, does that:

    WATCHDOG.start()        # runs this file as a script, with a socket as its standard input
    WATCHDOG.watch(4711)    # sends the line "4711"
    WATCHDOG.forget(4711)   # sends the line "-4711"

The socket closes when gangproof ends, in whatever way. The watchdog then kills the programs that it still knows, and
exits. A program is known by its process id, which is also the id of its session, whose *leader* it is.

Because this file is run as a script, it must import nothing of gangproof.
"""

import atexit
import os
import signal
import socket
import subprocess
import sys
import threading
from contextlib import suppress
from typing import Final

import psutil


def kill_session(session: int) -> None:
    """Kill every process group of a session. That of its leader comes last, because the caller may be in it."""
    groups = set()
    for pid in psutil.pids():
        with suppress(OSError):  # it has ended meanwhile
            if pid != 0 and os.getsid(pid) == session:  # 0 would mean this process
                groups.add(os.getpgid(pid))
    for group in sorted(groups, key=lambda group: group == session):
        with suppress(OSError):
            os.killpg(group, signal.SIGKILL)


def descendants(leader: int) -> list[psutil.Process]:
    """Return the processes below a running one. They may have left its session."""
    try:
        return list(psutil.Process(leader).children(recursive=True))
    except psutil.Error:
        return []


def kill_program(leader: int, children: list[psutil.Process]) -> None:
    """Kill a program's session, and those of its `descendants` that still run."""
    kill_session(leader)
    for child in children:
        with suppress(psutil.Error):
            child.kill()


class Watchdog:
    """Our side of the watchdog."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._lifeline: socket.socket | None = None

    def start(self) -> None:
        """Start it unless it runs. Raises OSError."""
        with self._lock:
            if self._lifeline is not None:
                return
            ours, theirs = socket.socketpair()
            with theirs:
                # This returns at once, because the script forks and leaves the work to its child.
                subprocess.run(
                    [sys.executable, "-P", __file__],  # -P: the modules beside this one must not hide Python's
                    stdin=theirs.fileno(),
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    start_new_session=True,  # so that Ctrl-C does not end it
                    check=False,
                )
            self._lifeline = ours

    def watch(self, leader: int) -> None:
        """Have a program killed when this process ends."""
        self._send(leader)

    def forget(self, leader: int) -> None:
        """Withdraw a program that has ended, before its number is used again."""
        self._send(-leader)

    def _send(self, number: int) -> None:
        if self._lifeline is not None:
            no_sigpipe = getattr(socket, "MSG_NOSIGNAL", 0)
            with suppress(OSError):  # a watchdog that has died is no reason to stop the work
                self._lifeline.send(b"%d\n" % number, no_sigpipe)

    def leave(self) -> None:
        """Close the socket, which a fork must not keep open for its parent."""
        self._lock = threading.Lock()  # another thread may have held the old one during the fork
        if self._lifeline is not None:
            self._lifeline.close()
            self._lifeline = None


def _main() -> None:
    """The watchdog itself."""
    if os.fork():  # so that gangproof has no child to wait for
        return
    leaders: set[int] = set()
    with suppress(OSError):
        for number in map(int, sys.stdin):
            if number > 0:
                leaders.add(number)
            else:
                leaders.discard(-number)
    for leader in leaders:
        kill_program(leader, descendants(leader))


WATCHDOG: Final = Watchdog()

if __name__ == "__main__":
    _main()
elif hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(after_in_child=WATCHDOG.leave)
    atexit.register(WATCHDOG.leave)
