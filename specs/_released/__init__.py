"""The bundled specs of version 0.2.0, frozen. With ``legacy=True`` they are those of 0.1, and `v0_3` has later ones.

Files of those releases can name their machine only by a digest, so opening one needs the code that built it. Later
files carry what they need, and there will be no other copy. Do not edit this code: a test pins its digests.

Nothing here depends on today's specs. `sharing` lets a user's variation name today's sorts and enums.
"""

from __future__ import annotations

import importlib
import importlib.util
import inspect
from collections.abc import Callable
from typing import Final, cast

from model.language import Machine

PACKAGES: Final = {
    "autoscaled_gang": "autoscaled_gang",
    "composite": "composite",
    "coscheduling": "coscheduling",
    "gang": "gang",
    "kubernetes": "kubernetes",
    "kubernetes_slice": "kubernetes.slice",
    "kueue": "kueue",
    "predicate_cache": "predicate_cache",
    "ray": "ray",
    "volcano": "volcano",
    "volcano_reclaim": "volcano.reclaim",
    "volcano_slice": "volcano.slice",
    "yunikorn": "yunikorn",
    "yunikorn_current": "yunikorn.current",
    "yunikorn_seed": "yunikorn.seed",
    "yunikorn_slice": "yunikorn.slice",
}
"""The package of each spec function."""

_PACKAGES_OF_THIRD: Final = ("kubernetes", "predicate_cache", "ray", "volcano", "yunikorn")


def frozen_function(name: str) -> Callable[..., Machine]:
    """Return the spec function of version 0.2.0 with this name."""
    module = importlib.import_module(f"{__name__}.{PACKAGES[name]}.machine")
    return cast("Callable[..., Machine]", getattr(module, name))


def function_of_third(package: str, module: str, name: str) -> Callable[..., Machine] | None:
    """Return a spec function of version 0.3.0, or None if it has no copy."""
    if package not in _PACKAGES_OF_THIRD:
        return None
    return getattr(importlib.import_module(f"{__name__}.v0_3.{package}.{module}"), name, None)


def variation_of_third(live: object) -> object | None:
    """Return what one of today's variations, or a module of them, was in version 0.3.0. Anything else gives None."""
    if not (inspect.ismodule(live) or inspect.isfunction(live)):
        return None
    module = live.__name__ if inspect.ismodule(live) else str(live.__module__)
    match module.split("."):
        # The functions in design.py and machine.py select their frozen copies themselves.
        case ["specs", package, name] if package in _PACKAGES_OF_THIRD and name not in ("design", "machine"):
            path = f"{__name__}.v0_3.{package}.{name}"
            if importlib.util.find_spec(path) is not None:
                frozen = importlib.import_module(path)
                return frozen if inspect.ismodule(live) else getattr(frozen, live.__name__, None)
    return None
