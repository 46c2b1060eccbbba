"""Random deductions about fair loops that violate a liveness property. The interpreter says which of them are true."""

import itertools
import random
from collections.abc import Iterator
from dataclasses import dataclass

from model.language import Ite, Machine, Op, Read
from model.language.terms.types import BOOL
from model.parameters.smt.terms import ONE, TRUE, ZERO, minus, no, replaced, same
from model.results.argument import Deduction, Disabling, ElementNaming, Order, Settling, Stopping
from model.semantics import Semantics, liveness
from tests.helpers.model.breadth_first import components, fair_states
from tests.helpers.model.stuck_specs import compiled

_TEMPLATE = """
from model.language import *
class Job(Sort): pass
def spec():
    m = Machine("loops")
    m.sort(Job, 2, ordered=True)
    x = m.variable("x", Job, range(2), init=0)
    b = m.variable("b", Job, bool, init=False)
    done = m.scalar("done", bool, init=False)
    {actions}
    @m.eventually(fairness=[{fairness}])
    def ends(j: Job): return done
    return m
"""
_ACTION = """
    @m.action
    def a{}(j: Job, k: Job):
        require({})
        {}
"""
_LOOPS = ["b[j] = ~b[j]", "x[j] = 1 - x[j]", "x[j], x[k] = x[k], x[j]", "b[j], b[k] = b[k], b[j]"]
_WRITES = [*_LOOPS, "b[j] = True", "b[j] = choose(bool)", "x[j] = 0", *["done.next = True"] * 4]
_GUARDS = ["~done", "~done", "b[j]", "~b[j]", "b[k]", "j < k", "x[j] == 0", "all_(x[j] <= x[i] for i in Job)"]


@dataclass(frozen=True)
class Loop:
    """A fair run takes all ``steps``, each a state, an instance and the next state, again and again."""

    semantics: Semantics
    machine: Machine
    states: list
    steps: list


@dataclass(frozen=True)
class Case:
    """The ``earlier`` deductions are true of ``loop``."""

    loop: Loop
    earlier: tuple[Deduction, ...]
    deduction: Deduction
    is_true: bool


def cases(seed: int, count: int = 25) -> Iterator[Case]:
    rng = random.Random(seed)
    if (loop := _loop(_machine(rng), rng)) is None:
        return
    named = loop.machine.properties[0].parameters
    envs = environments(named)
    earlier = ()
    for _ in range(count):
        deduction = _deduction(loop.machine, named, rng)
        extended = [_where_true(deduction, loop, env) for env in envs]
        yield Case(loop, earlier, deduction, all(extended))
        if all(extended) and rng.random() < 0.2:
            earlier += (deduction,)
            envs = list(itertools.chain.from_iterable(extended))
            named += (deduction.element,) if isinstance(deduction, ElementNaming) else ()


def environments(symbols) -> list[dict[int, int]]:
    uids = [symbol.uid for symbol in symbols]
    return [dict(zip(uids, values, strict=True)) for values in itertools.product(range(2), repeat=len(uids))]


def _machine(rng: random.Random) -> Machine:
    writes = [rng.choice(_LOOPS), *rng.sample(_WRITES, 2)]
    actions = [_ACTION.format(number, f"j != k, {rng.choice(_GUARDS)}", write) for number, write in enumerate(writes)]
    fairness = []
    for _ in range(2):
        forms = rng.choice([["a{}"], ["each(a{})"], ["each(a{}, 'j')", "each(a{}, 'k')"]])
        members = [rng.choice(forms).format(number) for number in rng.sample(range(3), rng.choice([1, 1, 2]))]
        fairness.append(f"{rng.choice(['weak', 'strong'])}({', '.join(members)})")
    return compiled(_TEMPLATE.format(actions="".join(actions), fairness=", ".join(fairness)))().finish()


def _loop(machine: Machine, rng: random.Random) -> Loop | None:
    """The rules do not depend on how a loop is reached, so any waiting state may be part of it."""
    semantics = Semantics(machine)
    waiting = [(*cells, 0) for cells in itertools.product(range(2), repeat=4)]
    moves = {state: liveness.moves(semantics, state) for state in waiting}
    demands = liveness.demands(machine, semantics.instances, machine.properties[0].fairness)
    fair = fair_states(set(rng.sample(waiting, 12)), moves, demands)
    loops = sorted(sorted(states) for states in components(fair, moves) if len(states) > 1)
    if not loops:
        return None
    states = rng.choice(loops)
    enabled = (pair for pair in itertools.product(semantics.instances, states) if semantics.is_enabled(*pair))
    steps = [(state, instance, semantics.fire(instance, state)) for instance, state in enabled]
    return Loop(semantics, machine, states, [(state, instance, to) for state, instance, to in steps if to in states])


def _condition(machine: Machine, symbols, rng: random.Random):
    number, flag, _ = machine.variables
    cell = (rng.choice(symbols),)
    found = rng.choice([Read(flag, cell), same(Read(number, cell), ZERO)] * 2 + [same(symbols[0], symbols[-1])])
    return rng.choice([found, no(found)])


def _number(machine: Machine, symbols, rng: random.Random):
    found = Ite(_condition(machine, symbols, rng), ONE, ZERO)
    return minus(found, ONE) if rng.random() < 0.1 else found


def _order(machine: Machine, rng: random.Random) -> Order:
    (sort,) = machine.sorts
    earlier, later = sort("earlier"), sort("later")
    key = _number(machine, [earlier], rng)
    sides = rng.choice([(earlier, later), *[(key, replaced(key, {earlier.uid: later}))] * 3])
    return Order(earlier, later, Op(rng.choice(["<", "<", ">", "<=", "!="]), BOOL, *sides))


def _deduction(machine: Machine, named, rng: random.Random) -> Deduction:
    (sort,) = machine.sorts
    element = sort("element")
    rule = rng.choices([Settling, Stopping, Disabling, ElementNaming], [4, 1, 4, 2])[0]
    if rule is Stopping:
        return Stopping(rng.choice(machine.actions).name)
    if rule is ElementNaming:
        return ElementNaming(element, _condition(machine, [element, element, *named], rng), _order(machine, rng))
    if rule is Settling:
        measures = tuple(_number(machine, [*[element] * 4, *named], rng) for _ in range(rng.choice([1, 1, 2])))
        return Settling((element,), measures, _order(machine, rng) if rng.random() < 0.8 else None)
    number = rng.randrange(2)
    symbols = tuple(sort("argument") for _ in machine.properties[0].fairness[number].apart)
    return Disabling(number, symbols, TRUE if rng.random() < 0.3 else _condition(machine, [*symbols, *named], rng))


def _where_true(deduction: Deduction, loop: Loop, env: dict[int, int]) -> list[dict[int, int]]:
    """``env``, with each possible value of a new name, or nothing if the deduction is false."""
    match deduction:
        case Stopping(action):
            is_true = all(instance.action.name != action for _, instance, _ in loop.steps)
        case Settling(symbols, measures):
            pairs = itertools.product(measures, environments(symbols))
            is_true = all(_is_constant_and_natural(measure, loop, env | own) for measure, own in pairs)
        case Disabling():
            is_true = not any(_is_enabled(deduction, loop, state, env) for state in loop.states)
        case ElementNaming(element):
            firsts = set.intersection(*(_firsts(deduction, loop, state, env) for state in loop.states))
            return [env | {element.uid: first} for first in firsts]
    return [env] if is_true else []


def _is_constant_and_natural(measure, loop: Loop, env) -> bool:
    """No finite loop shows a number that falls for ever, so a negative one stands for it."""
    values = {loop.semantics.evaluate(measure, state, env) for state in loop.states}
    return len(values) == 1 and min(values) >= 0


def _is_enabled(disabling: Disabling, loop: Loop, state, env) -> bool:
    members = loop.machine.properties[0].fairness[disabling.fairness].members()
    for member, instance in itertools.product(members, loop.semantics.instances):
        if instance.action is member.action and loop.semantics.is_enabled(instance, state):
            pairs = zip(disabling.symbols, member.parameters, strict=True)
            own = {symbol.uid: instance.environment()[parameter.uid] for symbol, parameter in pairs}
            if loop.semantics.evaluate(disabling.selected, state, env | own):
                return True
    return False


def _firsts(naming: ElementNaming, loop: Loop, state, env) -> set[int]:
    evaluate = loop.semantics.evaluate
    order = naming.order
    having = {job for job in range(2) if evaluate(naming.condition, state, env | {naming.element.uid: job})}
    pairs = itertools.product(having, repeat=2)
    return having - {b for a, b in pairs if evaluate(order.precedes, state, {order.earlier.uid: a, order.later.uid: b})}
