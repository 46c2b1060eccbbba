"""Makes a guarded ``Policy`` from a function, ``FILE.py:NAME`` or ``exec:COMMAND``."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from dataclasses import replace
from types import ModuleType

from reference.cluster.features import Feature
from reference.errors import InputError
from reference.external.files import UserFile
from reference.external.guard import Guard
from reference.external.instance import Target, method_of
from reference.external.program import Program
from reference.framework.findings import parse_accepted
from reference.framework.options import parse_names
from reference.framework.policy import Policy, PolicyName
from reference.framework.registry import EXEC


def load(reference: str) -> Policy:
    """Return the policy of ``FILE.py:NAME`` or ``exec:COMMAND``. Raises InputError."""
    if reference.startswith(EXEC):
        return guarded(reference, Program.parse(reference.removeprefix(EXEC)))
    file, _, name = (reference, "", "") if reference.endswith(".py") else reference.rpartition(":")
    source = UserFile(file)
    module = source.run()
    offered = _offered(module)
    if not name and len(offered) == 1:
        name = offered[0]
    found = getattr(module, name, None)
    if not isinstance(found, Policy) and not callable(found):
        problem = f"no function or Policy is named {name!r}" if name else f"name the policy, as in {file}:NAME"
        raise InputError(f"{problem}; the file defines {', '.join(offered) or 'none'}", "", file)
    return guarded(reference, found, lambda: _target(getattr(source.run(), name)))


def _offered(module: ModuleType) -> list[str]:
    """Return the names of the file's functions and policies, or else of its policy classes."""
    public = {key: value for key, value in vars(module).items() if not key.startswith("_")}
    own = {key for key, value in public.items() if getattr(value, "__module__", "") == module.__name__}
    plain = [k for k, value in public.items() if isinstance(value, Policy) or (inspect.isfunction(value) and k in own)]
    return plain or [key for key, value in public.items() if key in own and method_of(value)]


def _target(source: Policy | Target) -> Target:
    target = source.schedule if isinstance(source, Policy) else source
    return target.target if isinstance(target, Guard) else target


def guarded(name: str, source: Policy | Target, reload: Callable[[], Target] | None = None) -> Policy:
    """Return a policy whose ``name`` leads ``get_policy`` back to it, and that has the reserved options."""
    label = PolicyName(name)
    inner = source if isinstance(source, Policy) else Policy(name, Guard(name, source))
    parse_accepted(inner.accepts)
    reload = reload or (inner.schedule.reload if isinstance(inner.schedule, Guard) else None)

    def features_with(options: Mapping[str, object]) -> frozenset[Feature]:
        # Priorities reach every user's policy, so no caveat may say that they are ignored.
        return inner.supported(options) | parse_features(options.get("features", ())) | {Feature.PRIORITY}

    guard = Guard(name, _target(inner), reload=reload)
    label.policy = replace(inner, name=label, schedule=guard, features_with=features_with)
    return label.policy


def parse_features(given: object) -> frozenset[Feature]:
    """Convert features, their names, a comma-separated list of names, or ``all``. Raises InputError."""
    known = {each.name.lower(): each for each in Feature}
    names = parse_names("feature", given, [*known, "all"])
    # A policy with flavors must also return reservations, which counts cannot express.
    implied = frozenset(Feature) - {Feature.FLAVORS} if "all" in names else frozenset()
    return implied | {known[name] for name in names - {"all"}}
