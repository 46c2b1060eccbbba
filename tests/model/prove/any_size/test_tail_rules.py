"""The rules for loops, in the prover and in the certificate, accept no false deduction and need each side condition.

The conditions are evaluated on one fair loop. That accepts more than a solver does, which must consider every state.
"""

import ast
import functools
import inspect
import itertools
from collections import Counter

import pytest

from model.parameters.family.sizes import Family
from model.parameters.smt.terms import TRUE
from model.prove.any_size.certificate import formulas
from model.prove.any_size.certificate import tails as certificate_rules
from model.prove.any_size.certificate.counters import Counters
from model.prove.any_size.certificate.deductions import deduction_entries, with_entry
from model.prove.any_size.certificate.notation import Notation
from model.prove.any_size.certificate.translation import CertificateTerms, sort_of
from model.prove.any_size.logic import tails as prover_rules
from tests.helpers.model.random_deductions import cases, environments
from tests.helpers.model.structures import Structure

pytestmark = pytest.mark.extended

RULES = {"_settle": "Settling", "_stop": "Stopping", "_disable": "Disabling", "_name": "ElementNaming"}


@functools.cache
def all_cases():
    return [case for seed in range(80) for case in cases(seed)]


def prover_accepts(rules, case) -> bool:
    loop = case.loop
    tail = rules.of(loop.machine, loop.machine.properties[0], TRUE)
    for deduction in (*case.earlier, case.deduction):
        tail, conditions = tail.after(deduction)
    for condition in conditions:
        steps = [(old, one.environment(), new) for old, one, new in loop.steps if one.action is condition.action]
        rows = steps if condition.action else [(state, {}, None) for state in loop.states]
        for (old, arguments, new), env in itertools.product(rows, environments(condition.symbols)):
            if not loop.semantics.evaluate(condition.body, old, env | arguments, new):
                return False
    if case.is_true:
        facts = [*tail.stuck().conditions, *tail.stuck().disabled.values()]
        assert all(loop.semantics.evaluate(fact, state, {}) for fact in facts for state in loop.states)
    return True


def certificate_accepts(rules, case) -> bool:
    """The deductions also pass through the entries of a file."""
    loop = case.loop
    claim = loop.machine.properties[0]
    family = Family(loop.machine, {}, 0, ())
    notation = Notation(family)
    deductions = ()
    for key, text in deduction_entries((*case.earlier, case.deduction), claim, notation):
        deductions = with_entry(deductions, key, text, claim, notation)
    tail = rules(CertificateTerms(family, lambda: None), claim, TRUE)
    *_, checks = map(tail.deduce, deductions)
    if not all(is_valid(check.goal, check.premises, loop) for check in checks):
        return False
    if case.is_true:
        assert is_valid(tail.condition(), (), loop)
        assert all(one.action.name in tail.live.keys() - tail.disabled.keys() for _, one, _ in loop.steps)
    return True


def is_valid(goal, premises, loop) -> bool:
    cells = {(f"state.{cell.variable.name}", cell.indices): number for number, cell in enumerate(loop.machine.cells())}
    sizes = dict.fromkeys(map(sort_of, loop.machine.sorts), 2)
    free = formulas.free_in(goal, *premises)

    def apply(state, function, args):
        return args[0] if "place" in function.name else state[cells[function.name.strip("|"), args]]

    for state in loop.states:
        value = Structure(sizes, functools.partial(apply, state), Counters(lambda: None)).value
        for values in itertools.product(range(2), repeat=len(free)):
            env = dict(zip(free, values, strict=True))
            if not value(goal, env) and all(value(premise, env) for premise in premises):
                return False
    return True


ACCEPTS = {prover_rules: prover_accepts, certificate_rules: certificate_accepts}


@pytest.mark.parametrize("module", ACCEPTS, ids=["prover", "certificate"])
def test_only_true_deductions_are_accepted(module):
    accepted = [case for case in all_cases() if ACCEPTS[module](module.Tail, case)]
    assert all(case.is_true for case in accepted)
    counts = Counter(type(case.deduction).__name__ for case in accepted)
    assert all(counts[rule] >= 10 for rule in RULES.values())


def mutants():
    """Each rule without one of its statements that add side conditions."""
    for module, method in itertools.product(ACCEPTS, RULES):
        source = f"class Mutant(Tail):\n{inspect.getsource(getattr(module.Tail, method))}"
        for node in ast.walk(ast.parse(source)):
            text = ast.get_source_segment(source, node) if isinstance(node, ast.Expr | ast.AugAssign) else ""
            if text.startswith(("needed", "yield")):
                mutant = source.replace(text, "yield from ()" if text.startswith("yield") else "pass")
                yield pytest.param(module, RULES[method], mutant, id=f"{method}: {text[:50]}")


def test_both_have_the_same_number_of_side_conditions():
    assert Counter(mutant.values[0] for mutant in mutants()) == dict.fromkeys(ACCEPTS, 11)


@pytest.mark.parametrize(("module", "rule", "source"), list(mutants()))
def test_without_a_side_condition_a_false_deduction_is_accepted(module, rule, source):
    names = dict(vars(module))
    exec(source, names)  # noqa: S102
    false = (case for case in all_cases() if not case.is_true and type(case.deduction).__name__ == rule)
    assert any(ACCEPTS[module](names["Mutant"], case) for case in false)
