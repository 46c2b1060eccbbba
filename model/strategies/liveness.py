"""Random machines with liveness properties under random fairness."""

from dataclasses import replace
from typing import Any

from hypothesis import strategies as st
from hypothesis.strategies import DrawFn

from model.language import Fairness, Machine, Sort, each, strong, weak
from model.strategies.context import Declared, Term, TermContext
from model.strategies.machines import machines, over_all, stand_ins, values_of
from model.strategies.terms import boolean, compare_shares, negation


@st.composite
def live_machines(draw: DrawFn, most_states: int = 300) -> Machine:
    """Like `machines`, with one to three liveness properties.

    Claims are about all of a machine or about each element of a sort; fairness is weak or strong, of an action, of each
    of its arguments or of some of them, of all actions, or none.
    """
    machine = draw(machines(most_states))
    variables = tuple(Declared(v, v.name, v.sorts, v.domain) for v in machine.variables)
    context = TermContext(draw, machine, variables, tuple(machine.tables))
    draw_liveness(context)
    return machine


def draw_liveness(context: TermContext) -> None:
    """Declare one to three liveness properties in the machine of ``context``."""
    for number in range(context.pick((1, 1, 2, 3))):
        _declare(context, context.called(f"live{number + 1}"))


def _declare(context: TermContext, name: str) -> None:
    parameters = {"one": context.pick(context.sorts)} if context.chance(40) else {}
    context = replace(context, names=parameters)
    fairness = _fairness(context)
    goal = _goal(context)
    if context.chance(45):
        _add(context.machine.eventually(fairness=fairness), name, parameters, goal)
    else:
        trigger = _goal(context) if context.chance(70) else boolean(context, 2)
        _add(
            context.machine.leads_to(fairness=fairness),
            name,
            parameters,
            lambda symbols: (trigger(symbols), goal(symbols)),
        )


@st.composite
def machines_with_recurrence(draw: DrawFn, most_states: int = 300) -> Machine:
    """Like `live_machines`, with one `finitely_often` about a condition and one about some actions."""
    machine = draw(machines(most_states))
    variables = tuple(Declared(v, v.name, v.sorts, v.domain) for v in machine.variables)
    context = TermContext(draw, machine, variables, tuple(machine.tables))
    actions = [action for action in machine.actions if context.chance(40)] or [context.pick(machine.actions)]
    _add(machine.finitely_often(fairness=_fairness(context)), context.called("steps_stop"), {}, lambda _: actions)
    parameters = {"one": context.pick(context.sorts)} if context.chance(40) else {}
    context = replace(context, names=parameters)
    _add(machine.finitely_often(fairness=_fairness(context)), context.called("states_stop"), parameters, _goal(context))
    return machine


def _add(decorator: Any, name: str, parameters: dict[str, type[Sort]], term: Term) -> None:
    def with_one(one: Any) -> Any:
        return term({"one": one})

    def with_none() -> Any:
        return term({})

    body = with_one if parameters else with_none
    body.__name__ = name
    body.__annotations__ = dict(parameters)
    decorator(body)


def _goal(context: TermContext) -> Term:
    """A goal that is often false at first, and may change back and forth."""
    if context.wide and context.chance(40):
        return compare_shares(context, 1)
    if context.chance(25):
        return boolean(context, 2)
    variable = context.pick(context.variables)
    value = context.pick(values_of(variable.domain)[::-1])
    mine = [s for s in variable.sorts if context.named(s)]
    if len(variable.sorts) == len(mine) and mine:
        names = context.indices(variable.sorts)
        return lambda symbols: variable.read(symbols, names) == value
    every = over_all(variable, lambda cell: cell == value)
    return every if context.chance(60) else lambda symbols: negation(every(symbols))


def _fairness(context: TermContext) -> list[Fairness]:
    found: list[Fairness] = []
    functions = stand_ins(context.machine)
    if context.chance(25):
        left_out = [f for f in functions if context.chance(25)]
        found.append(context.machine.progress(but=left_out if len(left_out) < len(functions) else []))
    for function in functions:
        action = next(a for a in context.machine.actions if a.name == function.__name__)
        if context.chance(35):
            continue
        kind = strong if context.chance(50) else weak
        if action.parameters and context.chance(50):
            some = [p.name for p in action.parameters if context.chance(60)]
            found.append(kind(each(function, *some)))
        else:
            found.append(kind(function))
    return found
