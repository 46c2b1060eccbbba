"""Reads PriorityClasses and Kueue's WorkloadPriorityClasses."""

from collections.abc import Iterable
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.core.objects import Object, as_sent, by_name
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field

_BUILT_IN: Final = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
_LARGEST: Final = 2**31


class Priorities:
    """Resolves priority classes. ``classes`` has the objects of each kind."""

    def __init__(self, classes: Iterable[Iterable[Object]], diagnostics: Diagnostics) -> None:
        self._diagnostics = diagnostics
        self._values = {("PriorityClass", name): value for name, value in _BUILT_IN.items()}
        defaults: list[tuple[int, str]] = []
        self._never_preempt: set[str] = set()
        for name, each in (pair for kind in classes for pair in by_name(kind, namespaced=False).items()):
            value = self._values[each.kind, name] = number(each.field.need("value", "the priority, a whole number"))
            is_default = each.field.optional("globalDefault", Field.boolean, False)
            if is_default:
                defaults.append((value, name))
            if each.field.optional("preemptionPolicy", Field.string, "") == "Never":
                self._never_preempt |= {name, ""} if is_default else {name}
        self._default, self.default_class = min(defaults, default=(0, ""))  # the API server takes the lowest

    def value(self, *specs: Field | None) -> int:
        """Return the priority of the first spec that states one, or the default."""
        for spec in specs:
            if spec is not None and (stated := self.of(spec)) is not None:
                return stated
        return self._default

    def can_preempt(self, spec: Field) -> bool:
        """Return False if the spec or its class has ``preemptionPolicy: Never``."""
        if policy := spec.optional("preemptionPolicy", Field.string, ""):
            return policy != "Never"
        return spec.optional("priorityClassName", Field.string, "") not in self._never_preempt

    def of(self, spec: Field) -> int | None:
        """Return the priority that a spec states by number or by class, if any."""
        if type(value := spec.mapping().get("priority")) is int and abs(value) <= _LARGEST:
            return value
        stated = spec.get("priority")
        if stated is not None:
            return number(stated)
        name = spec.get("priorityClassName")
        return self.named(name) if name else None

    def named(self, name: Field, kind: str = "PriorityClass") -> int:
        """Return the value of a class, or the default with a caveat if the class is not in the input."""
        text = name.string()
        if (kind, text) in self._values:
            return self._values[kind, text]
        if text:
            assumed = f"{kind} {text!r} is not in the input, so gangproof assumes priority {self._default}"
            self._diagnostics.caveat(name, Caveat(f"{kind} {text}", assumed, effects=Effect.ASSUMES))
        return self._default

    @property
    def default(self) -> int:
        """The priority of a pod without a class."""
        return self._default


def number(field: Field) -> int:
    """Read a priority."""
    return as_sent(field).integer(-_LARGEST, _LARGEST, "a priority, a whole number of 32 bits")
