"""Sends Python values between gangproof and the separate process in which a user's file runs.

A message is a pickle, after its length. gangproof sends one `ImportRequest`, and then any number of `CallRequest`s. The
process answers each with an `Answer`.

The user's own values need care. Unpickling an object imports the module of its class, and gangproof's process must
never run the user's code. So such a value is wrapped:

    send(connection, Portable.of(MyState()))
    receive(connection)    # in the file's process: a MyState
                           # in gangproof's process: a Portable that prints as <MyState>, and can be sent back
"""

import io
import pickle
import socket
import struct
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import ModuleType
from typing import Any, ClassVar, Final, NamedTuple

import cloudpickle

from gangproof.runtime.owners import PACKAGES

_LENGTH: Final = struct.Struct("Q")
NO_SIGPIPE: Final = getattr(socket, "MSG_NOSIGNAL", 0)
"""The command line ends on SIGPIPE, which a message to a process that has died would raise."""
_MAX_READ: Final = 1 << 20
"""`recv` allocates as many bytes as it is asked for, however few have come."""


class ImportRequest(NamedTuple):
    """Import the user's ``file``, which is at ``path``. The answer is whether the process can be forked."""

    file: str
    path: Path
    argv: list[str]
    preload: object
    """It is only unpickled. That imports our modules, before a neighbour such as queue.py can hide theirs."""


class CallRequest(NamedTuple):
    """Apply ``function`` to the object with this ``number``, which stays in the file's process."""

    number: int
    function: Callable[[Any], Any]
    create: Callable[[ModuleType], Any] | None
    """In the first call, what makes the object from the file's module."""
    dropped: list[int]
    """The numbers of other objects, which gangproof no longer needs."""


class Answer(NamedTuple):
    """The ``value`` of a request, or the ``error`` to raise."""

    value: Any = None
    error: Exception | None = None


def send(connection: socket.socket, value: object) -> None:
    """Send one message. Raises ConnectionError if the other side has gone."""
    try:
        data = pickle.dumps(value, pickle.HIGHEST_PROTOCOL)
    except pickle.PicklingError, AttributeError, TypeError:
        data = cloudpickle.dumps(value)  # much slower, but it knows lambdas and read-only mappings
    connection.sendall(_LENGTH.pack(len(data)) + data, NO_SIGPIPE)


def receive(connection: socket.socket) -> Any:
    """Return the next message. Raises ConnectionError if the other side has gone."""
    (length,) = _LENGTH.unpack(_read(connection, _LENGTH.size))
    return pickle.loads(_read(connection, length))


def _read(connection: socket.socket, size: int) -> bytearray:
    data = bytearray()
    while len(data) < size:
        chunk = connection.recv(min(size - len(data), _MAX_READ))
        if not chunk:
            raise ConnectionResetError
        data += chunk
    return data


class Portable:
    """A user's value. It arrives as itself where its classes exist, and elsewhere as this object with its ``text``."""

    may_import: ClassVar[bool] = False
    """`host` sets this in the file's process. gangproof's own process must not import a user's modules."""

    def __init__(self, data: bytes, text: str) -> None:
        self.data = data
        self._text = text

    @classmethod
    def of(cls, value: object, text: str = "") -> Portable:
        """Pickle ``value``. ``data`` is empty if that is impossible."""
        text = text or f"<{type(value).__name__}>"
        with suppress(Exception):  # a user's object may refuse in any way
            return cls(cloudpickle.dumps(value), text)
        return cls(b"", text)

    def __repr__(self) -> str:
        return self._text

    def __reduce__(self) -> tuple[object, ...]:
        return _restore, (self.data, self._text)


class _Unpickler(pickle.Unpickler):
    """Refuses a class whose import could run the user's code in gangproof's process."""

    def find_class(self, module: str, name: str) -> Any:
        package = module.partition(".")[0]
        is_harmless = package in sys.modules or package in sys.stdlib_module_names or package in PACKAGES
        if not (is_harmless or Portable.may_import):
            raise ImportError(module)
        return super().find_class(module, name)


def _restore(data: bytes, text: str) -> object:
    """Unpickling a `Portable` calls this."""
    with suppress(Exception):
        return _Unpickler(io.BytesIO(data)).load()
    return Portable(data, text)
