"""Drivers of the reference schedulers, for ``fuzz --spec NAME --driver reference``."""

from __future__ import annotations

import pkgutil
from collections.abc import Callable
from functools import partial
from typing import Final

from gangproof.runtime.arguments import value_text
from gangproof.runtime.errors import UsageError
from model.language import Machine
from model.language.variations.variation import UNNAMED
from model.results.verdict import changed

REFERENCE: Final = "reference"

_DRIVERS: Final = {
    "yunikorn": "yunikorn:YuniKornDriver",
    "ray": "ray:RayDriver",
    "volcano": "volcano:VolcanoDriver",
    "predicate_cache": "volcano:PredicateCacheDriver",
    "kubernetes": "kubernetes:KubernetesDriver",
    "kueue": "kueue:KueueDriver",
}


def reference_driver(machine: Machine) -> Callable[[], object]:
    """Return the driver for a bundled spec. Raises UsageError for a parameter that it cannot give its scheduler."""
    name = machine.name.removesuffix(UNNAMED)
    if name not in _DRIVERS or machine.origin is None or not machine.parameters:
        raise UsageError(f"{machine.name} has no reference driver; give one of these names: {', '.join(_DRIVERS)}")
    driver = pkgutil.resolve_name(f"{__name__}.{_DRIVERS[name]}")
    for parameter, value in changed(machine.parameters, machine.defaults).items():
        if parameter not in driver.parameters:
            raise UsageError(
                f"the reference driver of {name} does not support {parameter}={value_text(value)}; "
                f"it supports {', '.join(driver.parameters)}"
            )
    return partial(driver, machine)
