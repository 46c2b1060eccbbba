"""Defines a spec in SMT-LIB: the cells of k + 1 states of a run, the steps between them, and the invariant.

State 0 is any state, not only an initial one. The names in state 1 have a prime, and so on up to the induction depth.
Formulas use integers, so the check does not trust the width of the prover's bit vectors.
"""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from model.language import Const
from model.lowering.ground import parts
from model.lowering.lower import LoweredInstance, Program, Write
from model.prove.certificate.cells import CellNames
from model.prove.certificate.contents import (
    FilePart,
    Invariant,
    OfAll,
    conjunction,
    disjunction,
    in_state,
    renamed,
    with_heading,
)
from model.prove.certificate.syntax import SExpr, number, symbol, symbols_in
from model.prove.certificate.terms import Terms, is_linear, shared
from model.prove.claims import Claim
from model.results.node import Node
from model.semantics import Semantics


class _Step(NamedTuple):
    """An action with its arguments. ``call`` is its text, such as ``allocate(app1, node2)``."""

    call: str
    guard: Node
    instance: LoweredInstance


class Definitions:
    """Writes all that the checks of a certificate refer to."""

    def __init__(self, program: Program, claims: Sequence[Claim], invariant: Invariant) -> None:
        self._program: Final = program
        self._claims: Final = claims
        self._invariant: Final = invariant
        self._cells: Final = CellNames(program.machine)
        self._steps: Final = _steps_of(program)

        # A long expression is written once in each state, and then referred to by name.
        names = _names_of_long_guards(self._steps)
        self._shared: Final = [node for node in shared(self._expressions()) if node.number not in names]
        names |= {node.number: f"shared {count}" for count, node in enumerate(self._shared, 1)}
        self._names: Final = names
        self._terms: Final = [
            Terms(self._cells, state, {node: in_state(name, state) for node, name in names.items()})
            for state in range(invariant.k + 1)
        ]

    def logic(self) -> str:
        """Return the SMT-LIB logic: linear integer arithmetic if that is enough, because solvers can decide it."""
        return "QF_LIA" if is_linear(parts(self._expressions())) else "QF_NIA"

    def calls_by_action(self) -> dict[str, list[str]]:
        """Return the calls of each action that has any, in the order of the spec."""
        actions = self._program.machine.actions
        calls: dict[str, list[str]] = {action.name: [] for action in actions}
        for step in self._steps:
            calls[actions[step.instance.action].name].append(step.call)
        return {action: texts for action, texts in calls.items() if texts}

    def commands(self, lemma_texts: Sequence[str]) -> Iterator[FilePart]:
        """Yield each definition after those that it uses. ``lemma_texts`` become comments."""
        states = range(self._invariant.k + 1)
        yield from with_heading("Values by name.", self._constants())
        for state in states:
            yield from self._declarations(state)
        yield self._initial_condition()
        for state in states:
            expressions = with_heading(f"Shared expressions, in state {state}.", self._shared_expressions(state))
            guards = with_heading(f"Guards of the actions, in state {state}.", self._guards(state))
            yield from _defined_before_use([*expressions, *guards])
            yield from self._invariant_in(state, lemma_texts)
            if state < self._invariant.k:
                yield from self._transitions(state)
                yield from (self._violating_steps(claim, state) for claim in self._claims if claim.of_steps)

    def _expressions(self) -> list[Node]:
        """Return the outermost expressions. Their order decides the numbers of the shared ones."""
        expressions = [*(step.guard for step in self._steps), self._program.initially]
        for step in self._steps:
            expressions += [step.instance.write_fault, *(write.value for write in step.instance.writes)]
        expressions += [claim.state for claim in self._claims if claim.state is not None]
        expressions += [condition for claim in self._claims if claim.of_steps for _, condition in claim.steps]
        return expressions

    # ---- states

    def _constants(self) -> Iterator[FilePart]:
        for name, value in self._cells.constants.items():
            yield FilePart(f"the value {name}", ("define-fun", symbol(name), (), "Int", number(value)))

    def _declarations(self, state: int) -> Iterator[FilePart]:
        cells = self._cells
        declarations = []
        domains = []
        for index, shown in enumerate(cells.shown):
            cell = cells.cell(index, state)
            declarations.append(FilePart(f"the cell {shown}", ("declare-const", cell, cells.sort(index))))
            if not cells.boolean[index]:
                domains.append(cells.is_in_domain(index, cell))
        primes = ", which have " + "'" * state if state else ""
        yield from with_heading(f"The cells of state {state}{primes}.", declarations)
        if domains:
            comment = "Each has a value of its domain. A step that leaves it is a fault: see values_in_range."
            yield FilePart("the domains", ("assert", conjunction(domains)), (comment,))

    def _initial_condition(self) -> FilePart:
        machine = self._program.machine
        choices = [choice for variable in machine.variables for _, choice in machine.initial_choices(variable)]
        conditions = []
        for index, choice in enumerate(choices):
            values = [self._cells.value(index, Const(value).raw) for value in choice.values]
            conditions.append(disjunction([("=", self._cells.cell(index, 0), value) for value in values]))
        if self._program.initially is not self._program.graph.true:
            # The named expressions are defined later, so this one is written without them.
            conditions.append(Terms(self._cells, 0).of(self._program.initially))
        definition = _define_condition("the start", 0, conjunction(conditions))
        return FilePart("the initial condition", definition, ("The initial states.",))

    # ---- steps

    def _shared_expressions(self, state: int) -> Iterator[FilePart]:
        for node in self._shared:
            name = in_state(self._names[node.number], state)
            sort = "Bool" if node.boolean else "Int"
            yield FilePart(
                f"an expression, {name}", ("define-fun", name, (), sort, self._terms[state].written_out(node))
            )

    def _guards(self, state: int) -> Iterator[FilePart]:
        terms = self._terms[state]
        for step in self._steps:
            name = f"can {step.call}"
            # Of several equal guards, the first is written out, and the others refer to it.
            defines_name = self._names.get(step.guard.number) == name
            body = terms.written_out(step.guard) if defines_name else terms.of(step.guard)
            yield FilePart(f"the guard of {step.call}", _define_condition(name, state, body))

    def _transitions(self, state: int) -> Iterator[FilePart]:
        heading = f"Steps from state {state}: guard, writes and unchanged cells. Faulty steps are excluded."
        yield from with_heading(heading, (self._transition(step, state) for step in self._steps))
        any_step = disjunction([in_state(f"step {step.call}", state) for step in self._steps])
        yield FilePart("the steps", _define_condition("some step", state, any_step))

    def _transition(self, step: _Step, state: int) -> FilePart:
        conditions = self._enabled_without_conflict(step, state)
        writes = {write.cell: write.value for write in step.instance.writes}
        for index in range(len(self._cells.cells)):
            if index in writes:
                next_value = self._written_value(index, writes[index], state)
            else:
                next_value = self._cells.cell(index, state)
            conditions.append(("=", self._cells.cell(index, state + 1), next_value))
        return FilePart(f"the step {step.call}", _define_condition(f"step {step.call}", state, conjunction(conditions)))

    def _enabled_without_conflict(self, step: _Step, state: int) -> list[SExpr]:
        """Return the conditions that the guard holds, and that the step writes no cell twice."""
        conditions: list[SExpr] = [in_state(f"can {step.call}", state)]
        if step.instance.write_fault is not self._program.graph.false:
            conditions.append(("not", self._terms[state].of(step.instance.write_fault)))
        return conditions

    def _written_value(self, index: int, value: Node, state: int) -> SExpr:
        """Return ``value`` with the cell's own names for its constants, such as the members of an enum."""
        if value.op == "const" and not value.boolean:
            return self._cells.value(index, value.value)
        if value.op == "ite" and value.number not in self._names:
            condition, *branches = value.args
            values = [self._written_value(index, branch, state) for branch in branches]
            return ("ite", self._terms[state].of(condition), *values)
        return self._terms[state].of(value)

    # ---- the invariant

    def _invariant_in(self, state: int, lemma_texts: Sequence[str]) -> Iterator[FilePart]:
        """Yield the lemmas, the claims about a state, and the invariant, which is their conjunction."""
        names = []
        for count, lemma in enumerate(self._invariant.lemmas, 1):
            name = f"lemma {count}"
            definitions = self._lemma(name, lemma, state)
            if state == 0 and count <= len(lemma_texts):
                definitions = with_heading(f"Lemma {count}: {lemma_texts[count - 1]}", definitions)
            elif count == 1:
                definitions = with_heading(f"Lemmas, in state {state}.", definitions)
            yield from definitions
            names.append(f"{name} of all" if isinstance(lemma, OfAll) else name)
        for claim in self._claims:
            if claim.state is not None:
                name = f"claim {claim.name}"
                holds = self._terms[state].of(self._program.graph.no(claim.state))
                comment = f"Claim {claim.name} ({claim.kind}), of state {state}."
                yield FilePart(f"the {name}", _define_condition(name, state, holds), (comment,))
                names.append(name)
        invariant = conjunction([in_state(name, state) for name in names])
        comment = f"The invariant, in state {state}."
        yield FilePart("the invariant", _define_condition("the invariant", state, invariant), (comment,))

    def _lemma(self, name: str, lemma: SExpr | OfAll, state: int) -> Iterator[FilePart]:
        # Lemmas are written about state 0.
        cells = self._cells
        cells_of_state = {cells.cell(index, 0): cells.cell(index, state) for index in range(len(cells.cells))}
        if not isinstance(lemma, OfAll):
            yield FilePart(name, _define_condition(name, state, renamed(lemma, cells_of_state)))
            return
        # A quantified lemma is one function for all states, which each state applies to its own cells.
        if state == 0:
            yield FilePart(name, ("define-fun", symbol(name), lemma.parameters, "Bool", lemma.body))
        applications = [
            (symbol(name), *(renamed(cell, cells_of_state) for cell in arguments)) for arguments in lemma.arguments
        ]
        yield FilePart(
            f"{name}, of all elements", _define_condition(f"{name} of all", state, conjunction(applications))
        )

    # ---- claims about steps

    def _violating_steps(self, claim: Claim, state: int) -> FilePart:
        if claim.name == "values_in_range":
            violations = list(self._range_faults(state))
        else:
            # A faulty step has no next state, so only its guard is required.
            kind = "can" if claim.leads_nowhere else "step"
            violations = [
                conjunction([in_state(f"{kind} {self._steps[place].call}", state), self._terms[state].of(condition)])
                for place, condition in claim.steps
            ]
        definition = _define_condition(f"violates {claim.name}", state, disjunction(violations))
        comment = f"Claim {claim.name} ({claim.kind}): the steps from state {state} that violate it."
        return FilePart(f"the claim {claim.name}", definition, (comment,))

    def _range_faults(self, state: int) -> Iterator[SExpr]:
        """Yield when each step writes a value outside its domain. Conflicting writes count as that fault instead."""
        for step in self._steps:
            leaves_domain = [
                ("not", self._cells.is_in_domain(write.cell, self._terms[state].of(write.value)))
                for write in step.instance.writes
                if self._may_leave_domain(write)
            ]
            if leaves_domain:
                yield conjunction([*self._enabled_without_conflict(step, state), disjunction(leaves_domain)])

    def _may_leave_domain(self, write: Write) -> bool:
        domain = self._cells.values[write.cell]
        return not write.value.boolean and not domain.start <= write.value.low <= write.value.high < domain.stop


def _steps_of(program: Program) -> list[_Step]:
    semantics = Semantics(program.machine)
    return [
        _Step(semantics.call(semantics.instances[instance.number]), program.graph.both(instance.conjuncts), instance)
        for instance in program.instances
    ]


def _names_of_long_guards(steps: Sequence[_Step]) -> dict[int, str]:
    """Name each guard of several conditions after the first step that has it, by the number of its node."""
    names: dict[int, str] = {}
    for step in steps:
        if step.guard.op in ("and", "or"):
            names.setdefault(step.guard.number, f"can {step.call}")
    return names


def _define_condition(name: str, state: int, body: SExpr) -> SExpr:
    return ("define-fun", in_state(name, state), (), "Bool", body)


def _defined_before_use(definitions: Sequence[FilePart]) -> Iterator[FilePart]:
    """Yield ``definitions`` in their order, but each after those that it uses."""
    waiting = {part.expr[1]: part for part in definitions}
    for name in list(waiting):
        stack = [name] if name in waiting else []
        while stack:
            body = waiting[stack[-1]].expr[-1]
            needed = next((used for used in symbols_in(body) if used in waiting), None)
            if needed is None:
                yield waiting.pop(stack.pop())
            else:
                stack.append(needed)
