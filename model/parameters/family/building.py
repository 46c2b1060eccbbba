"""Builds the machines that a proof for any size is about."""

import functools
from typing import Any

from model.language import Machine
from model.language.machine.relinking import inlined
from model.language.terms.sizes import Opaque, Size
from model.parameters.points import RELOADING, Build


def for_proofs(build: Build) -> Build:
    """``build``, with the auxiliary invariants among the properties, and with definitions written out."""
    if hasattr(build, "is_for_proofs"):
        return build
    machines: dict[tuple[object, ...], Machine] = {}

    @functools.wraps(build)
    def with_auxiliary(**values: Any) -> Machine:
        def build_anew() -> Machine:
            return inlined(build(**values).with_auxiliary(), lambda definition: definition.stage is None)

        if RELOADING.get() or any(isinstance(value, Size | Opaque) for value in values.values()):
            return build_anew()  # the call itself is what is recorded
        # A large spec takes half a second to build, and several phases ask for the same sizes. Only numbers vary.
        numbers = tuple(value for value in values.values() if type(value) in (int, tuple))
        if numbers not in machines:
            machines[numbers] = build_anew()
        return machines[numbers]

    with_auxiliary.is_for_proofs = True  # type: ignore[attr-defined]
    return with_auxiliary
