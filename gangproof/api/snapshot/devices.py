"""Reduces the attributes of DRA devices to those that the selectors of the same snapshot need."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from reference.manifests.core.device_selectors import SECTIONS, SelectorError, members, selects
from reference.parsing.pruning import REMOVED

_RESULTS: Final = "gangproof.dev"
_Json = dict[str, Any]
_Device = tuple[str, _Json]
"""The driver, and the mapping that has the attributes."""


def is_dra(obj: _Json) -> bool:
    """Return whether an object may have devices or selectors."""
    return obj.get("kind") in ("DeviceClass", "ResourceClaim", "ResourceClaimTemplate", "ResourceSlice")


def drop_unread_attributes(objects: Sequence[_Json]) -> None:
    """Remove the attributes that no selector names, and any selector whose results would change without them."""
    selectors, devices = _selectors(objects), list(_devices(objects))
    before = {expression: _results(expression, devices) for expression in selectors}
    # The usual classes select by type, and a user may add one later.
    words = {"type", *re.findall(r"\w+", " ".join(selectors))}
    for _, device in devices:
        for section in device.keys() & SECTIONS:
            device[section] = {k: v for k, v in members(device, section).items() if k.rpartition("/")[2] in words}
    for expression, places in selectors.items():
        if _results(expression, devices) != before[expression]:
            for each in places:
                each["expression"] = REMOVED


def with_selector_results(objects: Mapping[str, list[_Json]]) -> dict[str, list[_Json]]:
    """Replace the attributes of each device by the result of each selector.

    Other names would change what a selector finds with ``matches`` or ``startsWith``.
    """
    copies = {name: [copy.deepcopy(obj) if is_dra(obj) else obj for obj in own] for name, own in objects.items()}
    dra = [obj for own in copies.values() for obj in own if is_dra(obj)]
    selectors, devices = _selectors(dra), list(_devices(dra))
    results = {expression: _results(expression, devices) for expression in selectors}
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
