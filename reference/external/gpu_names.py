"""Refuses a policy that would see no GPUs, because it asks for them under another name.

Manifests name a vendor, as in ``nvidia.com/gpu``, and a table only says ``gpu``. The amount of a name that a request
does not have is 0, so a policy that was written for manifests would quietly treat all gangs of a table alike.
"""

import inspect
import re
from collections.abc import Iterator
from types import CodeType
from typing import Final

from reference.cluster import Cluster
from reference.errors import InputError
from reference.framework.fragmentation import gpu_resource

_OF_A_VENDOR: Final = re.compile(r"[\w.-]+/gpu")


def check_gpu_name(name: str, policy: object, cluster: Cluster) -> None:
    """Raise InputError if the code of a function or class spells only a vendor's name, and the nodes have none."""
    if gpu_resource(cluster.nodes) != "gpu":
        return
    words = set(_words_of(policy, seen=set()))
    vendors = sorted(filter(_OF_A_VENDOR.fullmatch, words))
    stated = {resource for node in cluster.nodes for resource in node.capacity}
    if vendors and stated.isdisjoint(vendors) and words.isdisjoint({"gpu", "/gpu", "gpu_resource"}):
        problem = f"the policy {name} reads {vendors[0]}, but these nodes call their GPUs gpu"
        raise InputError(f"{problem}; use cluster.gpu_resource, or give the nodes {vendors[0]}", "")


def _words_of(value: object, seen: set[int]) -> Iterator[str]:
    """Yield the strings and names in a function or class, and in what it uses of its own module."""
    if id(value) in seen:
        return
    seen.add(id(value))
    if isinstance(value, str):
        yield value
    elif isinstance(value, CodeType):
        yield from value.co_names
        for constant in value.co_consts:
            yield from _words_of(constant, seen)
    elif isinstance(value, tuple | frozenset):
        yield from (each for each in value if isinstance(each, str))
    elif isinstance(value, type):
        for member in vars(value).values():
            yield from _words_of(member, seen)
    elif inspect.isfunction(value):
        for word in list(_words_of(value.__code__, seen)):
            yield word
            used = value.__globals__.get(word)
            if getattr(used, "__module__", value.__module__) == value.__module__:
                yield from _words_of(used, seen)
