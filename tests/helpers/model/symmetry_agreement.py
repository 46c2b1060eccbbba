"""Compares a search under symmetry reduction with the interpreter's full search."""

from collections.abc import Mapping, Sequence

from model.explore import Exploration
from model.explore.symmetry.canonical import Canonical
from model.language import Machine, Sort
from model.results.verdict import Outcome
from model.semantics import Semantics, State
from tests.helpers.model.breadth_first import Explored, explore


def check_symmetric_agreement(machine: Machine) -> Explored:
    """Assert one state per orbit, equal distances and verdicts, and shortest traces that replay."""
    golden = explore(machine)
    found = Exploration(machine, symmetry=True)
    canonical = found.program.canonical
    assert canonical is not None
    orbits = {}
    for state, distance in golden.distance.items():
        orbit = canonical.of(state)[0]
        orbits[orbit] = min(distance, orbits.get(orbit, distance))
    assert dict(zip(map(tuple, found.states.tolist()), found.distances.tolist(), strict=True)) == orbits
    coverage = found.verdict.coverage
    assert coverage.distinct_states == len(orbits)
    # An asymmetric start may reach the states of one orbit at different depths.
    assert coverage.depth == max(orbits.values())
    assert {a for a, n in coverage.actions.items() if n} == {a for a, n in golden.fired.items() if n}
    assert (coverage.transitions == 0) == (golden.transitions == 0)
    semantics = Semantics(machine)
    excused = {each.name for each in machine.properties if not each.must_apply}
    for p in found.verdict.properties:
        if p.kind in ("eventually", "leads_to"):
            assert p.outcome is Outcome.UNKNOWN
            continue
        steps = (golden.reached if p.kind == "sometimes" else golden.violated).get(p.name)
        if steps is not None:
            assert p.outcome is (Outcome.HOLDS if p.kind == "sometimes" else Outcome.VIOLATED), p.name
            assert p.trace is not None
            assert len(p.trace) == steps, p.name
            assert semantics.replay(p.trace) is None, p.name
        else:
            vacuous = p.kind == "sometimes" or (p.name in golden.unreached_premises and p.name not in excused)
            assert p.outcome is (Outcome.VACUOUS if vacuous else Outcome.HOLDS), p.name
    return golden


def permuted(canonical: Canonical, state: Sequence[int], by: Mapping[type[Sort], Sequence[int]]) -> State:
    """The raw ``state`` with each element e of the sorts in ``by`` renamed to ``by[sort][e]``."""
    machine = canonical.machine
    cells = machine.cells()
    index = {(c.variable.name, c.indices): i for i, c in enumerate(cells)}
    new = list(state)
    for value, cell in zip(state, cells, strict=True):
        image = tuple(by[s][e] if s in by else e for s, e in zip(cell.variable.sorts, cell.indices, strict=True))
        new[index[cell.variable.name, image]] = value
    return tuple(new)
