"""``finitely_often`` as a never claim, for Spin's search for acceptance cycles.

Spin's fairness applies to processes, so the claim states the fairness of actions itself. A run violates the property
if each of these happens again and again: the event, and for each weak demand one of its steps or a state that disables
them all. A variable ``last`` has the number of the step that has just changed the state. *Probes* are options that
change nothing else, and set it to a negative number if they find the event, or a disabled demand. The claim waits for
one after the other. It begins with a 0, which one more probe sets, so that no old value counts twice.

All of this is compiled only with ``-Dcheck_NAME``. Without that flag, Spin stores the states of the spec and no more.
"""

from collections.abc import Callable, Collection, Iterator

from model.export.promela import terms
from model.export.promela.ground import Environment
from model.export.promela.steps import OptionWriter
from model.export.promela.terms import Term
from model.export.promela.writes import Scratch
from model.language import Action, Machine, Property, PropertyKind
from model.semantics import Semantics
from model.semantics.liveness import arguments, counted_instances, demands


def has_never_claim(claim: Property) -> bool:
    """Strong fairness is about all states of a loop, which a probe that a run may skip cannot see."""
    return claim.kind is PropertyKind.FINITELY_OFTEN and not any(fairness.strong for fairness in claim.fairness)


class Recurrences:
    """Writes the parts of a model that check ``claims``. ``fresh`` reserves a name."""

    def __init__(
        self, machine: Machine, claims: list[Property], steps: OptionWriter, fresh: Callable[[str], str]
    ) -> None:
        self._machine = machine
        self._steps = steps
        self._instances = Semantics(machine).instances
        self._numbers = {(i.action.name, i.values): number for number, i in enumerate(self._instances, 1)}
        """Steps count from 1, because ``last`` is 0 after a step that changes nothing."""
        self._fresh = fresh
        self._last = fresh("last_step")
        self._note = fresh("NOTE_STEP")
        self.switches = {claim: fresh(f"check_{claim.name}") for claim in claims}
        """The macro that turns on the check of each property."""

    def declarations(self) -> Iterator[str]:
        """The variable ``last``, and the macro by which a step sets it."""
        yield f"#if {' || '.join(f'defined({switch})' for switch in self.switches.values())}"
        yield f"int {self._last};"
        yield f"#define {self._note}(number, has_moved) {self._last} = ((has_moved) -> number : 0)"
        yield "#else"
        yield f"#define {self._note}(number, has_moved) skip"
        yield "#endif"

    def note(self, action: Action, env: Environment) -> Callable[[Term], str]:
        """Return the statement of an instance that sets ``last``, given whether it changes the state."""
        number = self._numbers[action.name, tuple(env[symbol.uid] for symbol in action.symbols)]
        return lambda has_moved: f"{self._note}({number}, {has_moved.text})"

    def probes(self, claim: Property) -> Iterator[list[str]]:
        """Yield the statements of each probe. That for the event sets -1, and those for the demands -2, -3, ..."""
        yield ["0 == 0", f"{self._last} = 0"]  # always enabled; begins a round of the claim
        scratch = Scratch(self._steps.temporary)
        grounder = self._steps.grounder.using(scratch)
        # The condition of the claim is the opposite of its event.
        no_event = terms.both([grounder.ground(claim.condition, env) for env in arguments(self._machine, claim)])
        yield self._steps.unguarded([f"{self._last} = ({no_event.text} -> 0 : -1)"], scratch)
        for number, demand in enumerate(demands(self._machine, self._instances, claim.fairness), 2):
            scratch = Scratch(self._steps.temporary)
            instances = (self._instances[i] for i in sorted(demand.instances))
            can_move = terms.either([self._steps.can_move(i.action, i.environment(), scratch) for i in instances])
            yield self._steps.unguarded([f"{self._last} = ({can_move.text} -> 0 : -{number})"], scratch)

    def never_claim(self, claim: Property) -> Iterator[str]:
        """Yield the lines of the claim that accepts the fair runs in which the event recurs."""
        awaited = [("a new round", f"{self._last} == 0")]
        awaited.append(("the event", self._is_among(-1, counted_instances(self._instances, claim))))
        for number, demand in enumerate(demands(self._machine, self._instances, claim.fairness), 2):
            awaited.append((demand.label.replace("*/", "* /"), self._is_among(-number, demand.instances)))
        accept = self._fresh("accept_round")
        yield "never {"
        yield f"{accept}: skip;"
        for what, condition in awaited:
            yield f"  do :: {condition} -> break :: true od; /* {what} */"
        yield f"  goto {accept}"
        yield "}"

    def _is_among(self, probe: int, instances: Collection[int]) -> str:
        return " || ".join(f"{self._last} == {number}" for number in (probe, *(i + 1 for i in sorted(instances))))
