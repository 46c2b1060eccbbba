"""Proves that a ground program has no loop: its runs can change the state only finitely often.

A *measure* gives a number to each cell of one variable, such as its value, or 1 if it is WAITING and else 0. If no step
raises a measure in any cell, then the steps of a loop leave that measure as it is. We assume so from then on, which
may let the next measure pass. For gangs that wait, take pods one by one, run and finish:

1. No gang becomes WAITING, so none stops waiting in a loop.
2. Then none starts to run, so none stops running either.
3. Only the end of a run frees pods, so no step that is left lowers ``held``. None can then raise it in a loop.

There is no loop if no step is left that changes the state. The argument uses no invariant, so it can fail for a program
without loops. It never succeeds for one that has a loop.
"""

import contextlib
from collections.abc import Iterator
from typing import Final

import z3

from gangproof.runtime.deadline import Deadline
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.solving import OutOfTime, ask_also, limited_work
from model.prove.encoding import Encoding, State, View
from model.prove.hidden_deadlock import heartbeats

_WORK_PER_QUERY: Final = 3_000_000
"""In z3's resource units, about a second. It is a count, so that the verdict is the same on a busy machine."""

type _Measure = list[tuple[Formula, Formula]]
"""For each cell of a variable, the conditions that a step raises its number, and that it lowers it."""


def has_no_loop(encoding: Encoding, deadline: Deadline) -> bool:
    """Whether it is proved that no loop exists, apart from heartbeats and steps that change nothing."""
    program, words = encoding.program, encoding.words
    before, after, chosen = encoding.state("before"), encoding.state("after"), encoding.chosen("loop")
    solver = encoding.solver()
    solver.add(encoding.in_domains(before), encoding.in_domains(after), encoding.is_step(View(before, after), chosen))
    beating = heartbeats(program.machine)
    for place, instance in enumerate(program.instances):
        if program.machine.actions[instance.action].name in beating:
            solver.add(z3.Not(encoding.is_chosen(chosen, place)))

    def is_impossible(conditions: list[Formula]) -> bool:
        with contextlib.suppress(OutOfTime), limited_work(words.context, _WORK_PER_QUERY):  # or z3 has given up
            model, _ = ask_also(solver, words.some(conditions), deadline)
            return model is None
        return False

    left = list(_measures(encoding, before, after))
    while not is_impossible([old != new for old, new in zip(before, after, strict=True)]):
        failing = []
        for measure in left:
            rises, falls = [rise for rise, _ in measure], [fall for _, fall in measure]
            if is_impossible(rises) or is_impossible(falls):
                solver.add(z3.Not(words.some([*rises, *falls])))
            else:
                failing.append(measure)
        if len(failing) == len(left):
            return False
        left = failing
    return True


def _measures(encoding: Encoding, before: State, after: State) -> Iterator[_Measure]:
    """A number is its own measure. Any other variable has a measure for each of its values."""
    for variable in encoding.machine.variables:
        cells = zip(encoding.cells, before, after, strict=True)
        pairs = [(old, new) for cell, old, new in cells if cell.variable is variable]
        if isinstance(variable.domain, range):
            yield [(old < new, new < old) for old, new in pairs]
            continue
        for value in encoding.machine.values(variable.domain):
            has_value = [(old == encoding.raw(old, value), new == encoding.raw(new, value)) for old, new in pairs]
            yield [(z3.And(z3.Not(had), has), z3.And(had, z3.Not(has))) for had, has in has_value]
