"""An instance of a spec that stands for a part of a user's cluster, with what it keeps and what it drops."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from gangproof.text.amounts import show_amount
from model.display import counted
from model.language import Machine
from model.verdict import typed
from reference.cluster import PODS, Application
from reference.errors import sample
from specs.editions import EDITION, of_edition
from specs.loading import find_function
from specs.parameters import shown


@dataclass(frozen=True, slots=True)
class Abstraction:
    """``title`` names the part of the cluster and ``subject`` what the spec models. ``covers`` says how much of that
    part is here and ``gangs`` which gangs; ``mapping`` pairs what stands in the cluster with what stands in the
    instance; ``dropped`` says what is left out. ``repair`` is the parameter that turns on the spec's proposed fix;
    ``if_violated`` is what the reader has to know before acting on a violation."""

    title: str
    subject: str
    covers: str
    gangs: tuple[str, ...]
    machine: Machine
    mapping: tuple[tuple[str, str], ...]
    dropped: tuple[str, ...]
    repair: str = ""
    if_violated: str = ""

    @property
    def command(self) -> str:
        """The command that checks the same instance: the edition, and what is not its default."""
        name, values = self.machine.name, self.machine.parameters
        function = find_function(name)
        defaults = of_edition(function, {})
        if EDITION in values:
            defaults = of_edition(function, {EDITION: type(defaults[EDITION])(values[EDITION])})
        own = [f"{k}={typed(v)}" for k, v in values.items() if k == EDITION or typed(v) != typed(shown(defaults[k]))]
        return " ".join(["gangproof check", name, *own])

    @property
    def hosts(self) -> tuple[str, ...]:
        """The elements that pods are placed on; in a spec without nodes, its queues."""
        names = {sort.__name__: declared.names for sort, declared in self.machine.sorts.items()}
        return next((names[sort] for sort in ("Node", "Rack", "Instance", "Queue") if sort in names), ())


def gang_row(app: Application, resource: str) -> str:
    """A gang as the mapping shows it."""
    asked = show_amount(resource, app.placeholder_ask.amount(resource))
    return f"gang {app.name}: {resource} {asked} in {counted(app.members, 'pod')}, {app.queue}"


def other_resources(gangs: Iterable[Application], resource: str) -> Iterator[str]:
    """The note on resources that ``gangs`` ask for and the instance does not count."""
    if others := sorted({r for a in gangs for r in a.placeholder_ask} - {resource, PODS}):
        yield f"other resources ({', '.join(others)}): only {resource}, the tightest, is counted"


def other_gangs(gangs: Iterable[Application], chosen: Sequence[Application], why: str) -> Iterator[str]:
    """The note on those of ``gangs`` that are not in the instance."""
    taken = {a.name for a in chosen}
    if others := [a.name for a in gangs if a.name not in taken]:
        yield f"gangs {sample(others)}: {why}"


def element_names(names: Iterable[str]) -> list[str]:
    """``names`` as a spec can print them: the characters of its notation become ``_``, and doubles get a number."""
    found: list[str] = []
    for name in names:
        plain = re.sub(r"[^\w.:@/+-]", "_", name) or "_"
        plain = "none_" if plain == "none" else plain  # which a spec prints for no element
        tried = itertools.chain([plain], (f"{plain}.{i}" for i in itertools.count(2)))
        found.append(next(t for t in tried if t not in found))
    return found
