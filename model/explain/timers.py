"""Says in words what a condition on a timer has found, because its variable holds -1 for off and 0 for expired."""

from typing import Final

from model.language import Const, Expr, Op, Read
from model.language.data.timers import EXPIRED, OFF, NotOverdue
from model.language.printing.wording import Wording
from model.semantics import Environment, Semantics, State

_STATES: Final = {OFF: "is off", EXPIRED: "has expired"}


def timer_fact(semantics: Semantics, wording: Wording, expr: Expr, state: State, env: Environment) -> str | None:
    """Return a fact such as "boot[node1] is off" if ``expr`` tests a timer, and None otherwise."""
    timers = {view.variables[0].name for view in semantics.machine.views if view.is_timer}
    match expr:
        case NotOverdue(args=(Op(args=(timer, _)),)) if not semantics.evaluate(expr, state, env):
            return f"{wording.text(timer, env)} has expired and is urgent, so the clock has stopped"
        case Op(args=(Read(variable=variable) as timer, Const())) if variable.name in timers:
            units = semantics.evaluate(timer, state, env)
            return f"{wording.text(timer, env)} {_STATES.get(units, f'has {units} left')}"
    return None
