"""The certificate's translation and notation, against the interpreter on random machines."""

import contextlib

import pytest
from hypothesis import given, settings

from model.language import Machine, PropertyKind
from model.parameters.family.building import for_proofs
from model.parameters.family.sizes import Family
from model.prove.any_size.certificate import formulas as f
from model.prove.any_size.certificate.counters import Counters
from model.prove.any_size.certificate.formulas import Inexpressible
from model.prove.any_size.certificate.notation import Notation
from model.prove.any_size.certificate.translation import CertificateTerms, any_cell, bind, sort_of
from model.semantics import Fault, FaultKind, Semantics
from model.strategies import machines
from specs.gang import gang
from tests.helpers.model import quota_designs
from tests.helpers.model.breadth_first import explore
from tests.helpers.model.few_examples import a_few
from tests.helpers.model.structures import Structure
from tests.helpers.samples import example_count

pytestmark = pytest.mark.no_cover

_STATES = 10


class Comparison:
    def __init__(self, machine: Machine) -> None:
        self.machine = for_proofs(lambda: machine)()
        self.semantics = Semantics(self.machine)
        self.family = Family(self.machine, {}, 0, ())
        self.translation = CertificateTerms(self.family, lambda: None)
        self.counters = Counters(lambda: None)
        self.cells = self.machine.cells()
        self.positions = {(cell.variable.name, cell.indices): number for number, cell in enumerate(self.cells)}
        reached = list(explore(self.machine).distance)
        self.states = reached[:: 1 + len(reached) // _STATES]

    def value(self, term, state, env=()):
        def apply(function, args):
            kind, _, name = function.name.strip("|").partition(".")
            if kind in ("state", "place"):
                return state[self.positions[name, args]] if kind == "state" else args[0]
            (entries,) = (table.values for table in self.machine.tables if table.name == name)
            return (
                entries[args] if kind == "constant" else next(j for i, j in entries if (i,) == args and entries[i, j])
            )

        sizes = {sort_of(sort): declared.size for sort, declared in self.machine.sorts.items()}
        return Structure(sizes, apply, self.counters).value(self.counters.lowered(term), dict(env))

    def read(self, reader, state, env=()):
        found = []
        for cell in self.cells:
            indices = any_cell(cell.variable)
            own = zip(indices, cell.indices, strict=True)
            found.append(self.value(reader(cell.variable, indices), state, [*env, *own]))
        return tuple(found)

    def of_states(self) -> None:
        translation, notation = self.translation, Notation(self.family)
        for state in self.semantics.initial_states()[:_STATES]:
            assert self.read(translation.initial, state) == state
            assert self.value(f.and_(*translation.initial_conditions(), *translation.facts.values()), state)
        conditions = [p.condition for p in self.machine.properties if p.kind is PropertyKind.ALWAYS]
        for condition in conditions:
            term = translation.term(notation.parse(notation.text(condition)), {})
            for state in self.states:
                assert self.value(term, state) == self.semantics.evaluate(condition, state, {})

    def of_instance(self, instance) -> int:
        translation, action = self.translation, instance.action
        arguments = bind(action.symbols)
        env = [(arguments[uid], value) for uid, value in instance.environment().items()]
        guard, conflicts = translation.guard(action, arguments), translation.conflicts(action, arguments)
        after = translation.after(action, arguments)
        steps = 0
        for state in self.states:
            is_enabled = self.semantics.is_enabled(instance, state)
            assert self.value(guard, state, env) == is_enabled
            if not is_enabled:
                continue
            new = self.semantics.fire(instance, state)
            is_fault = isinstance(new, Fault)
            assert self.value(conflicts, state, env) == (is_fault and new.kind is not FaultKind.RANGE)
            if is_fault:
                continue
            steps += 1
            assert self.read(after, state, env) == new
            for claim in (claim for claim in self.machine.properties if claim.kind.is_universal):
                reader, values = (None, state) if claim.kind is PropertyKind.STEP else (after, new)
                term = translation.term(claim.condition, {}, reader, after)
                assert self.value(term, state, env) == self.semantics.evaluate(claim.condition, values, {}, new)
        return steps


@pytest.mark.parametrize("spec", [gang, quota_designs.slots, quota_designs.cached_reservations])
def test_designs_agree_with_the_interpreter(spec) -> None:
    comparison = Comparison(spec().finish())
    comparison.of_states()
    assert sum(map(comparison.of_instance, comparison.semantics.instances)) > 5


@pytest.mark.extended
@settings(a_few(4), max_examples=example_count(40, full=300))
@given(machines(200))
def test_random_machines_agree_with_the_interpreter(machine: Machine) -> None:
    comparison = Comparison(machine)
    with contextlib.suppress(Inexpressible):
        comparison.of_states()
    for instance in comparison.semantics.instances:
        with contextlib.suppress(Inexpressible):
            comparison.of_instance(instance)
