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

import codecs
import enum
import inspect
import operator
import random
import reprlib
import threading
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, replace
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
"""A call handles one input of a tiny cluster, so even a slow scheduler needs far less."""
_HINT: Final = "; the option timeout=SECONDS allows more"
_SCALARS: Final = frozenset({str, int, bool, type(None)})
_SHAPES: Final = {
    "steps": 'a list of tuples of names and integers, such as [("allocate", "app1", "node2")]',
    "events": 'a list of tuples, such as [("cycle",)]',
    "observed": 'values by cell, such as {"state[app1]": "RUNNING"}',
}
"""What a message says that each field of a reply should be. The other fields have names of actions."""
_SHOWN_CHARACTERS: Final = 60
"""So much of a bad line identifies it, and leaves room for the rest of the message."""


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
    if isinstance(driver, str):
        return driver
    unwrapped = getattr(driver, "func", driver)  # of a `partial`
    return getattr(unwrapped, "__name__", "driver")


@dataclass(frozen=True)
class _Setup:
    """What each kind of driver needs to start a scheduler."""

    name: str
    parameters: Mapping[str, object]
    """Those of the spec."""
    options: Mapping[str, object]
    """The user's own, without ``timeout``. In a class, one overrides a parameter of the same name."""
    seconds: float

    def with_parameters(self, parameters: Mapping[str, object] | None) -> _Setup:
        return replace(self, parameters=parameters or self.parameters)


def connect(
    driver: str | Callable[..., object], parameters: Mapping[str, object], options: Mapping[str, object]
) -> GuardedDriver:
    """Return a connection that gives each scheduler the spec's ``parameters``, and ``options``. Raises InputError."""
    own_options = dict(options)
    seconds = parse_timeout(own_options.pop("timeout", _DEFAULT_SECONDS))
    setup = _Setup(name_of(driver), parameters, own_options, seconds)
    if callable(driver):
        return _Local(setup, driver, innocent=threading.enumerate())
    given: object = driver  # a caller without a type checker may pass anything
    if not isinstance(given, str) or not is_external(driver):
        raise InputError(reprlib.repr(driver), "a class, FILE.py:NAME or exec:COMMAND", where="driver")
    if driver.startswith(EXEC):
        return _Piped(setup, Program.parse(driver.removeprefix(EXEC)))
    if driver.endswith(".py"):
        file, class_name = driver, "Driver"
    else:
        file, _, class_name = driver.rpartition(":")
    return _InFile(setup, HostedObject(UserFile(file, "driver"), partial(_find_class, file, class_name)))


def _find_class(file: str, name: str, module: ModuleType) -> object:
    driver_class = getattr(module, name, None)
    if not callable(driver_class):
        drivers = [key for key, value in vars(module).items() if isinstance(value, type) and hasattr(value, "perform")]
        raise InputError(f"no class is named {name!r}; its drivers are {', '.join(drivers) or 'none'}", "", file)
    return driver_class


def _constructor_call(setup: _Setup, make: Callable[..., object]) -> tuple[Signature, dict[str, object]]:
    """Return which parameters ``make`` receives, and the keywords to call it with. Raises InputError.

    A class gets only the parameters of the spec that it names, unless it has ``**keywords``.
    """
    declared = parameters_of(make)
    receives_all = any(parameter.kind is parameter.VAR_KEYWORD for parameter in declared.values())
    # Like an option, a keyword that `partial` has bound keeps its value, whatever the spec's parameter is.
    bound = make.keywords.keys() if isinstance(make, partial) else set()
    of_spec = {name: value for name, value in setup.parameters.items() if name not in bound}

    keywords = {**of_spec, **setup.options}
    if not receives_all:
        check_names(setup.name, setup.options, [*declared, "timeout"])
        keywords = {name: value for name, value in keywords.items() if name in declared}
    for name, parameter in declared.items():
        is_variadic = parameter.kind in (parameter.VAR_KEYWORD, parameter.VAR_POSITIONAL)
        if parameter.default is parameter.empty and not is_variadic and name not in keywords:
            known = ", ".join(of_spec) or "none"
            raise InputError(f"the driver {setup.name} needs {name!r}, but the parameters of the spec are {known}", "")
    return Signature(frozenset(declared.keys() - setup.options.keys() - bound), receives_all), keywords


class _Local:
    """A driver in this process. The ``innocent`` threads ran before the test, so their crashes are not the driver's."""

    def __init__(self, setup: _Setup, make: Callable[..., object], innocent: Collection[threading.Thread] = ()) -> None:
        self._setup = setup
        self._name = setup.name
        self.seconds = setup.seconds
        self._make = make
        self._innocent = innocent
        self._signature, self._keywords = _constructor_call(setup, make)

        self._driver: Any = None
        """The user's object for the present run."""
        self._threads: ThreadWatch | None = None
        self._is_first_run = True

    def start(self, seed: int, seconds: float) -> DriverReply:
        def create() -> dict[str, object]:
            random.seed(seed)
            self._discard_driver()
            # A scheduler may change the lists that it gets.
            copied_lists = {name: list(value) for name, value in self._keywords.items() if type(value) is list}
            try:
                self._driver = self._make(**self._keywords | copied_lists)
            except ValueError as error:
                if not is_deliberate(error):  # only the user's own `raise` refuses; any other is a crash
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
        """Read those of the optional members that the driver has. Each may be an attribute or a method."""
        driver = self._driver
        # Asking the class first makes an AttributeError inside a property a crash, and not an absence.
        members = {
            name: getattr(driver, name) for name in names if hasattr(type(driver), name) or hasattr(driver, name)
        }
        return {name: _plain(member() if callable(member) else member) for name, member in members.items()}

    def _reply(self, call: Callable[[], dict[str, object]], seconds: float) -> DriverReply:
        """Run ``call`` under the guards, add what the driver reports after every call, and check the shapes."""
        if self._threads is None:
            self._threads = ThreadWatch(self._innocent)
        threads = self._threads

        def collect() -> dict[str, object]:
            with threads.owning():
                fields = call() | self._members("observed", "urgent", "events")
            fields["kept_errors"] = threads.futures.errors()
            threads.raise_if_crashed()
            return fields

        fields = call_user_code(self._name, collect, seconds, _HINT, kind="driver")
        # A plain `observed = None` switches it off. A method or a property that gives None is a mistake.
        if fields.get("observed", {}) is None and inspect.getattr_static(self._driver, "observed", None) is not None:
            expected = f"{_SHAPES['observed']}, or {{}} if it has none; is a return missing?"
            raise InputError("None", expected, where=f"the driver {self._name}: observed")
        try:
            return msgspec.convert(fields, DriverReply)
        except msgspec.ValidationError:
            raise self._shape_error(fields) from None

    def _shape_error(self, fields: Mapping[str, object]) -> InputError:
        """Return the error about the first field that has the wrong shape."""
        name = next(name for name, value in fields.items() if not _is_valid_field(name, value))
        member = "the result of perform" if name == "steps" else name
        expected = _SHAPES.get(name, 'names, such as ("submit",)')
        return InputError(reprlib.repr(fields[name]), expected, where=f"the driver {self._name}: {member}")

    def signature(self) -> Signature:
        return self._signature

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        return _Local(self._setup.with_parameters(parameters), self._make, self._innocent)

    def _discard_driver(self) -> None:
        if self._threads is not None:
            self._threads.futures.release()
        self._driver = None

    def close(self) -> None:
        self._discard_driver()
        if self._threads is not None:
            self._threads.close()
            self._threads = None


def _is_valid_field(name: str, value: object) -> bool:
    try:
        msgspec.convert({name: value}, DriverReply)
    except msgspec.ValidationError:
        return False
    return True


def _plain(value: Any) -> object:
    """Convert to the values of JSON. A member of an enum stands for its name.

    Every reply passes through here, so the common types come first, and their items are tested without a call.
    """
    if type(value) in _SCALARS:
        return value
    if type(value) in (list, tuple):
        return [item if type(item) in _SCALARS else _plain(item) for item in value]
    if isinstance(value, Mapping):
        return {str(key): item if type(item) in _SCALARS else _plain(item) for key, item in value.items()}
    if isinstance(value, enum.Enum):
        return value.name
    if hasattr(value, "tolist"):  # NumPy
        return _plain(value.tolist())
    if isinstance(value, set | frozenset):
        return sorted(map(_plain, value), key=repr)
    if isinstance(value, Iterable) and not isinstance(value, str):
        return list(map(_plain, value))
    return str(value)


class _InFile:
    """A driver in the process of its file. That process can be killed after a hang, and forked for a fresh copy."""

    def __init__(self, setup: _Setup, hosted: HostedObject) -> None:
        self._setup = setup
        self.seconds = setup.seconds
        self._hosted = hosted
        portable_setup = replace(setup, parameters=portable(setup.parameters), options=portable(setup.options))
        self._create = partial(_Local, portable_setup)
        """It is called in the other process, with the user's class."""
        self._remote: Remote[_Local] = hosted.create(setup.name, self._create)

    def start(self, seed: int, seconds: float) -> DriverReply:
        return self._call("start", seed, seconds)

    def perform(self, call: Call, seconds: float) -> DriverReply:
        return self._call("perform", call, seconds)

    def _call(self, method: str, argument: object, seconds: float) -> DriverReply:
        try:
            reply: DriverReply = self._remote.call(operator.methodcaller(method, argument, seconds), seconds, _HINT)
        except PolicyError:
            self._remote = self._hosted.create(self._setup.name, self._create)  # its process may have ended
            raise
        return reply

    def signature(self) -> Signature:
        return self._remote.call(_Local.signature, self.seconds)

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        return _InFile(self._setup.with_parameters(parameters), self._hosted.fresh())

    def close(self) -> None:
        self._hosted.file.close()


class _Piped:
    """A driver that is a program. It starts at the first call, and again after it has crashed or hung."""

    def __init__(self, setup: _Setup, program: Program) -> None:
        self._setup = setup
        self._name = setup.name
        self.seconds = setup.seconds
        self._program = program
        self._process: ProgramProcess | None = None

    def start(self, seed: int, seconds: float) -> DriverReply:
        return self._ask({"start": _plain(self._setup.parameters), "seed": seed}, seconds)

    def perform(self, call: Call, seconds: float) -> DriverReply:
        return self._ask({"action": call[0], "arguments": call[1:]}, seconds)

    def _ask(self, message: object, seconds: float) -> DriverReply:
        if self._process is None:
            self._process = ProgramProcess(self._program, self._setup.options)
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
            reply = msgspec.json.decode(line.removeprefix(codecs.BOM_UTF8), type=DriverReply)
        except (ValueError, RecursionError, msgspec.DecodeError) as error:
            hint = "" if isinstance(error, msgspec.ValidationError) else "; write logs to standard error"
            start = shorten(line.decode(errors="replace").strip(), _SHOWN_CHARACTERS)
            raise InputError(f"the driver {self._name} printed {start!r}: {error}{hint}", "") from None
        if reply.error:
            raise InputError(f"the driver {self._name} refuses this test: {reply.error}", "")
        return reply

    def signature(self) -> Signature:
        return Signature(frozenset(), receives_all=True)

    def fresh(self, parameters: Mapping[str, object] | None = None) -> GuardedDriver:
        return _Piped(self._setup.with_parameters(parameters), self._program)

    def close(self) -> None:
        if self._process:
            self._process.close()
            self._process = None
