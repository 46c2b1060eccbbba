"""Turns what a user names as a scheduling policy into a `Policy` that is safe to call.

    load("exec:./my-scheduler")   a program
    load("mine.py:place")         a function, a class or a `Policy` in a file
    load("mine.py")               the only one of those in the file
    guarded("place", function)    what a caller in Python already has

A `Policy` is a record of the scheduling function and of what it supports. The user's code in it is its *target*. We
wrap that in a `Guard`, which handles crashes, hangs and invalid placements.

A file is imported either here or in a process of its own; `is_isolating` decides. In the second case the user's code
must stay over there. So if the file defines a whole `Policy`, we fetch only its plain fields, and replace each field
that has code by a stub that calls the other process. A new field of `Policy` that holds a function belongs in `_HOOKS`.
"""

import inspect
from collections.abc import Mapping
from dataclasses import fields, replace
from functools import partial
from operator import methodcaller
from types import ModuleType
from typing import Any, Final, NamedTuple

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
"""The optional fields of a `Policy` that are functions, apart from ``schedule``."""


def load(reference: str) -> Policy:
    """Return the policy of ``FILE.py:NAME``, ``FILE.py`` or ``exec:COMMAND``. Raises InputError."""
    if reference.startswith(EXEC):
        return guarded(reference, Program.parse(reference.removeprefix(EXEC)))
    if reference.endswith(".py"):
        file, name = reference, ""
    else:
        file, _, name = reference.rpartition(":")
    source = _in_own_process(reference, file, name) if is_isolating() else _in_this_process(reference, file, name)
    return guarded(reference, source)


def _in_this_process(reference: str, file: str, name: str) -> Policy | Target:
    # The target is a `LocalObject`, and not the function itself, so that a test can get fresh copies of the file.
    target = LocalObject(LocalFile(file, "policy"), partial(_find_target, file, name))
    defined = _find(file, name, target.file.module)
    if not isinstance(defined, Policy):
        return target
    if not callable(_target(defined)):  # it runs a program, or the policy of another file
        return defined
    return replace(defined, schedule=Guard(reference, target))


def _in_own_process(reference: str, file: str, name: str) -> Policy | Target:
    defined = HostedObject(UserFile(file), partial(_find, file, name))
    target = replace(defined, find=partial(_find_target, file, name))
    outline = defined.apply(_outline)
    if outline is None:
        return target
    simulator = HostedLocation(outline.plain_fields["simulator"])
    simulator.file = defined.file
    stubs: dict[str, Any] = {
        "schedule": Guard(reference, outline.program or target),
        "simulator": simulator,
        **{hook: partial(_call_hook, defined, hook) if hook in outline.hooks else None for hook in _HOOKS},
    }
    return Policy(**outline.plain_fields | stubs)


class _Outline(NamedTuple):
    """A `Policy` without its code."""

    plain_fields: dict[str, Any]
    hooks: list[str]
    """Those of `_HOOKS` that it has."""
    program: Program | None
    """If its target is a program, we can run that ourselves."""


def _outline(defined: object) -> _Outline | None:
    """Runs in the file's process. Return None for a plain function or class."""
    if not isinstance(defined, Policy):
        return None
    with_code = ("schedule", *_HOOKS)
    plain_fields = {field.name: getattr(defined, field.name) for field in fields(Policy) if field.name not in with_code}
    plain_fields["simulator_arguments"] = portable(defined.simulator_arguments)
    target = _target(defined)
    return _Outline(
        plain_fields,
        hooks=[hook for hook in _HOOKS if getattr(defined, hook)],
        program=target if isinstance(target, Program) else None,
    )


def _call_hook(source: HostedObject, hook: str, *arguments: object) -> Any:
    return source.apply(methodcaller(hook, *map(Portable.of, arguments)))


def _find_target(file: str, name: str, module: ModuleType) -> Target:
    return _target(_find(file, name, module))


def _find(file: str, name: str, module: ModuleType) -> Policy | Target:
    offered = _offered(module)
    if not name and len(offered) == 1:
        name = offered[0]
    defined: Policy | Target | None = getattr(module, name, None)
    if not isinstance(defined, Policy) and not callable(defined):
        problem = f"no function or Policy is named {name!r}" if name else f"name the policy, as in {file}:NAME"
        raise InputError(f"{problem}; the file defines {', '.join(offered) or 'none'}", "", file)
    return defined


def _offered(module: ModuleType) -> list[str]:
    """Return the names of the file's functions and policies, or else of its policy classes."""
    functions_and_policies = []
    classes = []
    for name, value in vars(module).items():
        if name.startswith("_"):
            continue
        is_defined_here = getattr(value, "__module__", "") == module.__name__
        if isinstance(value, Policy) or (is_defined_here and inspect.isfunction(value)):
            functions_and_policies.append(name)
        elif is_defined_here and method_of(value):
            classes.append(name)
    return functions_and_policies or classes


def _target(source: Policy | Target) -> Target:
    """Return the user's code, without a `Policy` or a `Guard` around it."""
    target = source.schedule if isinstance(source, Policy) else source
    return target.target if isinstance(target, Guard) else target


def guarded(name: str, source: Policy | Target) -> Policy:
    """Return a policy that runs ``source`` in a `Guard`, and takes the guard's options, such as ``timeout``."""
    inner = source if isinstance(source, Policy) else Policy(name, Guard(name, source))
    parse_accepted(inner.accepts)  # raises InputError now, and not in the middle of a run

    def features_with(options: Mapping[str, object]) -> frozenset[Feature]:
        # Priorities reach every user's policy, so no caveat may say that they are ignored.
        return inner.supported(options) | parse_features(options.get("features", ())) | {Feature.PRIORITY}

    # Engines pass policies on by name. This name is a string that also leads `get_policy` back to the policy.
    label = PolicyName(name)
    label.policy = replace(inner, name=label, schedule=Guard(name, _target(inner)), features_with=features_with)
    return label.policy


def parse_features(given: object) -> frozenset[Feature]:
    """Convert features, their names, a comma-separated list of names, or ``all``. Raises InputError."""
    known = {feature.name.lower(): feature for feature in Feature}
    names = parse_names("feature", given, [*known, "all"])
    # A policy with flavors must also return reservations, which counts cannot express.
    implied = frozenset(Feature) - {Feature.FLAVORS} if "all" in names else frozenset()
    return implied | {known[name] for name in names - {"all"}}
