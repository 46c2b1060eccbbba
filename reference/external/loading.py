"""Makes a guarded ``Policy`` from a function, ``FILE.py:NAME`` or ``exec:COMMAND``."""

from __future__ import annotations

import inspect
import linecache
import sys
from collections.abc import Callable, Mapping
from contextlib import redirect_stdout
from dataclasses import replace
from pathlib import Path
from types import ModuleType

from gangproof._user_files import SourceOnly, neighbours_in
from reference.cluster.features import Feature
from reference.errors import InputError
from reference.external.errors import describe, user_line
from reference.external.guard import Guard
from reference.external.program import Program
from reference.framework.options import unknown_name
from reference.framework.policy import Policy, PolicyName
from reference.framework.registry import EXEC


def load(reference: str) -> Policy:
    """Return the policy of ``FILE.py:NAME`` or ``exec:COMMAND``. Raises InputError."""
    if reference.startswith(EXEC):
        return guarded(reference, Program.parse(reference.removeprefix(EXEC)))
    file, _, name = (reference, "", "") if reference.endswith(".py") else reference.rpartition(":")
    module = _import(file)
    offered = [
        key
        for key, value in vars(module).items()
        if not key.startswith("_")
        and (isinstance(value, Policy) or (inspect.isfunction(value) and value.__module__ == module.__name__))
    ]
    if not name and len(offered) == 1:
        name = offered[0]
    found = getattr(module, name, None)
    if not isinstance(found, Policy) and not callable(found):
        problem = f"no function or Policy is named {name!r}" if name else f"name the policy, as in {file}:NAME"
        raise InputError(f"{problem}; the file defines {', '.join(offered) or 'none'}", "", file)
    return guarded(reference, found)


def guarded(name: str, source: Policy | Callable[..., object] | Program) -> Policy:
    """Return a policy whose ``name`` leads ``get_policy`` back to it, and that has the reserved options."""
    label = PolicyName(name)
    inner = source if isinstance(source, Policy) else Policy(name, Guard(name, source))
    target = inner.schedule.target if isinstance(inner.schedule, Guard) else inner.schedule

    def features_with(options: Mapping[str, object]) -> frozenset[Feature]:
        return inner.supported(options) | parse_features(options.get("features", ()))

    label.policy = replace(inner, name=label, schedule=Guard(name, target), features_with=features_with)
    return label.policy


def parse_features(given: object) -> frozenset[Feature]:
    """Convert features, their names, a comma-separated list of names, or ``all``. Raises InputError."""
    known = {each.name.lower(): each for each in Feature}
    items = given if isinstance(given, list | tuple | set | frozenset) else str(given).split(",")
    names = {(each.name if isinstance(each, Feature) else str(each)).strip().lower() for each in items} - {""}
    names = {name.replace("-", "_") for name in names}
    for name in sorted(names - {*known, "all"}):
        raise unknown_name("feature", name, [*known, "all"])
    # A policy with flavors must also return reservations, which counts cannot express.
    implied = frozenset(Feature) - {Feature.FLAVORS} if "all" in names else frozenset()
    return implied | {known[name] for name in names - {"all"}}


def _import(file: str) -> ModuleType:
    path = Path(file).expanduser()
    name = f"gangproof_user_policy_{path.stem}"
    module = ModuleType(name)
    module.__file__ = str(path.absolute())
    try:
        code = SourceOnly(name, module.__file__).get_code(name)
    except OSError as error:
        raise InputError(f"cannot be read: {error.strerror}", "", file) from None
    except (SyntaxError, ValueError) as error:
        raise InputError(f"SyntaxError: {error.args[0]}", "", file, getattr(error, "lineno", None)) from None
    linecache.checkcache(module.__file__)
    sys.modules[name] = module  # dataclasses look their module up
    try:
        with neighbours_in(path.resolve().parent), redirect_stdout(sys.stderr):
            exec(code, vars(module))  # noqa: S102 - the user asked to run this file
    except (Exception, SystemExit) as error:
        raise InputError(f"{user_line(error)}: {describe(error)}", "") from error
    return module
