"""All policies by name. A policy's module is imported when the policy is first used."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TypeVar

from reference.framework.options import unknown_name
from reference.framework.policy import Policy

T = TypeVar("T")

_HEURISTICS = [
    rule + order for rule in ("first-fit", "best-fit", "dot-product") for order in ("", "-by-size", "-by-density")
]
_GPU_RULES = ["fgd", "gpu-best-fit", "gpu-dot-product", "gpu-random"]

_LOCATIONS: dict[str, str] = {
    "yunikorn": "reference.schedulers.yunikorn.policy:DESIGN",
    "yunikorn-current": "reference.schedulers.yunikorn.policy:CURRENT",
    "volcano": "reference.schedulers.volcano.policy:POLICY",
    "kubernetes": "reference.schedulers.kubernetes.policy:POLICY",
    "kueue": "reference.schedulers.kueue:POLICY",
    **dict.fromkeys(_HEURISTICS, "reference.schedulers.heuristics:policy"),
    **dict.fromkeys(_GPU_RULES, "reference.schedulers.gpu_sharing:policy"),
}


def register(name: str, location: str) -> None:
    """Add a policy. ``location`` is ``module:attribute`` of a ``Policy``, or of a function from the name to one."""
    if _LOCATIONS.setdefault(name, location) != location:
        raise ValueError(f"policy {name!r} is already registered")


def policy_names() -> tuple[str, ...]:
    """Return the names of all policies, without importing any."""
    return tuple(_LOCATIONS)


def get_policy(name: str) -> Policy:
    """Return the policy called ``name``. Raises InputError if there is none."""
    if name not in _LOCATIONS:
        raise unknown_name("policy", name, _LOCATIONS)
    found: Policy | Callable[[str], Policy] = pkgutil.resolve_name(_LOCATIONS[name])
    return found if isinstance(found, Policy) else found(name)


class RegistryView(Mapping[str, T]):
    """A read-only mapping from policy names to one aspect of each policy."""

    def __init__(self, aspect: Callable[[Policy], T], names: Iterable[str] | None = None) -> None:
        self._aspect = aspect
        self._names = _LOCATIONS.keys() if names is None else tuple(names)

    def __getitem__(self, name: str) -> T:
        if name not in self._names:
            raise KeyError(name)
        return self._aspect(get_policy(name))

    def __iter__(self) -> Iterator[str]:
        return iter(self._names)

    def __len__(self) -> int:
        return len(self._names)

    def copy(self) -> dict[str, T]:
        """Return a dictionary. This and ``|`` are what a ``MappingProxyType`` adds to a mapping."""
        return dict(self)

    def __or__(self, other: Mapping[str, T]) -> dict[str, T]:
        return {**self, **other}

    def __ror__(self, other: Mapping[str, T]) -> dict[str, T]:
        return {**other, **self}
