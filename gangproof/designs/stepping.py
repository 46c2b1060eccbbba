"""Lists a spec, and steps through it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from types import EllipsisType
from typing import TypedDict

from gangproof.designs.specs import Spec, current_machine, machine
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Code, Hint
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.diagnostic import DiagnosticJson, diagnostics_json
from gangproof.runtime.errors import UsageError
from model.explain.listing import Listing, listing
from model.explain.stepping import Run
from model.results.json_types.common import SpecJson
from model.results.trace import Trace
from model.results.verdict import PropertyVerdict
from specs._support.subjects import subject_of

_LEGEND = (
    "A sort is a kind of thing, such as gangs or nodes. An action can happen when all its `require` lines are true, "
    "and then makes its assignments. A property marked `always` must be true in every state"
)


class DeclarationJson(TypedDict):
    """A sort, enum, constant, variable, action, property or helper. at is its file and line."""

    kind: str
    name: str
    head: str
    doc: str
    lines: Sequence[str]
    at: str | None


class ShowAnswer(SpecJson):
    """A spec as it is built for its parameters."""

    parts: list[DeclarationJson]
    warnings: Sequence[str]
    diagnostics: Sequence[DiagnosticJson]


def show_answer(result: Listing) -> ShowAnswer:
    """Write the answer of ``show``."""
    parts: list[DeclarationJson] = [
        {
            "kind": p.kind,
            "name": p.name,
            "head": p.head,
            "doc": p.doc,
            "lines": p.lines,
            "at": str(p.at) if p.at else None,
        }
        for p in result.parts
    ]
    return {
        "spec": result.spec,
        "parameters": result.parameters,
        "parts": parts,
        "warnings": list(map(str, result.warnings)),
        "diagnostics": diagnostics_json(result.warnings),
    }


@dataclass(frozen=True, slots=True)
class Shown(Answer, Listing):
    """The parts of a machine. ``result[name]`` is one action or property, with its helpers."""

    json_format = Json("show", show_answer)

    def document(self) -> Iterator[Block]:
        """Yield the listing, and how to read it."""
        yield Code(self.text())
        yield Hint(command=_LEGEND)

    def __repr__(self) -> str:
        return str(self)


def show(spec: Spec, /, **parameters: object) -> Shown:
    """List the variables, actions and properties of a spec, as they are built for the given parameters.

    Parameters are replaced by their values, and code that those values switch off is left out.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A listing. Print it to read it.

        - ``result[name]``: One action or property, with the helper functions that it calls
        - ``parts``: The spec's declarations, each with its ``name``, its ``lines`` of code, and a ``kind`` such as
          ``"action"``

    Example:
        >>> listing = gangproof.show("reservation")
        >>> [part.name for part in listing.parts if part.kind == "action"][:3]
        ['submit', 'admit', 'reserve']
    """
    built = machine(spec, **parameters)
    return Shown(**fields_of(replace(listing(built), about=subject_of(built))))


def run(
    spec: Spec,
    trace: Trace | PropertyVerdict | EllipsisType | None = ...,
    /,
    *,
    step: int | None = None,
    start: str | None = None,
    **parameters: object,
) -> Run:
    """Step through a spec by hand, from its initial state or from a counterexample.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        trace: A run to start from, such as ``check(spec)[name].trace``. It may be a counterexample of another version
            of the spec. By default, the run starts in the initial state.
        step: Start after this step of ``trace``, and not at its end.
        start: If the spec has several initial states, a condition that selects one.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A run, which is a sequence of steps. Its methods leave the run itself unchanged.

        - ``do(action, *arguments)``: The run with one more step
        - ``at(step)``: The run up to an earlier step
        - ``enabled()``: The steps that can happen next
        - ``why_not(action, *arguments)``: Why a step cannot happen next
        - ``value(expression)``: The value of an expression in the last state
        - ``expect(condition)``: Asserts that a condition is true in the last state
        - ``explore()``: In a notebook, a button for each possible step
        - ``state``: The values of the variables in the last state
        - ``trace``: The steps so far
        - ``violated``: The properties that the last state or step violates

    Example:
        >>> run = gangproof.run("reservation").do("submit", "app1").do("admit", "app1")
        >>> run.state["phase[app1]"]
        'RESERVING'
    """
    built = current_machine(spec, **parameters)
    if isinstance(trace, PropertyVerdict):
        if trace.trace is None:
            raise UsageError(f"there is no run to step through for {trace.name} ({trace.outcome.value}: {trace.how})")
        trace = trace.trace
    if trace is None:
        raise UsageError("the trace is None, as for a property that holds; to begin at the start, give no trace")
    if trace is ...:
        if step is not None:
            raise UsageError("`step` needs a trace")
        return Run.start(built, start)
    if not isinstance(trace, Trace):
        raise UsageError(f"expected a trace, such as check(spec)[name].trace, not {type(trace).__name__}")
    if start is not None:
        raise UsageError("`start` cannot be combined with a trace")
    return Run.following(built, trace, step)
