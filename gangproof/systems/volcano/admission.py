"""The rules of Volcano's queue webhook. It applies them whichever plugins the scheduler uses.

Source: volcano-sh/volcano at ed72c7c8, pkg/webhooks/admission/queues/validate.
"""

from collections.abc import Iterator

from gangproof.systems.remedies.base import Objects
from reference.cluster import Resources, total
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.templates import at, section, text_at
from reference.parsing.roots import value_field

_SHARES = {"deserved": ("deserved",), "guarantee": ("guarantee", "resource")}


def refusals(objects: Objects, key: tuple[str, str]) -> Iterator[str]:
    """Yield the name of each rule that the object ``key`` violates."""
    kind, name = key
    if kind != "Queue":
        return
    queues = {own: value_field(value) for (kind, own), value in objects.items() if kind == "Queue"}
    parents = {own: text_at(each, "spec", "parent") for own, each in queues.items() if own != "root"}

    def amounts(queue: str, *path: str) -> Resources:
        return kubernetes_resources(at(queues[queue], "spec", *path))

    def ancestors(queue: str) -> list[str]:
        found: list[str] = []
        while (queue := parents.get(queue, "")) in parents and queue not in found:
            found.append(queue)
        return found

    capability, deserved = amounts(name, "capability"), amounts(name, "deserved")
    yield from (
        f"guarantee above deserved: {r}"
        for r, n in amounts(name, *_SHARES["guarantee"]).items()
        if n > deserved.get(r, -1)
    )
    yield from (f"deserved above capability: {r}" for r, n in deserved.items() if n > capability.get(r, n))
    # These two refuse any change, so their names include the values.
    if text_at(queues[name], "status", "state") in ("Closing", "Unknown"):
        yield f"neither open nor closed: {section(queues[name], 'spec').value}"
    if name == "root":
        yield f"the resources of root: {capability, deserved, amounts(name, *_SHARES['guarantee'])}"
        return
    for resource, amount in capability.items():
        if amount > next(filter(None, (amounts(q, "capability").amount(resource) for q in ancestors(name))), amount):
            yield f"capability above an ancestor's: {resource}"
        if any(amounts(q, "capability").amount(resource) > amount for q in parents if name in ancestors(q)):
            yield f"capability below a descendant's: {resource}"
    for parent in (name, *ancestors(name)[:1]):
        for share, path in _SHARES.items():
            below, own = total(amounts(q, *path) for q in parents if parents[q] == parent), amounts(parent, *path)
            yield from (f"{share} of the children above {parent}: {r}" for r, n in below.items() if n > own.amount(r))
