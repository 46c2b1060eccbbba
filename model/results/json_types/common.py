"""The parts that the JSON of most answers about a spec has: the spec itself, and a verdict for each property.

    {"spec": "gang", "parameters": {"apps": 2},
     "properties": [{"name": "deadlock_free", "kind": "deadlock", "verdict": "holds", "how": "all 144 states", ...}]}

A *cell* is one variable at one index, such as ``held[job1]``. A *trace* is a run that violates a property or reaches a
goal. A verdict is *vacuous* if the property was never put to the test.
"""

from collections.abc import Mapping
from typing import Any, Literal, TypedDict

type OutcomeJson = Literal["holds", "violated", "unknown", "vacuous"]


type StateJson = Mapping[str, Any]
"""The value of each cell: an integer, a boolean, a name, a list (set or channel) or an object (record)."""


class SpecJson(TypedDict):
    """The spec that an answer is about."""

    spec: str
    parameters: Mapping[str, Any]


# A main property is one that the spec marks as its point. Its parts are step properties that state some of its promise.
# A property of kind sometimes is a goal, which holds if some reachable state satisfies it.
class MainJson(TypedDict):
    """A main property. Its verdict includes its parts. If one of kind sometimes holds, it can happen."""

    name: str
    kind: str
    verdict: OutcomeJson
    sentence: str


class PropertyJson(TypedDict):
    """The verdict of one property. how gives the reason in words, and basis is its code."""

    name: str
    kind: str
    verdict: OutcomeJson
    how: str
    basis: str
    trace_length: int | None
