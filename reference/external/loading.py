"""Makes a guarded ``Policy`` from a function, ``FILE.py:NAME`` or ``exec:COMMAND``."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from dataclasses import fields, replace
from functools import partial
from operator import methodcaller
from types import ModuleType
from typing import Any, Final

from gangproof.runtime.user_files import is_isolating
from reference.cluster.features import Feature
from reference.errors import InputError
from reference.external.files import HostedObject, UserFile
from reference.external.guard import Guard
from reference.external.imports import LocalFile, LocalObject
from reference.external.instance import Target, method_of, portable
from reference.external.messages import Portable
from reference.external.online import HostedLocation
from reference.external.program import Program
from reference.framework.findings import parse_accepted
from reference.framework.options import parse_names
from reference.framework.policy import Policy, PolicyName
from reference.framework.registry import EXEC

_HOOKS: Final = ("features_with", "keeps_composites")


def load(reference: str) -> Policy:
    """Return the policy of ``FILE.py:NAME`` or ``exec:COMMAND``. Raises InputError."""
    if reference.startswith(EXEC):
        return guarded(reference, Program.parse(reference.removeprefix(EXEC)))
    file, _, name = (reference, "", "") if reference.endswith(".py") else reference.rpartition(":")
    if not is_isolating():
        local = LocalObject(LocalFile(file, "policy"), partial(_find_target, file, name))
        found = _find(file, name, local.file.module)
        if isinstance(found, Policy) and callable(_target(found)):
            return guarded(reference, replace(found, schedule=Guard(reference, local)))
        return guarded(reference, found if isinstance(found, Policy) else local)
    source = HostedObject(UserFile(file), partial(_find, file, name))
    target = replace(source, find=partial(_find_target, file, name))
    outline = source.apply(_outline)
    if outline is None:
        return guarded(reference, target)
    outline["schedule"] = Guard(reference, outline["schedule"] or target)
    outline["simulator"] = HostedLocation(outline["simulator"])
    outline["simulator"].file = source.file
    for hook in _HOOKS:
        outline[hook] = partial(_call_hook, source, hook) if outline[hook] else None
    return guarded(reference, Policy(**outline))


def _outline(found: object) -> dict[str, Any] | None:
    """Return the fields of a ``Policy`` without its code, which stays in the file's process."""
    if not isinstance(found, Policy):
        return None
    outline = {each.name: getattr(found, each.name) for each in fields(Policy)}
    outline["schedule"] = target if isinstance(target := _target(found), Program) else None
    outline["simulator_arguments"] = portable(found.simulator_arguments)
    return outline | {hook: bool(outline[hook]) for hook in _HOOKS}


def _call_hook(source: HostedObject, hook: str, *arguments: object) -> Any:
    return source.apply(methodcaller(hook, *map(Portable.of, arguments)))


def _find_target(file: str, name: str, module: ModuleType) -> Target:
    return _target(_find(file, name, module))


def _find(file: str, name: str, module: ModuleType) -> Policy | Target:
    offered = _offered(module)
    if not name and len(offered) == 1:
        name = offered[0]
    found: Policy | Target | None = getattr(module, name, None)
    if not isinstance(found, Policy) and not callable(found):
        problem = f"no function or Policy is named {name!r}" if name else f"name the policy, as in {file}:NAME"
        raise InputError(f"{problem}; the file defines {', '.join(offered) or 'none'}", "", file)
    return found


def _offered(module: ModuleType) -> list[str]:
    """Return the names of the file's functions and policies, or else of its policy classes."""
    public = {key: value for key, value in vars(module).items() if not key.startswith("_")}
    own = {key for key, value in public.items() if getattr(value, "__module__", "") == module.__name__}
    plain = [k for k, value in public.items() if isinstance(value, Policy) or (inspect.isfunction(value) and k in own)]
    return plain or [key for key, value in public.items() if key in own and method_of(value)]


def _target(source: Policy | Target) -> Target:
    target = source.schedule if isinstance(source, Policy) else source
    return target.target if isinstance(target, Guard) else target


def guarded(name: str, source: Policy | Target) -> Policy:
    """Return a policy whose ``name`` leads ``get_policy`` back to it, and that has the reserved options."""
    label = PolicyName(name)
    inner = source if isinstance(source, Policy) else Policy(name, Guard(name, source))
    parse_accepted(inner.accepts)

    def features_with(options: Mapping[str, object]) -> frozenset[Feature]:
        # Priorities reach every user's policy, so no caveat may say that they are ignored.
        return inner.supported(options) | parse_features(options.get("features", ())) | {Feature.PRIORITY}

    guard = Guard(name, _target(inner))
    label.policy = replace(inner, name=label, schedule=guard, features_with=features_with)
    return label.policy


def parse_features(given: object) -> frozenset[Feature]:
    """Convert features, their names, a comma-separated list of names, or ``all``. Raises InputError."""
    known = {each.name.lower(): each for each in Feature}
    names = parse_names("feature", given, [*known, "all"])
    # A policy with flavors must also return reservations, which counts cannot express.
    implied = frozenset(Feature) - {Feature.FLAVORS} if "all" in names else frozenset()
    return implied | {known[name] for name in names - {"all"}}
