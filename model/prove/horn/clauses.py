"""A machine as Horn clauses over integers, for Spacer.

The reachable states are the least relation that contains the initial states and is closed under every action.
"""

from collections.abc import Sequence
from typing import Final

import z3

from model.lowering.lower import Program
from model.parameters.smt.arithmetic import Formula, Integers
from model.parameters.smt.solving import Deadline, OutOfTime, limited, limited_work
from model.prove.claims import Claim, violated_in
from model.prove.encoding import Encoding, View
from model.prove.horn.answers import nodes_of
from model.results.node import Node

_FIRST_WORK = 10_000_000
"""In z3's resource units, which do not depend on load: about 3 seconds."""
_PLAIN = ("xform.slice", "xform.inline_linear", "xform.inline_eager")
"""Transformations that would change the relation that the answer describes."""


class Horn:
    """The clauses of ``program``."""

    def __init__(self, program: Program) -> None:
        self.program: Final = program
        self._encoding: Final = Encoding(program, Integers())
        self._state: Final = self._encoding.state("horn")
        self._view: Final = View(self._state)
        sorts = [unknown.sort() for unknown in self._state]
        self._reached: Final = z3.Function("reached", *sorts, z3.BoolSort(self._encoding.words.context))

    def invariant(self, claim: Claim, known: Sequence[Node], attempt: int, deadline: Deadline) -> list[Node] | None:
        """Conditions that hold in every reachable state and imply ``claim``, or None if Spacer finds a violation.

        ``known`` are proved invariants. Each ``attempt`` has a new seed and twice the work. Raises OutOfTime if
        undecided.
        """
        deadline.check()
        engine = self._engine(known)
        engine.set("spacer.random_seed", attempt)
        words, work = self._encoding.words, _FIRST_WORK << attempt
        try:
            with limited_work(words.context, work), limited(words.context, deadline):
                answer = engine.query(words.every([*self._somewhere(known), self._violated(claim)]))
        except z3.Z3Exception:  # how Spacer reports a limit or an interrupt
            answer = z3.unknown
        if answer == z3.sat:
            return None
        if answer == z3.unknown:
            deadline.check()
            raise OutOfTime(f"gave up after {deadline.spent:.1f} s")
        return nodes_of(self.program, engine.get_cover_delta(-1, self._reached))

    def _engine(self, known: Sequence[Node]) -> z3.Fixedpoint:
        engine = z3.Fixedpoint(ctx=self._encoding.words.context)
        engine.set(engine="spacer", **dict.fromkeys(_PLAIN, False))
        # Without equality propagation its lemmas are bounds, which it finds several times faster.
        engine.set("spacer.eq_prop", False)
        engine.register_relation(self._reached)
        engine.declare_var(*self._state)
        e, view = self._encoding, self._view
        engine.rule(self._reached(*self._state), [e.in_domains(self._state), e.initial(self._state)])
        for instance in self.program.instances:
            writes = {w.cell: e.holds(w.value, view) for w in instance.writes}
            after = [writes.get(number, unknown) for number, unknown in enumerate(self._state)]
            body = [*self._somewhere(known), e.is_enabled(instance, view), *e.sound(instance, view)]
            engine.rule(self._reached(*after), body)
        return engine

    def _somewhere(self, known: Sequence[Node]) -> list[Formula]:
        """The state is reachable, and satisfies the known invariants."""
        e = self._encoding
        return [self._reached(*self._state), e.in_domains(self._state), *(e.holds(n, self._view) for n in known)]

    def _violated(self, claim: Claim) -> Formula:
        """The state violates ``claim``, or a step from there does."""
        e, view = self._encoding, self._view
        if not claim.of_steps:
            return violated_in(e, claim, view)
        bad = []
        for place, condition in claim.steps:
            instance = self.program.instances[place]
            sound = [] if claim.leads_nowhere else e.sound(instance, view)
            bad.append(e.words.every([e.is_enabled(instance, view), *sound, e.holds(condition, view)]))
        return e.words.some(bad)
