"""Builds ``NAME:design``: a design.py with its own sizes, and with only those variations that are asked for.

The function behind a bundled name has other defaults, and computes with its sizes, so it cannot be proved for every
value. Both apply the variations through the machine.py of the spec.
"""

import inspect
from collections.abc import Callable, Mapping
from importlib import import_module
from typing import Any, Final

from gangproof.runtime.signatures import signature_of
from model.language import Machine
from model.language.terms.parameters import typed_parameters
from specs._support.editions import EDITION, of_edition
from specs._support.parameters import shown
from specs.registry import SpecFunction

_HALVES: Final = "worker groups divide a fixed number of instances between them"
_UNEQUAL_PODS: Final = "unequal pods are a machine of their own"
_NO_VARIATIONS: Final = {
    ("volcano", "layout"): "a layout fixes every size and value",
    ("ray", "types"): _HALVES,
    ("ray", "max_nodes"): _HALVES,
    ("ray", "request_resources"): "design.py calls it largest_request",
    ("kubernetes", "requests"): _UNEQUAL_PODS,
    ("kubernetes", "scoring"): _UNEQUAL_PODS,
    ("predicate_cache", "repaired"): "in design.py, the repair is annotation=replica_type, which is the default",
}


def why_no_variation(name: str, parameter: str) -> str:
    """Say why ``NAME:design`` lacks a parameter of ``NAME``."""
    return _NO_VARIATIONS.get((name, parameter), "it belongs to edition=current, which is a machine of its own")


def varied_design(name: str) -> SpecFunction:
    """Return a spec function with the parameters of the spec's ``design`` and of its ``with_variations``."""
    module = import_module(f"specs.{name}.machine")

    def design(**given: Any) -> Machine:
        values = of_edition(design, given)
        document = _call(module.design, values)
        return _call(module.with_variations, {**values, "document": document})

    switches = typed_parameters(module.with_variations).values()
    parameters = typed_parameters(module.design)
    parameters |= {switch.name: switch for switch in switches if switch.default is not switch.empty}
    design.__signature__ = inspect.Signature(list(parameters.values()))  # type: ignore[attr-defined]
    return design


def _call(function: Callable[..., Machine], values: Mapping[str, Any]) -> Machine:
    return function(**{name: values[name] for name in signature_of(function).parameters})


def varying_parameters(name: str, values: Mapping[str, Any]) -> dict[str, Any]:
    """Return those of these parameters of a spec that ask for more than an edition and the sizes of its design.py."""
    module = import_module(f"specs.{name}.machine")
    sizes = signature_of(module.design).parameters
    as_designed = of_edition(getattr(module, name), {}) | of_edition(varied_design(name), {})
    switches = (values.keys() & as_designed.keys()) - {EDITION, *sizes}
    return {key: shown(values[key]) for key in sorted(switches) if shown(values[key]) != shown(as_designed[key])}
