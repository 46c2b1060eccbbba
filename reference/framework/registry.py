"""Finds the policy that a user means, such as ``volcano``, ``mine.py:place``, ``exec:./scheduler`` or a function.

A bundled policy is listed here with its location, and its module is imported only on first use, so that a command loads
just the schedulers that it runs. Any other policy is wrapped in a guard, which reports a crash, a hang or an invalid
placement as the user's error.

Callers pass policies around by name, and look them up again later. A user's function is in no table, so its name is a
``PolicyName``: a string that carries the guarded policy in its attribute ``policy``. For example, after
``policy = get_policy(my_function)``, ``policy.name`` prints as "my_function", and ``get_policy(policy.name)`` finds it.
"""

import pkgutil
import re
from collections.abc import Callable
from dataclasses import replace
from typing import Any, Final, cast

from reference.errors import InputError
from reference.framework.options import unknown_name
from reference.framework.policy import Policy, PolicyLike, PolicyName

EXEC: Final = "exec:"

_HEURISTICS = [
    rule + order for rule in ("first-fit", "best-fit", "dot-product") for order in ("", "-by-size", "-by-density")
]
_GPU_RULES = ["fgd", "gpu-best-fit", "gpu-dot-product", "gpu-random"]

# By name, the `module:attribute` of a `Policy`, or of a function that makes one from the name.
_LOCATIONS: dict[str, str] = {
    "yunikorn": "reference.schedulers.yunikorn.policy:DESIGN",
    "yunikorn-current": "reference.schedulers.yunikorn.current.policy:CURRENT",
    "volcano": "reference.schedulers.volcano.policy:POLICY",
    "kubernetes": "reference.schedulers.kubernetes.policy:POLICY",
    "kueue": "reference.schedulers.kueue.policy:POLICY",
    **dict.fromkeys(_HEURISTICS, "reference.schedulers.heuristics:policy"),
    **dict.fromkeys(_GPU_RULES, "reference.schedulers.gpu_sharing:policy"),
}
# The code that loads and guards a user's policy depends on the readers and the validator, so it too is imported only on
# first use.
_LOADER: Final = "reference.external.loading"
_GUARD: Final = "reference.external.guard:Guard"
_RESERVED: Final = ("ray", "all", "optimal")
"""Names that commands accept or print beside those of policies."""
_BUNDLED: Final = frozenset(_LOCATIONS)
"""The names that ship with the project. ``register`` adds later names only to ``_LOCATIONS``."""


def register(name: str, location: str) -> None:
    """Add a policy. ``location`` is ``module:attribute`` of a ``Policy``, or of a function from the name to one."""
    if name in _LOCATIONS and _LOCATIONS[name] != location:
        raise ValueError(f"policy {name!r} is already registered")
    _LOCATIONS[name] = location


def policy_names() -> tuple[str, ...]:
    """Return the names of all policies, without importing any."""
    return tuple(_LOCATIONS)


def is_external(name: str) -> bool:
    """Return whether ``name`` is ``FILE.py:NAME``, ``exec:COMMAND`` or the name of a policy that is already loaded."""
    is_python_file = re.search(r"\.py(:[^:/]*)?$", name) is not None  # ``:NAME`` may be left out
    return isinstance(name, PolicyName) or name.startswith(EXEC) or is_python_file


def unknown_policy(name: str, *more: str) -> InputError:
    """Return the error for a policy that does not exist. ``more`` are other names that the caller accepts."""
    error = unknown_name("policy", name, [*dict.fromkeys((*_LOCATIONS, *more)), "FILE.py:NAME", "exec:COMMAND"])
    if name == "greedy":
        error.message += ". Many of these are greedy; for the simplest, write --policy first-fit"
    if name == "optimal":
        error.message += ". gangproof place computes the optimum, and gangproof compare always includes it"
    return error


def get_policy(name: PolicyLike) -> Policy:
    """Return a policy. Raises InputError if there is none.

    Unless the policy is bundled, its ``schedule`` and ``run`` raise ``PolicyError`` if it crashes, hangs or returns an
    invalid placement. Its ``name`` is accepted by this function again.
    """
    if isinstance(name, PolicyName):
        return name.policy
    if isinstance(name, str) and name in _LOCATIONS:
        policy = _import_policy(name)
        return policy if name in _BUNDLED else _guard_registered(name, policy)
    if isinstance(name, Policy) or callable(name):
        guarded = pkgutil.resolve_name(f"{_LOADER}:guarded")
        return cast(Policy, guarded(_label_of(name), name))
    if is_external(str(name)):
        load = pkgutil.resolve_name(f"{_LOADER}:load")
        return cast(Policy, load(str(name)))
    raise unknown_policy(name)


def _import_policy(name: str) -> Policy:
    found: Policy | Callable[[str], Policy] = pkgutil.resolve_name(_LOCATIONS[name])
    return found if isinstance(found, Policy) else found(name)


def _guard_registered(name: str, policy: Policy) -> Policy:
    """Wrap a policy that a user has added with `register`. Its own name may differ from the registered ``name``."""
    guard_class = pkgutil.resolve_name(_GUARD)
    guard = guard_class(name, policy.schedule, is_registered=True)
    own_name = PolicyName(policy.name)
    own_name.policy = replace(policy, name=own_name, schedule=guard)
    return own_name.policy


def _label_of(given: Policy | Callable[..., object]) -> str:
    """Return the name under which a user's object or function appears in answers."""
    label = given.name if isinstance(given, Policy) else getattr(given, "__name__", type(given).__name__)
    # Callers recognise bundled policies by name, so a user's policy must not take such a name or a reserved one.
    return f"{label} (custom)" if label in (*_LOCATIONS, *_RESERVED) else label


def without_validation(name: str) -> str:
    """Return a name for the same policy, whose guard lets an invalid placement pass instead of raising an error.

    It is for a caller that validates the placement itself. A bundled policy has no guard, and keeps its name.
    """
    if not isinstance(name, PolicyName) and name in _BUNDLED:
        return name
    policy = get_policy(name)
    guard: Any = policy.schedule  # a `Guard`, which is a dataclass that can be called like the policy
    lenient = PolicyName(name)
    lenient.policy = replace(policy, schedule=replace(guard, validates=False))
    return lenient
