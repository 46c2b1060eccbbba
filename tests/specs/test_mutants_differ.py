"""The mutants of a spec differ from each other, from the spec, and from its other editions."""

from collections import defaultdict
from collections.abc import Mapping

import pytest

from model.language import Machine
from model.language.mutation import drop_guard
from model.language.terms.components import Action
from model.language.terms.definitions import expressions_of, uses_in
from specs._support.editions import EDITION
from specs._support.parameters import parameters_of, shown
from specs.gang import gang
from specs.mutant import Mutant
from specs.registry import SHIPPED, mutants
from tests.helpers.model.mutated import mutated
from tests.helpers.samples import example_count

# Coverage tracing would dominate the run time, and other tests cover the same lines.
pytestmark = pytest.mark.no_cover


def _written(action: Action) -> str:
    """An action as it is written, whatever its name and the order of its guards and writes."""
    guards = sorted(repr(g.condition) for g in action.guards)
    writes = sorted(repr((u.variable.name, u.indices, u.adds, u.value, u.binders, u.condition)) for u in action.updates)
    used = uses_in([*(g.condition for g in action.guards), *expressions_of(action.updates)])
    definitions = sorted(repr((each.name, each.body)) for each in used)
    return repr(([(s.name, s.type) for s in action.symbols], guards, writes, definitions))


def form(machine: Machine) -> tuple[str, ...]:
    """Serialise a machine without its properties."""
    return (
        repr([(s.__name__, d.size, d.symmetric, d.ordered) for s, d in machine.sorts.items()]),
        repr([(v.name, v.sorts, v.domain, v.initial) for v in machine.variables]),
        repr([(t.name, sorted(t.values.items())) for t in machine.tables]),
        repr([c.condition for c in machine.initial_constraints]),
        *sorted(_written(a) for a in machine.actions),
    )


def claims(machine: Machine) -> tuple[str, ...]:
    """What its properties say."""
    return tuple(repr((p.name, p.condition, p.trigger, p.fairness)) for p in machine.properties)


Told = tuple[tuple[str, ...], tuple[str, ...]]


def told(machine: Machine) -> Told:
    """What a machine does, and what it claims."""
    return form(machine), claims(machine)


def alike(some: Mapping[str, Told]) -> list[list[str]]:
    """Names of those that are the same machine."""
    found: dict[Told, list[str]] = defaultdict(list)
    for name, machine in some.items():
        found[machine].append(name)
    return [names for names in found.values() if len(names) > 1]


MANY = ("yunikorn", "ray", "kubernetes", "autoscaled_gang", "composite", "kueue", "volcano")
"""Specs with so many mutants, of so large machines, that building all takes long."""


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "spec", [pytest.param(spec, marks=pytest.mark.slow) if spec in MANY else spec for spec in SHIPPED]
)
def test_no_two_mutants_are_the_same_machine_and_none_is_the_spec_itself(spec: str) -> None:
    bases = {repr(dict(m.parameters)): m for m in mutants(spec)}
    stride = example_count(6, full=1) if spec in MANY else 1
    unchanged = {scope: told(bases[scope].base()) for scope in list(bases)[::stride]}
    chosen = [m for m in mutants(spec) if repr(dict(m.parameters)) in unchanged]
    made = {m.name: told(m.make()) for m in chosen}
    assert alike(made) == []
    assert [m.name for m in chosen if made[m.name] == unchanged[repr(dict(m.parameters))]] == []


@pytest.mark.parametrize("spec", SHIPPED)
def test_no_mutant_is_an_edition_or_lacks_every_repair(spec: str) -> None:
    assert [m.name for m in mutants(spec) if {"edition", "repaired"} & m.changed.keys()] == []


def defaults_again(mutant: Mutant) -> set[str]:
    """Return the parameters that a fault resets to their defaults, which would make it the spec itself."""
    edition = str(shown(mutant.parameters[EDITION])) if EDITION in mutant.parameters else ""
    own = {p.name: p.by_edition.get(edition, p.default) for p in parameters_of(mutant.build)}
    return {name for name, value in mutant.changed.items() if value == own[name]}


@pytest.mark.parametrize("spec", SHIPPED)
def test_no_fault_is_a_default(spec: str) -> None:
    assert [m.name for m in mutants(spec) if defaults_again(m)] == []


def test_a_fault_that_is_a_default_is_reported() -> None:
    mutant = Mutant("x", "a reason to be", "p", gang, parameters={"quota": 2}, changed={"quota": 3, "nodes": 9})
    assert defaults_again(mutant) == {"quota"}


def test_equal_machines_are_detected() -> None:
    unlimited = [drop_guard("allocate", "< quota")]
    some = {"first": mutated(gang, *unlimited), "second": mutated(gang, *unlimited), "base": gang()}
    assert alike({name: told(machine) for name, machine in some.items()}) == [["first", "second"]]
    large = mutated(lambda: gang(apps=3), *unlimited)
    assert alike({"small": told(some["first"]), "large": told(large), "base": told(gang())}) == []
