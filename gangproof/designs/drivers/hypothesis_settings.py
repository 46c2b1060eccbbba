"""Runs `fuzz_driver` with Hypothesis's seed, budget and example database, for `assert_conforms`."""

import enum
import functools
import hashlib
import json
import os
import tempfile
import time
import warnings
import zlib
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Final

import hypothesis
import hypothesis.core
from hypothesis.database import ExampleDatabase

from gangproof.designs.drivers.api import fuzz_driver
from gangproof.designs.drivers.result import FuzzedDriver
from gangproof.designs.drivers.shares import default_inputs
from gangproof.designs.specs import Spec
from gangproof.runtime.arguments import check_limits
from gangproof.runtime.errors import FileError
from model.language import Machine

_DEFAULT_EXAMPLES: Final = 100
"""Hypothesis's default for ``max_examples``, which stands for the default number of inputs."""
_NOT_IN_KEY: Final = ("inputs", "time_limit", "output", "progress")
"""A saved failure is still one after these arguments have changed."""

Driver = str | Callable[..., object]


def fuzz_with_settings(spec: Spec, driver: Driver, given: Mapping[str, Any]) -> FuzzedDriver:
    """Take from Hypothesis's current settings what the ``given`` arguments leave open."""
    if given.get("replay") is not None:
        return fuzz_driver(spec, driver, **given)
    arguments = {"seed": _forced_seed(), **given}
    if hypothesis.currently_in_test_context():  # that test has its own budget, and saves its own failure
        return fuzz_driver(spec, driver, **arguments)
    settings = hypothesis.settings()
    if given.get("inputs") is None and given.get("time_limit") is None:
        check_limits(draws=given.get("draws"))
        usual = default_inputs(given.get("draws"))
        arguments["inputs"] = max(usual, usual * settings.max_examples // _DEFAULT_EXAMPLES)
    if "seed" in given or settings.database is None:
        return fuzz_driver(spec, driver, **arguments)
    reuses = hypothesis.Phase.reuse in settings.phases
    return _with_database(spec, driver, arguments, settings.database, reuses=reuses)


def _with_database(
    spec: Spec, driver: Driver, arguments: dict[str, Any], database: ExampleDatabase, *, reuses: bool
) -> FuzzedDriver:
    key = _key(spec, driver, arguments)
    started = time.monotonic()

    def with_time_left() -> dict[str, Any]:
        if arguments.get("time_limit") is None:
            return arguments
        return arguments | {"time_limit": max(arguments["time_limit"] - (time.monotonic() - started), 0)}

    obsolete = []
    if reuses:
        for run in sorted(database.fetch(key)):
            replayed = _replayed(spec, driver, with_time_left(), run)
            if replayed is not None and replayed.failure:
                return replayed
            if replayed is None or replayed or replayed.is_obsolete:
                obsolete.append(run)
    result = fuzz_driver(spec, driver, **with_time_left())
    for run in obsolete:  # only now, because an error in the user's files also makes an entry look damaged
        database.delete(key, run)
    if result.failure and result.failure.exchanges:
        database.save(key, result.failure_json().encode())
    return result


def _replayed(spec: Spec, driver: Driver, arguments: Mapping[str, Any], run: bytes) -> FuzzedDriver | None:
    """Return None if the entry is damaged, or no longer fits the spec's parameters."""
    with tempfile.TemporaryDirectory(prefix="gangproof-") as folder:
        file = Path(folder, "failure.json")
        file.write_bytes(run)
        replaying: dict[str, Any] = {**arguments, "inputs": None, "draws": None, "replay": file}
        try:
            return fuzz_driver(spec, driver, **replaying)
        except FileError:
            return None


def _forced_seed() -> int:
    """Return the value of ``--hypothesis-seed``, which may be any text, or else the default seed."""
    if not hasattr(hypothesis.core, "global_force_seed"):  # it is private, so a later release may drop it
        # Python shows a warning once for each line that raises it.
        warnings.warn("--hypothesis-seed is ignored with this version of Hypothesis; pass `seed` instead", stacklevel=1)
        return 0
    seed: object = hypothesis.core.global_force_seed
    if seed is None:
        return 0
    return seed if isinstance(seed, int) else zlib.crc32(str(seed).encode())


def _key(spec: Spec, driver: Driver, arguments: Mapping[str, Any]) -> bytes:
    """Identify a call in the same way in every process, also after the scheduler's code has changed."""
    test = os.environ.get("PYTEST_CURRENT_TEST", "")
    own = {name: value for name, value in arguments.items() if name not in (*_NOT_IN_KEY, "seed")}
    text = json.dumps(["gangproof", test, spec, driver, own], default=_described, skipkeys=True)
    return hashlib.sha384(text.encode()).digest()


def _described(value: object) -> object:
    if isinstance(value, Machine):
        return [value.name, dict(value.parameters)]
    if isinstance(value, enum.Enum | os.PathLike):
        return str(value)
    if isinstance(value, functools.partial):
        return [value.func, value.args, value.keywords]
    if isinstance(value, set | frozenset):
        return sorted(map(str, value))
    return getattr(value, "__qualname__", type(value).__qualname__)
