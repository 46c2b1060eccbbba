"""Notes where Python would raise an error while it computes a value, as for the ``min`` of an empty list.

In the core, such a value is `Partial`: it violates ``NAME_is_well_defined`` only where a guard or a write uses it.
Python raises at once, whether or not anything uses the value:

    least = min(sizes)          Python fails here for an empty list
    if sizes:
        free.next = least       the core would look only here

So each such operation also calls `expect`, which notes a `Need`. At the end, `checks` adds those needs to the body that
its own guards and writes do not already imply.
"""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from gangproof.runtime.owners import owner_of
from model.language.python.errors import Location, where
from model.language.python.origins import Site, current_site
from model.language.terms.expressions import Expr, Symbol, lift, read_here
from model.language.terms.tracing import Stage
from model.language.translation.conditions import Condition
from model.language.translation.facts import Facts, Literal
from model.language.translation.reading import current


@dataclass(eq=False)
class Need:
    """For all values of ``symbols``, Python raises an error where the ``literals`` hold but not ``condition``."""

    condition: Expr
    path: tuple[Expr, ...]
    """The conditions of the branches around."""
    premises: tuple[Literal, ...]
    symbols: tuple[Symbol, ...]
    at: Location
    site: Site | None
    stage: Stage | None
    guards: int
    updates: int
    """How many guards and writes come before it."""
    ranks: tuple[Any, ...] = ()
    """Its position in the generator that is running, which may stop before it comes there."""

    @property
    def literals(self) -> list[Literal]:
        """All that must hold for Python to come here."""
        return [*((condition, True) for condition in self.path), *self.premises]

    @property
    def expressions(self) -> list[Expr]:
        """All that it reads."""
        return [self.condition, *(condition for condition, _ in self.literals)]


def expect(condition: Condition) -> None:
    """Call this for a value that Python can compute only if ``condition`` holds."""
    reading = current()
    # A body that was written for the core, or for a bundled design of that time, keeps its meaning and its digest.
    if condition is True or reading.was_core or owner_of(where().file).is_shipped:
        return
    recording = reading.recording
    guards = [(guard.condition, True) for guard in recording.guards]
    note(condition, guards)


def note(condition: Condition, guards: Sequence[Literal] = ()) -> None:
    """Note that Python raises an error here unless ``condition`` holds, if ``guards`` and the path leave that open."""
    reading = current()
    recording = reading.recording
    need = Need(
        read_here(lift(condition)),
        tuple(recording.conditions),
        tuple(reading.premises),
        tuple(reading.binders),
        where(),
        current_site(),
        recording.stage,
        len(recording.guards),
        len(recording.updates),
    )
    facts = Facts(reading.shapes, [*need.literals, *guards])
    if not facts.holds(need.condition) and not any(_repeats(need, earlier, facts) for earlier in reading.needs):
        reading.needs.append(need)
        reading.noted_needs += 1


def _repeats(need: Need, earlier: Need, facts: Facts) -> bool:
    """Whether Python would have failed at the ``earlier`` need wherever it would fail at this one."""
    shapes = current().shapes
    if earlier.stage is not need.stage or shapes.of(earlier.condition) != shapes.of(need.condition):
        return False
    is_pending = earlier.ranks != ()  # the generator's consumer has not yet said whether it comes there
    return not is_pending and all(facts.holds(*literal) for literal in earlier.literals)


@contextlib.contextmanager
def supposing(condition: Condition, truth: bool = True) -> Iterator[None]:
    """Python runs the operations inside the block only where ``condition`` has the value ``truth``."""
    premises = current().premises
    count = len(premises)
    if condition is not truth:
        premises.append((lift(condition), truth))
    yield
    del premises[count:]
