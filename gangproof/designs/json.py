"""The JSON of a trace, which several answers share."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NotRequired, TypedDict

from model.results.json_types.traces import StepJson

if TYPE_CHECKING:
    from model.language import Machine
    from model.results.trace import Trace


def steps_json(trace: Trace | None) -> list[StepJson]:
    """Write the steps of a trace, if there is one."""
    return [] if trace is None else trace.to_json()


class TraceAnswer(TypedDict):
    """The counterexample or the witness of property. A lasso repeats the steps after loop_start."""

    spec: str
    about: str
    loop_start: int | None
    trace: list[StepJson]
    parameters: NotRequired[Mapping[str, Any]]
    property: NotRequired[str]


def trace_answer(machine: Machine, about: str, trace: Trace, property_name: str = "") -> TraceAnswer:
    """Write a trace for ``--trace-format json``."""
    return {
        "spec": machine.name,
        "about": about,
        "loop_start": trace.loop_start,
        "trace": trace.to_json(),
        "parameters": dict(machine.parameters),
        "property": property_name,
    }
