"""Looks for a counterexample to induction in an ordinary machine.

The logic knows only some laws of sums and instantiates quantifiers for a few elements, so its own counterexample may be
no state at all, and then no auxiliary invariant excludes it. Here every cell has a value, and every sum is computed.
"""

import copy
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

import numpy as np
import z3

from model.language import Const, Expr, Lookup, Machine, Quantified
from model.language.terms.types import EnumType, domain_type
from model.lowering.grounding import Environment, Grounder
from model.lowering.lower import Program, lower
from model.parameters.smt.arithmetic import Integers
from model.parameters.smt.solving import Deadline, ask, limited_work
from model.parameters.smt.terms import Candidate
from model.prove.any_size.search.failures import Blocking
from model.prove.any_size.search.guesses import guarantees
from model.prove.any_size.search.samples import Samples
from model.prove.claims import claims
from model.prove.encoding import Encoding
from model.prove.unrolling import Unrolling
from model.results.claimed import Blocked
from model.results.node import Node
from model.results.trace import NamedState, named_state
from model.semantics import Semantics

_MAX_WORK: Final = 5_000_000
"""In z3's resource units, about a second. Only the explanation depends on the answer."""


def real_state(blocking: Blocking, machine: Machine, translated: Machine, deadline: Deadline) -> Blocked | None:
    """A state of ``machine`` in which the step of ``blocking`` fails likewise. ``translated`` is the family's machine
    with the same sizes and constants. Raises OutOfTime if z3 gives up."""
    action = blocking.step.action
    reduced = copy.copy(machine)
    reduced.actions = [other for other in machine.actions if action is not None and other.name == action.name]
    reduced.properties = [claim for claim in machine.properties if claim.name == blocking.claim]
    if not reduced.actions:
        return None
    program = lower(reduced, deadline.check)
    claim = next((claim for claim in claims(program) if claim.name == blocking.claim), None)
    if claim is None:
        return None

    run = _run_from(blocking.assumed, program, translated, deadline)
    if not claim.leads_nowhere:
        run.step()
    run.solver.add(run.violation(claim, 0 if claim.of_steps else 1))
    with limited_work(run.encoding.words.context, _MAX_WORK):
        model = _nearest_to_start(run, deadline)
    if model is None:
        return None
    semantics = Semantics(reduced)
    call = semantics.call(semantics.instances[run.instance(model, 0)])
    return replace(shown_state(machine, run.state(model, 0)), call=blocking.step.name, instance=call)


def state_with(facts: Sequence[Candidate], machine: Machine, translated: Machine, deadline: Deadline) -> Samples:
    """A state that satisfies ``facts``, or none. The rest is as in `real_state`."""
    reduced = copy.copy(machine)
    reduced.properties = []
    run = _run_from(facts, lower(reduced, deadline.check), translated, deadline)
    with limited_work(run.encoding.words.context, _MAX_WORK):
        model = _nearest_to_start(run, deadline)
    return [] if model is None else [(translated, np.array([run.state(model, 0)], np.int64))]


def shown_state(machine: Machine, raw: Sequence[int]) -> Blocked:
    """A state of ``machine`` in which a proof fails."""
    state = named_state(machine, raw)
    return Blocked(1, state, None, conditions=tuple(_conditions(machine, state)))


def _run_from(assumed: Sequence[Candidate], program: Program, translated: Machine, deadline: Deadline) -> Unrolling:
    """A run that begins in any state of the ``assumed`` candidates."""
    run = Unrolling(Encoding(program, Integers()))
    grounder = _LemmaGrounder(translated, program)
    for symbols, body in [*guarantees(translated), *((part.symbols, part.body) for part in assumed)]:
        deadline.check()
        fact = grounder.ground(Quantified("all", symbols, body) if symbols else body, {})
        run.solver.add(run.encoding.holds(fact, run.view(0)))
    return run


class _LemmaGrounder(Grounder):
    """Grounds expressions about the family's machine over the cells and constants of an ordinary one."""

    def __init__(self, translated: Machine, program: Program) -> None:
        super().__init__(translated, program.graph)
        self._ordinary: Final = Grounder(program.machine, program.graph)
        self._tables: Final = {table.name: table for table in translated.tables}

    def read(self, cell: int, after: bool = False) -> Node:
        return self._ordinary.read(cell, after)

    def ground(self, expr: Expr, env: Environment, after: bool = False) -> Node:
        if isinstance(expr, Lookup):
            return self.graph.const(self._tables[expr.table.name].values[self.position(expr.indices, env)])
        return super().ground(expr, env, after)


def _start(machine: Machine) -> list[int]:
    return [Const(one_of.values[0]).raw for v in machine.variables for _, one_of in machine.initial_choices(v)]


def _nearest_to_start(run: Unrolling, deadline: Deadline) -> z3.ModelRef | None:
    """A model in which cells have their initial values, unless the failure needs others."""
    if (model := ask(run.solver, deadline)) is None:
        return None
    for cell, value in zip(run.view(0).before, _start(run.encoding.machine), strict=True):
        is_initial = cell == run.encoding.raw(cell, value)
        if (nearer := ask(run.solver, deadline, [is_initial])) is not None:
            run.solver.add(is_initial)
            model = nearer
    return model


def _conditions(machine: Machine, state: NamedState) -> Iterator[str]:
    """``state`` in the syntax of a spec. The values that differ from the start come first."""
    start = named_state(machine, _start(machine))
    types = {machine.show_cell(cell): domain_type(cell.variable.domain) for cell in machine.cells()}
    for name in sorted(state, key=lambda name: state[name] == start.get(name)):
        value, kind = state[name], types.get(name)
        if isinstance(value, bool):
            yield name if value else f"~{name}"
        else:
            yield f"{name} == {kind.cls.__name__}.{value}" if isinstance(kind, EnumType) else f"{name} == {value}"
