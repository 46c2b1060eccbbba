"""Explores one machine with the options of a `check`. Every search calls this for the sets that it builds."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import model.explore
from gangproof.designs.selection import restricted
from gangproof.runtime.diagnostic import Diagnostic
from model.explore import Progress
from model.explore.explorer import unexplored
from model.language import Machine
from model.results.verdict import PropertyVerdict, Verdict


@dataclass(frozen=True, kw_only=True)
class Exploration:
    """The options of `check` that apply to every search, with the meanings that they have there."""

    names: Sequence[str] = ()
    """The properties that count. Without any, all do."""
    max_states: int | None = None
    max_memory: int | None = None
    time_limit: float | None = None
    """For the whole search, which gives `explore` what is left."""
    stop_at_first: bool = False
    symmetry: bool = False
    coverage: bool = True
    threads: int | None = None
    spill: Path | None = None
    progress: Callable[[Progress], None] | None = None
    tell: Callable[[str], None] = lambda _: None
    """Receives the progress of a search over many sets."""
    stop: Callable[[], bool] | None = None

    def explore(self, built: Machine, ended_by: Diagnostic | None = None, **changed: Any) -> Verdict:
        """Return the verdict of one machine, or UNKNOWN for the reason ``ended_by``. ``changed`` overrides options."""
        options: dict[str, Any] = {
            "max_states": self.max_states,
            "max_memory": self.max_memory,
            "stop_at_first": self.stop_at_first,
            "symmetry": self.symmetry,
            "coverage": self.coverage,
            "threads": self.threads,
            "spill": self.spill,
            "progress": self.progress,
            "stop": self.stop,
            **changed,
        }
        verdict = model.explore.explore(built, **options) if ended_by is None else unexplored(built, ended_by)
        if self.names:
            verdict = restricted(built, verdict, built.with_parts(self.names))
        return replace(verdict, properties=explained(built, verdict.properties))


def explained(built: Machine, verdicts: tuple[PropertyVerdict, ...]) -> tuple[PropertyVerdict, ...]:
    """Add to each trace the evidence of its violation."""
    if all(result.trace is None for result in verdicts):
        return verdicts
    from model.explain.evidence import with_evidence

    return with_evidence(built, verdicts)
