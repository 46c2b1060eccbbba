"""The result of random walks, which is never HOLDS."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from gangproof.runtime.diagnostic import Diagnostic
from model.results.coverage import Taken, values_json
from model.results.finding import as_finding
from model.results.json_types.checks import WalksJson
from model.results.leading import leading_violation
from model.results.property_verdict import properties_json, property_named, trace_json
from model.results.verdict import Outcome, PropertyVerdict


@dataclass(frozen=True, slots=True)
class Seen:
    """Statistics of the walks.

    ``steps`` is the total, split by action in ``actions``. ``depth`` is the longest walk, and ``dead_ends`` walks
    reached a state without a step. Unless ``exact``, ``distinct_states`` is an estimate within about one percent.
    ``values`` has an entry for each variable.
    """

    walks: int
    steps: int
    depth: int
    dead_ends: int
    distinct_states: int
    exact: bool
    actions: Mapping[str, int]
    values: tuple[Taken, ...]
    seconds: float = 0.0
    compile_seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class Simulation:
    """The result for one machine. ``walks`` and ``steps`` are the requested numbers; ``stopped`` says why there were
    fewer."""

    spec: str
    parameters: Mapping[str, Any]
    properties: tuple[PropertyVerdict, ...]
    walks: int
    steps: int
    seed: int
    seen: Seen
    stopped: str | None = None
    defaults: Mapping[str, Any] = field(default_factory=dict, kw_only=True, repr=False, compare=False)
    """The default of each of ``parameters``."""
    about: str = field(default="", kw_only=True, repr=False, compare=False)
    """What the spec models, in words, such as "the design document"."""
    warnings: tuple[Diagnostic, ...] = field(default=(), kw_only=True, repr=False, compare=False)
    """Those of the spec."""

    @property
    def outcome(self) -> Outcome:
        """VIOLATED or UNKNOWN."""
        violated = any(p.outcome is Outcome.VIOLATED for p in self.properties)
        return Outcome.VIOLATED if violated else Outcome.UNKNOWN

    @property
    def first_violation(self) -> PropertyVerdict | None:
        """The violated property with the shortest trace."""
        violated = [p for p in self.properties if p.outcome is Outcome.VIOLATED and p.trace is not None]
        return as_finding(min(violated, key=lambda p: len(p.trace or ()), default=None))

    @property
    def leading_violation(self) -> PropertyVerdict | None:
        """The violation to show first. One that the spec marks as known comes last."""
        return as_finding(leading_violation(self.properties))

    def __getitem__(self, name: str) -> PropertyVerdict:
        """The answer for one property. KeyError if there is none of that name."""
        return property_named(self.spec, self.properties, name)

    def to_json(self, shown: str | None = None) -> WalksJson:
        """The JSON of ``gangproof simulate``; ``trace`` is of ``trace_property``: ``shown`` or the first violated."""
        told, seen = self.first_violation if shown is None else self[shown], self.seen
        return {
            "spec": self.spec,
            "parameters": dict(self.parameters),
            "verdict": self.outcome.value,
            "properties": properties_json(self.properties),
            "seed": self.seed,
            "walks": seen.walks,
            "walks_asked": self.walks,
            "steps": seen.steps,
            "most_steps": self.steps,
            "stopped": self.stopped,
            "depth": seen.depth,
            "dead_ends": seen.dead_ends,
            "distinct_states": seen.distinct_states,
            "distinct_states_exact": seen.exact,
            "actions": dict(seen.actions),
            "values": [values_json(each) for each in seen.values],
            "seconds": round(seen.seconds, 3),
            "compile_seconds": round(seen.compile_seconds, 3),
            **trace_json(told),
        }
