"""Answers ``prove --any`` for a spec with a scheduling cycle, which means one with `in_order`, `then` or `local`.

`model.prove.any_value` proves its safety properties for every value, but only at a few numbers of elements. So the
search of ``check --draws`` follows, and looks for a fault at other sizes, or in what was not proved. It varies only
the parameters that the user has asked about, so a VIOLATED means the same as after a proof for any size.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import Any, Final

from gangproof.designs.check.api import check
from gangproof.designs.excluding import own_parameters
from gangproof.designs.repeating import command_for_draws, command_for_ranges
from gangproof.designs.specs import Instance
from gangproof.runtime.arguments import value_text
from gangproof.runtime.deadline import Deadline
from model.language import Machine
from model.language.terms.properties import DEADLOCK_FREE, NO_FAULT
from model.parameters.points import Build
from model.parameters.shape import Shape
from model.parameters.tuples import is_numeric
from model.prove.any_value.prover import Question, prove_any_value
from model.prove.any_value.violations import violation_row
from model.results.claimed import Claimed, SearchElsewhere
from model.results.doubts import hidden_deadlocks
from model.results.proof import Proof
from model.results.verdict import Outcome, Verdict
from specs._support.building import builder
from specs._support.families import SpecFamily
from specs._support.forwarding import may_derive_defaults

_DRAWS: Final = 40
"""About ten seconds. The user has asked for a proof, and not for a long search."""
_DRAWS_WITHOUT_PROOF: Final = 5
"""If nothing is proved, the user should soon hear that `check` is the right command."""
_MORE_DRAWS: Final = 1_000
"""For the longer search that the answer suggests."""
_MAX_STATES: Final = 1_000_000
"""At the given sizes. Those of a proof may well be too large for a complete search."""


@dataclass(frozen=True, slots=True)
class BeyondProof:
    """What is known outside a proof at fixed sizes, and the commands that look further."""

    search: Verdict | None
    """That of the draws, unless a violation or the time limit came first."""
    command: str
    """For more draws."""
    liveness: tuple[str, ...]
    """The selected liveness properties that were not seen to be violated."""
    liveness_command: str


def prove_at_fixed_sizes(
    family: SpecFamily,
    names: Sequence[str],
    *,
    are_values_named: bool,
    effort: int,
    deadline: Deadline,
    tell: Callable[[str], None],
) -> Proof:
    """Prove the properties ``names``, or all safety properties."""
    assert family.instance is not None
    machine = family.machine.with_auxiliary()
    question = Question(
        build=build_from_numbers(family.instance),
        values=numeric_parameters(family),
        machine=machine,
        properties=machine.with_parts(names),
        numbers=family.any_values,
        are_required=are_values_named,
    )
    return prove_any_value(question, deadline, tell, effort)


def search_beyond(
    family: SpecFamily, names: Sequence[str], proof: Proof, *, deadline: Deadline, tell: Callable[[str], None]
) -> tuple[Proof, BeyondProof]:
    """Search other sizes for violations of the properties ``names``, and add those to their ``proof``."""
    assert family.instance is not None
    instance = _keeping(family.instance, _fixed_parameters(family))
    auxiliary = {claim.name for claim in family.machine.auxiliaries}  # only the prover reads these
    selected = [name for name in names or [row.name for row in proof.properties] if name not in auxiliary]
    unviolated = [name for name in selected if proof[name].outcome is not Outcome.VIOLATED]
    search = None
    if _is_worth_drawing(proof, unviolated, deadline):
        draws = _DRAWS_WITHOUT_PROOF if proof.any_size is None else _DRAWS
        search = _draw(instance, unviolated, draws, deadline, tell)
        proof = _with_violations(proof, search, deadline.spent)

    answered = {row.name: row.outcome for row in proof.properties}
    of_liveness = [claim.name for claim in family.machine.properties if claim.kind.is_liveness]
    liveness = tuple(name for name in of_liveness if answered.get(name) is Outcome.UNKNOWN)
    beyond = BeyondProof(
        search=search,
        command=command_for_draws(instance, selected if names else (), _MORE_DRAWS),
        liveness=liveness,
        liveness_command=_liveness_command(instance, liveness, search),
    )
    return replace(proof, seconds=deadline.spent), beyond


def _draw(
    instance: Instance, names: Sequence[str], draws: int, deadline: Deadline, tell: Callable[[str], None]
) -> Verdict:
    return check(
        instance,
        only=names,
        draws=draws,
        max_states=_MAX_STATES,
        coverage=False,
        time_limit=deadline.left and max(0.1, round(deadline.left, 1)),  # its message shows the number
        stop=deadline.stop,
        draw_progress=tell,
    )


def build_from_numbers(instance: Instance) -> Build:
    """The spec as a function of its numeric parameters, with the auxiliary invariants among its properties."""
    build = builder(instance, implicit={})

    def with_numbers(**numbers: Any) -> Machine:
        return build(**{**instance.values, **numbers}).with_auxiliary()

    return with_numbers


def numeric_parameters(family: SpecFamily) -> dict[str, Any]:
    """The value of each numeric parameter, except for those whose defaults the spec computes from the others."""
    assert family.instance is not None
    values = {name: value for name, value in family.parameters.items() if is_numeric(value)}
    if not may_derive_defaults(family.instance.written):
        return values
    derived = Shape(family.build, family.parameters, family.machine, plain=True).derived
    for name in values:  # a variation may pass another default than the signature of its base has
        actual = family.machine.parameters.get(name, values[name])
        values[name] = tuple(actual) if isinstance(actual, list) else actual
    return {name: value for name, value in values.items() if name not in derived and is_numeric(value)}


def _is_worth_drawing(proof: Proof, unviolated: Sequence[str], deadline: Deadline) -> bool:
    """After a violation, draws are only for what is still unknown."""
    if not unviolated or deadline.left == 0 or deadline.stop():
        return False
    if any(row.name in NO_FAULT and row.outcome is Outcome.VIOLATED for row in proof.properties):
        return False
    return proof.outcome is not Outcome.VIOLATED or any(proof[name].outcome is Outcome.UNKNOWN for name in unviolated)


def _fixed_parameters(family: SpecFamily) -> dict[str, object]:
    """Those that are neither open nor the size of a sort."""
    others = {name: value for name, value in family.parameters.items() if name not in family.any_values}
    if not any(map(is_numeric, others.values())):
        return others
    sizes = Shape(family.build, family.parameters, family.machine, plain=True).free_sizes
    return {name: value for name, value in others.items() if name not in sizes}


def _keeping(instance: Instance, fixed: Mapping[str, object]) -> Instance:
    """Give those among ``fixed`` that a draw or a scope could change. Both leave a parameter alone if it is given."""
    switches = {*own_parameters(instance), *(name for scope in instance.machine.scopes for name in scope.parameters)}
    values = {
        name: value
        for name, value in fixed.items()
        if is_numeric(value) or (name in switches and isinstance(value, bool | Enum))
    }
    added = [f"{name}={value_text(value)}" for name, value in values.items() if name not in instance.values]
    return instance.given([*instance.assignments, *added], values | instance.values) if added else instance


def _with_violations(proof: Proof, search: Verdict, seconds: float) -> Proof:
    """A violation at any size overrules a proof at some. As in `check`, a faulty step counts whatever is selected."""
    rows = {claimed.verdict.name: claimed for claimed in proof.claimed}
    unselected: dict[str, Claimed] = {}
    for part in search.scopes:
        coverage = part.verdict.coverage
        drawn: dict[str, Any] = dict(part.scope.parameters)
        found_by = SearchElsewhere(drawn, coverage.distinct_states, coverage.complete)
        for result in (*part.verdict.properties, *part.verdict.selection.left_out):
            if result.outcome is not Outcome.VIOLATED:
                continue
            if result.name not in (*rows, *NO_FAULT):
                unselected.setdefault(result.name, violation_row(result, found_by, seconds))
            elif result.name not in rows or rows[result.name].outcome is not Outcome.VIOLATED:
                rows[result.name] = violation_row(result, found_by, seconds)
    # A deadlock that may be hidden concerns only the claim that there is none.
    hidden = hidden_deadlocks(search.warnings)
    if hidden and DEADLOCK_FREE in rows and rows[DEADLOCK_FREE].outcome is Outcome.HOLDS:
        rows[DEADLOCK_FREE] = rows[DEADLOCK_FREE].withdrawn(str(hidden[0]))
    # A crash or a likely slip at other sizes counts as a violation there would, so no warning becomes a note.
    warnings = [warning for warning in search.warnings if warning not in (*proof.warnings, *hidden)]
    return replace(
        proof,
        claimed=tuple(rows.values()),
        warnings=(*proof.warnings, *warnings),
        searched=replace(proof.searched, violated_beside=tuple(unselected.values())),
    )


def _liveness_command(instance: Instance, liveness: Sequence[str], search: Verdict | None) -> str:
    """The `check` of every small value, if the draws have found such ranges."""
    if search is not None and search.draws is not None and search.draws.small_ranges:
        return command_for_ranges(instance, liveness, search.draws.small_ranges)
    return command_for_draws(instance, liveness, _MORE_DRAWS)
