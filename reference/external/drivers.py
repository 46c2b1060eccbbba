"""Calls a user's driver: a class, ``FILE.py:NAME`` or ``exec:COMMAND``. Each gives the same plain replies.

A *driver* is the user's adapter to a scheduler under test. A test asks it for a new scheduler, and then passes it one
input after another:

    connection = connect("driver.py:Driver", {"quota": 3}, options={})
    connection.start(seed=7, seconds=10)                # Reply(inputs=("submit", "finish"))
    connection.perform(("submit", "app1"), seconds=10)  # Reply(steps=[("allocate", "app1", "node1")])

There is one `GuardedDriver` for each place in which the driver can run:

    _Local    a class in this process
    _InFile   a class in a file, which another process imports. A `_Local` runs there, and this class forwards to it.
    _Piped    a program in any language, which exchanges lines of JSON

Two kinds of error must not be confused. A crash or a hang of the scheduler is a PolicyError, and fails the test. A
driver that is written wrongly, or that refuses the parameters, gives an InputError, which is no verdict on the code.
Nothing here knows the spec: `model.driving` judges the replies.
"""

from __future__ import annotations

import enum
import inspect
import operator
import random
import reprlib
import threading
from collections.abc import Callable, Collection, Iterable, Mapping
from functools import partial
from types import ModuleType
from typing import Any, Final, NamedTuple, Protocol

import msgspec

from gangproof.runtime.refusals import is_deliberate
from reference.errors import InputError, shorten
from reference.external.calls import call_user_code
from reference.external.errors import PolicyError, PolicyTimeout, describe, user_line
from reference.external.files import HostedObject, Remote, UserFile
from reference.external.guard import parse_timeout
from reference.external.instance import parameters_of, portable
from reference.external.misnamed import misnamed_member
from reference.external.program import Program, ProgramProcess
from reference.external.results import BadOutput
from reference.external.threads import ThreadWatch
from reference.framework.options import check_names
from reference.framework.registry import EXEC, is_external

type Call = tuple[str | int | bool | None, ...]
"""The name of an action or an event, and its arguments."""

_DEFAULT_SECONDS: Final = 10
_HINT: Final = "; the option timeout=SECONDS allows more"
_SCALARS: Final = frozenset({str, int, bool, type(None)})


class DriverReply(msgspec.Struct, forbid_unknown_fields=True):
    """What a driver says after its start, or after an input. Go writes an empty slice as null."""

    steps: list[Call | dict[str, Any]] | None = None
    observed: dict[str, Any] | None = None
    events: list[Call] | None = None
    urgent: tuple[str, ...] | None = None
    """None keeps the earlier value."""
    declined: bool = False
    inputs: tuple[str, ...] | None = None
    unobserved: tuple[str, ...] | None = None
    error: str | None = None
    """Why a program cannot run this test. It is bad input, whereas an exit is a crash of the scheduler."""
    kept_errors: dict[str, bool] = {}
    """Added by us for a driver in Python: the errors in futures that it has kept, and whether each was ever read."""


class Signature(NamedTuple):
    """The parameters that a driver names. A program, or a class with ``**keywords``, also ``receives_all`` others."""

    named: frozenset[str]
    receives_all: bool


class GuardedDriver(Protocol):
    """Runs one scheduler after another. Calls raise PolicyError for a crash or a hang, and InputError for misuse."""

    seconds: float
    """The timeout of a call."""

    def start(self, seed: int, seconds: float) -> DriverReply:
        """Begin a run with a new scheduler, within ``seconds``."""

    def perform(self, call: Call, seconds: float) -> DriverReply:
        """Apply one input, within ``seconds``."""

    def signature(self) -> Signature:
        """Return which parameters of the spec the driver receives."""

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        """Return a connection to a new process if the driver has its own, with these or the same ``parameters``."""

    def close(self) -> None:
        """End the process."""


def name_of(driver: object) -> str:
    """Return what messages call a driver."""
    return driver if isinstance(driver, str) else getattr(getattr(driver, "func", driver), "__name__", "driver")


def connect(
    driver: str | Callable[..., object], parameters: Mapping[str, object], options: Mapping[str, object]
) -> GuardedDriver:
    """Return a connection that gives each scheduler the spec's ``parameters``, and ``options``. Raises InputError."""
    name, own = name_of(driver), dict(options)
    seconds = parse_timeout(own.pop("timeout", _DEFAULT_SECONDS))
    if callable(driver):
        return _Local(name, parameters, own, seconds, driver, innocent=threading.enumerate())
    given: object = driver  # a caller without a type checker may pass anything
    if not isinstance(given, str) or not is_external(driver):
        raise InputError(reprlib.repr(driver), "a class, FILE.py:NAME or exec:COMMAND", where="driver")
    if driver.startswith(EXEC):
        return _Piped(name, parameters, own, seconds, Program.parse(driver.removeprefix(EXEC)))
    file, _, attribute = (driver, "", "Driver") if driver.endswith(".py") else driver.rpartition(":")
    hosted = HostedObject(UserFile(file, "driver"), partial(_find, file, attribute))
    return _InFile(name, parameters, own, seconds, hosted)


def _find(file: str, name: str, module: ModuleType) -> object:
    if not callable(found := getattr(module, name, None)):
        classes = [key for key, each in vars(module).items() if isinstance(each, type) and hasattr(each, "perform")]
        raise InputError(f"no class is named {name!r}; its drivers are {', '.join(classes) or 'none'}", "", file)
    return found


class _Local:
    """A driver in this process. The ``innocent`` threads ran before the test, so their crashes are not the driver's."""

    def __init__(
        self,
        name: str,
        parameters: Mapping[str, object],
        options: Mapping[str, object],
        seconds: float,
        make: Callable[..., object],
        innocent: Collection[threading.Thread] = (),
    ) -> None:
        self._innocent = innocent
        self._threads: ThreadWatch | None = None
        self._name, self.seconds, self._make = name, seconds, make
        self._parameters, self._options = parameters, options
        wanted = parameters_of(make)
        receives_all = any(each.kind is each.VAR_KEYWORD for each in wanted.values())
        # Like an option, a keyword that `partial` has bound keeps its value, whatever the spec's parameter is.
        bound = make.keywords.keys() if isinstance(make, partial) else set()
        parameters = {key: value for key, value in parameters.items() if key not in bound}
        self._signature = Signature(frozenset(wanted.keys() - options.keys() - bound), receives_all)
        if not receives_all:
            check_names(name, options, [*wanted, "timeout"])
            self._arguments = {key: value for key, value in {**parameters, **options}.items() if key in wanted}
        else:
            self._arguments = {**parameters, **options}
        for key, each in wanted.items():
            is_variadic = each.kind in (each.VAR_KEYWORD, each.VAR_POSITIONAL)
            if each.default is each.empty and not is_variadic and key not in self._arguments:
                known = ", ".join(parameters) or "none"
                raise InputError(f"the driver {name} needs {key!r}, but the parameters of the spec are {known}", "")
        self._driver: Any = None
        self._is_first_run = True

    def start(self, seed: int, seconds: float) -> DriverReply:
        def create() -> dict[str, object]:
            random.seed(seed)
            self._discard_driver()
            lists = {key: list(value) for key, value in self._arguments.items() if type(value) is list}
            try:
                self._driver = self._make(**self._arguments | lists)  # a scheduler may change the lists that it gets
            except ValueError as error:
                if not is_deliberate(error):
                    raise
                cause = f"{user_line(error)}: {describe(error)}"
                raise InputError(f"the driver {self._name} refuses this test: {cause}", "") from None
            if not hasattr(self._driver, "perform"):
                raise InputError(f"the driver {self._name} has no method perform", "")
            if self._is_first_run:
                self._refuse_misnamed_member()
            return self._members("inputs", "unobserved")

        return self._reply(create, seconds)

    def perform(self, call: Call, seconds: float) -> DriverReply:
        def apply() -> dict[str, object]:
            steps = self._driver.perform(*call)
            return {"declined": True} if steps is NotImplemented else {"steps": _plain(steps)}

        return self._reply(apply, seconds)

    def _refuse_misnamed_member(self) -> None:
        misnamed = misnamed_member(self._driver)
        if misnamed is not None:
            name, proper = misnamed
            raise InputError(
                f"the driver {self._name} has {name}, which no test reads; call it {proper}, "
                f"or _{name} if it is for something else",
                "",
            )
        self._is_first_run = False

    def _members(self, *names: str) -> dict[str, object]:
        """Each may be an attribute or a method. An AttributeError inside a property is a crash, not an absence."""
        driver = self._driver
        found = {name: getattr(driver, name) for name in names if hasattr(type(driver), name) or hasattr(driver, name)}
        return {name: _plain(each() if callable(each) else each) for name, each in found.items()}

    def _reply(self, call: Callable[[], dict[str, object]], seconds: float) -> DriverReply:
        """Run ``call`` under the guards, add what the driver reports after every call, and check the shapes."""
        threads = self._threads = self._threads or ThreadWatch(self._innocent)

        def collect() -> dict[str, object]:
            with threads.owning():
                fields = call() | self._members("observed", "urgent", "events")
            fields["kept_errors"] = threads.futures.errors()
            threads.raise_if_crashed()
            return fields

        fields = call_user_code(self._name, collect, seconds, _HINT, kind="driver")
        # A plain `observed = None` switches it off. A method or a property that gives None is a mistake.
        if fields.get("observed", {}) is None and inspect.getattr_static(self._driver, "observed", None) is not None:
            where = f"the driver {self._name}: observed"
            raise InputError(
                "None", f"{_SHAPES['observed']}, or {{}} if it has none; is a return missing?", where=where
            )
        try:
            return msgspec.convert(fields, DriverReply)
        except msgspec.ValidationError as error:
            key = next(each for each in fields if f"$.{each}" in str(error))
            where = f"the driver {self._name}: {'the result of perform' if key == 'steps' else key}"
            raise InputError(
                reprlib.repr(fields[key]), _SHAPES.get(key, 'names, such as ("submit",)'), where=where
            ) from None

    def signature(self) -> Signature:
        return self._signature

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        parameters = parameters or self._parameters
        return _Local(self._name, parameters, self._options, self.seconds, self._make, self._innocent)

    def _discard_driver(self) -> None:
        if self._threads is not None:
            self._threads.futures.release()
        self._driver = None

    def close(self) -> None:
        self._discard_driver()
        if self._threads is not None:
            self._threads.close()
            self._threads = None


_SHAPES: Final = {
    "steps": 'a list of tuples of names and integers, such as [("allocate", "app1", "node2")]',
    "events": 'a list of tuples, such as [("cycle",)]',
    "observed": 'values by cell, such as {"state[app1]": "RUNNING"}',
}


def _plain(value: Any) -> object:
    """Convert to the values of JSON. A member of an enum stands for its name."""
    if type(value) in _SCALARS:
        return value
    if type(value) in (list, tuple):
        return [each if type(each) in _SCALARS else _plain(each) for each in value]
    if isinstance(value, Mapping):
        return {str(key): each if type(each) in _SCALARS else _plain(each) for key, each in value.items()}
    if isinstance(value, enum.Enum):
        return value.name
    if hasattr(value, "tolist"):  # NumPy
        return _plain(value.tolist())
    if isinstance(value, set | frozenset):
        return sorted(map(_plain, value), key=repr)
    return list(map(_plain, value)) if isinstance(value, Iterable) and not isinstance(value, str) else str(value)


class _InFile:
    """A driver in the process of its file. That process can be killed after a hang, and forked for a fresh copy."""

    def __init__(
        self,
        name: str,
        parameters: Mapping[str, object],
        options: Mapping[str, object],
        seconds: float,
        hosted: HostedObject,
    ) -> None:
        self._name, self._parameters, self._options = name, parameters, options
        self.seconds, self._hosted = seconds, hosted
        self._create = partial(_Local, name, portable(parameters), portable(options), seconds)
        self._remote: Remote[_Local] = hosted.create(name, self._create)

    def start(self, seed: int, seconds: float) -> DriverReply:
        return self._call("start", seed, seconds)

    def perform(self, call: Call, seconds: float) -> DriverReply:
        return self._call("perform", call, seconds)

    def _call(self, method: str, argument: object, seconds: float) -> DriverReply:
        try:
            reply: DriverReply = self._remote.call(operator.methodcaller(method, argument, seconds), seconds, _HINT)
        except PolicyError:
            self._remote = self._hosted.create(self._name, self._create)  # its process may have ended
            raise
        return reply

    def signature(self) -> Signature:
        return self._remote.call(_Local.signature, self.seconds)

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        return _InFile(self._name, parameters or self._parameters, self._options, self.seconds, self._hosted.fresh())

    def close(self) -> None:
        self._hosted.file.close()


class _Piped:
    """A driver that is a program. It starts at the first call, and again after it has crashed or hung."""

    def __init__(
        self,
        name: str,
        parameters: Mapping[str, object],
        options: Mapping[str, object],
        seconds: float,
        program: Program,
    ) -> None:
        self._name, self._parameters, self._options = name, parameters, options
        self.seconds, self._program = seconds, program
        self._process: ProgramProcess | None = None

    def start(self, seed: int, seconds: float) -> DriverReply:
        return self._ask({"start": _plain(self._parameters), "seed": seed}, seconds)

    def perform(self, call: Call, seconds: float) -> DriverReply:
        return self._ask({"action": call[0], "arguments": call[1:]}, seconds)

    def _ask(self, message: object, seconds: float) -> DriverReply:
        self._process = self._process or ProgramProcess(self._program, self._options)
        try:
            line = self._process.ask(message, seconds)
        except BadOutput as error:
            self.close()
            raise PolicyError(f"the driver {self._name} {error}", origin=error.status) from None
        except TimeoutError:
            self.close()
            hint = f"{_HINT}; flush standard output after each line"
            raise PolicyTimeout(f"the driver {self._name} did not answer in {seconds:g} s{hint}") from None
        try:
            reply = msgspec.json.decode(line.removeprefix(b"\xef\xbb\xbf"), type=DriverReply)
        except (ValueError, RecursionError, msgspec.DecodeError) as error:
            hint = "" if isinstance(error, msgspec.ValidationError) else "; write logs to standard error"
            start = shorten(line.decode(errors="replace").strip(), 60)
            raise InputError(f"the driver {self._name} printed {start!r}: {error}{hint}", "") from None
        if reply.error:
            raise InputError(f"the driver {self._name} refuses this test: {reply.error}", "")
        return reply

    def signature(self) -> Signature:
        return Signature(frozenset(), receives_all=True)

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        return _Piped(self._name, parameters or self._parameters, self._options, self.seconds, self._program)

    def close(self) -> None:
        if self._process:
            self._process.close()
            self._process = None
