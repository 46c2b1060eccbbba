"""Answers ``prove --any`` for a spec of which no proof for any size is possible, by a search for violations.

The search is that of ``check --draws``. It keeps to the parameters that the proof would have claimed, so a VIOLATED
means the same as after a proof.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from gangproof.designs.check.api import check
from gangproof.designs.repeating import command_for_draws
from gangproof.designs.specs import Instance
from gangproof.runtime.arguments import value_text
from gangproof.runtime.deadline import Deadline
from model.language.terms.properties import DEADLOCK_FREE, NO_FAULT
from model.parameters.shape import Shape
from model.parameters.tuples import is_numeric
from model.prove.any_size.prover import claims_of
from model.results.proof import Claimed, Method, Notice, Proof, Search
from model.results.trace import in_steps
from model.results.verdict import Outcome, PropertyVerdict, ScopeVerdict, Verdict
from model.results.wording import format_values
from specs._support.families import SpecFamily

_DRAWS: Final = 100
"""Few, because the user has asked for a proof and not for a long search."""
_MORE_DRAWS: Final = 1_000
"""For the longer search that the answer suggests."""
_MAX_STATES: Final = 1_000_000
"""At the given sizes. Those of a proof may well be too large for a complete search."""


@dataclass(frozen=True, slots=True)
class Refusal:
    """``why`` no proof was tried, the result of the ``search`` in its place, and the ``command`` for a longer one."""

    why: str
    search: Verdict
    command: str


def search_instead(
    family: SpecFamily, names: Sequence[str], why: str, deadline: Deadline, tell: Callable[[str], None]
) -> tuple[Proof, Refusal]:
    """Return the answer for the properties ``names``, which are UNKNOWN for the reason ``why`` unless violated."""
    assert family.instance is not None
    machine = family.machine
    kinds = claims_of(machine.with_auxiliary(), machine.with_parts(names))
    tell(Notice(f"nothing can be proved: {why}. Now searching only for a counterexample."))

    fixed = _fixed_parameters(family)
    instance = _keeping(family.instance, {name: value for name, value in fixed.items() if is_numeric(value)})
    auxiliary = {claim.name for claim in machine.auxiliaries}  # only the prover reads these
    selected = [name for name in names or kinds if name not in auxiliary]
    verdict = check(
        instance,
        only=selected,
        draws=_DRAWS,
        max_states=_MAX_STATES,
        time_limit=deadline.left and round(deadline.left, 1),  # its message shows the number
        stop=deadline.stop,
        draw_progress=tell,
    )

    command = command_for_draws(instance, selected if names else (), _MORE_DRAWS)
    advice = f"Search further with {command}"
    claimed = {
        name: Claimed(PropertyVerdict(name, kind, Outcome.UNKNOWN, why), seconds=deadline.spent, advice=advice)
        for name, kind in kinds.items()
    }
    # A scope may set a parameter that the proof would not claim. As in `check`, a faulty step always counts.
    for part in reversed(verdict.scopes):  # so that the first scope with a violation gives the trace
        if all(fixed.get(name, value) == value for name, value in part.scope.parameters.items()):
            claimed |= _violations(part, (*kinds, *NO_FAULT), deadline.spent)
    declared = [*(claim.name for claim in machine.properties if not claim.is_generated), DEADLOCK_FREE]
    proof = Proof(
        machine.name,
        machine.parameters,
        tuple(claimed.values()),
        left_out=tuple(name for name in declared if name not in claimed),
        length=-1,  # no bounded search has run
        seconds=deadline.spent,
        warnings=verdict.warnings,
    )
    return proof, Refusal(why, verdict, command)


def _fixed_parameters(family: SpecFamily) -> dict[str, object]:
    """Those that are neither open nor the size of a sort."""
    sizes = Shape(family.build, family.parameters, family.machine, plain=True).free_sizes
    return {name: value for name, value in family.parameters.items() if name not in (*family.any_values, *sizes)}


def _keeping(instance: Instance, values: dict[str, object]) -> Instance:
    """Draws and scopes leave a parameter alone if it is given."""
    added = [f"{name}={value_text(value)}" for name, value in values.items() if name not in instance.values]
    return instance.given([*instance.assignments, *added], values | instance.values) if added else instance


def _violations(part: ScopeVerdict, names: Collection[str], seconds: float) -> dict[str, Claimed]:
    coverage = part.verdict.coverage
    parameters: dict[str, Any] = dict(part.scope.parameters)
    search = Search(parameters, coverage.distinct_states, coverage.complete)
    where = f" with {format_values(search.parameters)}" if search.parameters else ""
    found = {}
    for result in part.verdict.properties:
        if result.outcome is Outcome.VIOLATED and result.name in names:
            told = replace(result, how=f"violated after {in_steps(len(result.trace or ()))}{where}")
            found[result.name] = Claimed(told, Method.EXPLORED, seconds=seconds, found_by=search)
    return found
