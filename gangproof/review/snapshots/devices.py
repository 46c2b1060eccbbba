"""Reduces the attributes of DRA devices to those that describe a kind of device, and those that selectors read."""

import copy
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from reference.manifests.core.device_selectors import DROPPED, SelectorError, members, selects
from reference.manifests.core.devices import NAMES_ATTRIBUTES
from reference.parsing.pruning import REMOVED

_RESULTS: Final = "gangproof.dev"
_WORD: Final = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")
_IDENTIFYING: Final = frozenset({
    "addr", "address", "bdf", "bus", "credential", "guid", "host", "hostname", "ip", "key", "mac", "password", "path",
    "secret", "serial", "sn", "token", "uid", "uri", "url", "uuid", "wwn",
})  # fmt: skip
"""The value of an attribute is dropped if its name has one of these words."""
_DESCRIBING: Final = frozenset({
    "arch", "architecture", "brand", "capability", "category", "class", "driver", "encapsulation", "family", "firmware",
    "gen", "generation", "kind", "manufacturer", "memory", "mode", "model", "product", "profile", "protocol",
    "revision", "series", "size", "sku", "speed", "technology", "tier", "type", "vendor", "version",
})  # fmt: skip
"""Text or a large number is kept only if its name has one of these words."""
_OPAQUE: Final = re.compile(r"[0-9a-f]{12}|(?:[0-9a-f]{2}[:-]){3}|\d+\.\d+\.\d+\.\d+|://|@|[^\W_]{24}", re.IGNORECASE)
"""Text that looks like an identifier, an address or a token, whatever its name."""
_PCI_ID: Final = re.compile(r"(0x)?[0-9a-f]{4}", re.IGNORECASE)
_MAX_PLAIN_NUMBER: Final = 2**16
"""Counts, indexes and PCI IDs are below this. A larger number may be a serial number."""
_Json = dict[str, Any]
_Device = tuple[str, _Json]
"""The driver, and the mapping that has the attributes."""


def is_dra(obj: _Json) -> bool:
    """Return whether an object may have devices or selectors."""
    return obj.get("kind") in ("DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice")


def drop_unread_attributes(objects: Sequence[_Json]) -> None:
    """Drop the values that may identify a device and that no selector names. Their attributes keep their names.

    A selector whose results would change without those values is removed.
    """
    selectors, devices = _selectors(objects), list(_devices(objects))
    before = {expression: _results(expression, devices) for expression in selectors}
    words = set(re.findall(r"\w+", " ".join(selectors)))
    for _, device in devices:
        for name, value in members(device, "attributes").items():
            identifier = name.rpartition("/")[2]
            if identifier not in words and not _describes_a_kind(identifier, value):
                device["attributes"][name] = dict(DROPPED)
    for obj in objects:
        if obj["kind"] == "ResourceSlice":
            obj.setdefault("metadata", {}).setdefault("annotations", {})[NAMES_ATTRIBUTES] = "true"
    for expression, places in selectors.items():
        if _results(expression, devices) != before[expression]:
            for each in places:
                each["expression"] = REMOVED


def _describes_a_kind(name: str, value: object) -> bool:
    words = {word.lower() for word in _WORD.findall(name)}
    is_descriptive = not words.isdisjoint(_DESCRIBING)
    match value:
        case {"bool": bool()}:
            return True
        case _ if not words.isdisjoint(_IDENTIFYING):
            return False
        case {"int": int(number)}:
            return is_descriptive or abs(number) < _MAX_PLAIN_NUMBER
        case {"version": str(text)}:
            return not _OPAQUE.search(text)
        case {"string": str(text)} if "id" in words:
            return _PCI_ID.fullmatch(text) is not None
        case {"string": str(text)}:
            return is_descriptive and not _OPAQUE.search(text)
    return False


def with_selector_results(objects: Mapping[str, list[_Json]]) -> dict[str, list[_Json]]:
    """Replace the attributes of each device by the result of each selector.

    Other names would change what a selector finds with ``matches`` or ``startsWith``.
    """
    copies = {name: [copy.deepcopy(obj) if is_dra(obj) else obj for obj in own] for name, own in objects.items()}
    dra = [obj for own in copies.values() for obj in own if is_dra(obj)]
    selectors, devices = _selectors(dra), list(_devices(dra))
    results = {expression: _results(expression, devices) for expression in selectors}
    for obj in dra:
        obj.get("metadata", {}).get("annotations", {}).pop(NAMES_ATTRIBUTES, None)
    for _, device in devices:
        device.update(attributes={}, capacity={})
    for number, (expression, places) in enumerate(selectors.items()):
        for each in places:
            each["expression"] = f"device.attributes['{_RESULTS}'].selector{number}"
        for (_, device), result in zip(devices, results[expression], strict=True):
            if result is not None:
                device["attributes"][f"{_RESULTS}/selector{number}"] = {"bool": result}
    return copies


def _results(expression: str, devices: Iterable[_Device]) -> list[bool | None]:
    found: list[bool | None] = []
    for driver, device in devices:
        try:
            found.append(selects(expression, driver, device))
        except SelectorError:
            found.append(None)
    return found


def _selectors(objects: Sequence[_Json]) -> dict[str, list[_Json]]:
    """Return each expression with the mappings that hold it."""
    found: dict[str, list[_Json]] = {}
    left: list[Any] = [obj.get("spec") for obj in objects if obj["kind"] != "ResourceSlice"]
    while left:
        match left.pop():
            case {"cel": {"expression": str(expression)} as place} if expression != REMOVED:
                found.setdefault(expression, []).append(place)
            case dict(mapping):
                left += mapping.values()
            case list(elements):
                left += elements
    return found


def _devices(objects: Sequence[_Json]) -> Iterator[_Device]:
    for obj in objects:
        match obj:
            case {"kind": "ResourceSlice", "spec": {"devices": list(listed)} as spec}:
                yield from ((spec.get("driver", ""), each.get("basic") or each) for each in listed)
