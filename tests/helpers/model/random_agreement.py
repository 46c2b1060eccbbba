"""Compares the compiled explorer with the interpreter on a random machine, and lists the features that it uses."""

from collections.abc import Iterator

from model.explore import Exploration
from model.language import Const, Expr, Ite, Lookup, Machine, Op, PropertyKind, Quantified
from model.language.terms.walking import walk
from model.results.verdict import Outcome, PropertyVerdict
from model.semantics import Semantics
from tests.helpers.model.breadth_first import Explored, explore

BUILT_IN = ("deadlock_free", "values_in_range", "one_write_per_cell")


def check_agreement(machine: Machine) -> Explored:
    """Assert equal states, steps and verdicts, and that every trace replays. Returns the interpreter's result."""
    expected = explore(machine)
    found = Exploration(machine)
    coverage = found.verdict.coverage
    assert coverage.complete
    distances = zip(map(tuple, found.states.tolist()), found.distances.tolist(), strict=True)
    assert dict(distances) == expected.distance
    assert coverage.distinct_states == len(expected.distance)
    assert coverage.transitions == expected.transitions
    assert coverage.depth == expected.depth
    assert dict(coverage.actions) == expected.fired
    names = [p.name for p in machine.properties]
    assert [p.name for p in found.verdict.properties] == [*names, *BUILT_IN]
    semantics = Semantics(machine)
    for each in found.verdict.properties:
        _check_property(machine, each, expected)
        if each.trace is not None:
            assert semantics.replay(each.trace) is None, each.name
    _check_outcome(machine, found.verdict.outcome, expected)
    return expected


def _check_property(machine: Machine, found: PropertyVerdict, expected: Explored) -> None:
    kinds = {p.name: p.kind for p in machine.properties}
    kind = kinds.get(found.name)
    if kind is PropertyKind.SOMETIMES:
        steps = expected.reached.get(found.name)
        outcome = Outcome.VACUOUS if steps is None else Outcome.HOLDS
    else:
        steps = expected.violated.get(found.name)
        vacuous = found.name in expected.unreached_premises
        outcome = Outcome.VIOLATED if steps is not None else Outcome.VACUOUS if vacuous else Outcome.HOLDS
    assert (found.name, found.outcome) == (found.name, outcome)
    assert (None if found.trace is None else len(found.trace)) == steps, found.name


def _check_outcome(machine: Machine, found: Outcome, expected: Explored) -> None:
    unreached = [p for p in machine.properties if p.kind is PropertyKind.SOMETIMES and p.name not in expected.reached]
    vacuous = unreached or expected.unreached_premises or 0 in expected.fired.values()
    assert found is (Outcome.VIOLATED if expected.violated else Outcome.VACUOUS if vacuous else Outcome.HOLDS)


def expressions(machine: Machine) -> Iterator[Expr]:
    for action in machine.actions:
        yield from (g.condition for g in action.guards)
        for update in action.updates:
            yield from (update.condition, update.value)
    yield from (p.condition for p in (*machine.properties, *machine.terminals, *machine.initial_constraints))


def features(machine: Machine) -> set[str]:
    """The language features that a machine uses."""
    found = {f"{d.size} elements" for d in machine.sorts.values()}
    found |= {"ordered" for d in machine.sorts.values() if d.ordered}
    found |= {"symmetric" for d in machine.sorts.values() if d.symmetric}
    found |= {f"over {len(v.sorts)} sorts" for v in machine.variables}
    found |= {"table" for _ in machine.tables} | {"initially" for _ in machine.initial_constraints}
    choices = [c for v in machine.variables for _, c in machine.initial_choices(v)]
    found |= {"one_of" for c in choices if len(c.values) > 1}
    found |= {p.kind.value for p in machine.properties} | {"premise" for p in machine.properties if p.premises}
    for action in machine.actions:
        found |= {f"{len(action.parameters)} parameters"} | {"choose" for _ in action.choices}
        for update in action.updates:
            found |= {"+=" if update.adds else "="} | {"for" for _ in update.binders}
            found |= set() if isinstance(update.condition, Const) else {"when"}
    for expr in expressions(machine):
        for part in walk(expr):
            match part:
                case Op(op=op):
                    found.add(op)
                case Quantified(kind=kind):
                    found.add(f"{kind}_")
                case Ite():
                    found.add("ite")
                case Lookup():
                    found.add("lookup")
    return found


ALL_FEATURES = {
    *("1 elements", "2 elements", "3 elements", "ordered", "symmetric", "over 0 sorts", "over 1 sorts", "over 2 sorts"),
    *("table", "lookup", "one_of", "initially", "always", "step", "sometimes", "possible", "premise"),
    *("0 parameters", "1 parameters", "2 parameters", "choose", "+=", "=", "for", "when", "ite"),
    *("sum_", "count_", "min_", "max_", "all_", "any_"),
    *("+", "-", "*", "//", "%", "==", "!=", "<", "<=", ">", ">=", "&", "|", "~", "=>"),
}
