"""Drivers of the reference schedulers, for ``fuzz --spec NAME --driver reference``.

That command checks that gangproof's Python version of a scheduler agrees with the scheduler's spec. It works for the
specs ``kubernetes``, ``kueue``, ``ray``, ``predicate_cache`` (Volcano's cache of failed placements), ``volcano``
without preemption, and ``yunikorn`` with its default ``edition=design``.

Unless you set parameters, it runs once with the spec's defaults, and once for each configuration in `scopes`.
``--draws N`` adds random configurations. Every run checks that the spec allows each step. Only the run with the
defaults also checks the spec's properties.

Ray's autoscaler has known faults that abort a round of scaling with an error (see examples/real-ray/README.md), and
the Python version has them too. They need ``drains=true``, ``reconfigure=true`` or ``edition=design`` (Ray 2.48).
With any of these, add ``errors=true``, so that the spec allows the error.
"""

import pkgutil
from collections.abc import Callable
from functools import partial
from typing import Any, Final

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
    driver = _class_for(machine)
    for parameter, value in changed(machine.parameters, machine.defaults).items():
        if parameter not in driver.parameters:
            raise UsageError(
                f"the reference driver of {machine.name} does not support {parameter}={value_text(value)}; "
                f"it supports {', '.join(driver.parameters)}"
            )
    return partial(driver, machine)


def supported_parameters(machine: Machine) -> tuple[str, ...]:
    """Return those that the driver passes on to its scheduler."""
    return tuple(_class_for(machine).parameters)


def _class_for(machine: Machine) -> Any:
    name = machine.name.removesuffix(UNNAMED)
    if name not in _DRIVERS or machine.origin is None or not machine.parameters:
        raise UsageError(f"{machine.name} has no reference driver; give one of these names: {', '.join(_DRIVERS)}")
    return pkgutil.resolve_name(f"{__name__}.{_DRIVERS[name]}")
