"""The plain ``check``, which explores the spec at one set of values for its parameters.

Only this search can be saved in a checkpoint and resumed, and only it can go on to test the properties themselves:

    check gang nodes=3 --resume gang.checkpoint
    check gang nodes=3 --vacuity       makes small faults in the actions, and asks which properties notice them
"""

import copy
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof.designs.check.describing import described
from gangproof.designs.check.exploring import Exploration
from gangproof.designs.check.parameter_search import ParameterSearch
from gangproof.designs.specs import Instance, Spec, command_arguments, machine
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UsageError
from model.explore import Saving
from model.explore.search.checkpoint.earlier_releases import machine_to_resume
from model.language import Machine
from model.results.verdict import Outcome, Verdict
from specs._support.assuming import is_excluded


@dataclass(frozen=True, kw_only=True)
class OneSetOptions:
    """The options of `check` that only the search of one set reads."""

    vacuity: bool = False
    strict: bool = False
    """Whether a value that is never taken, or a step that changes nothing, makes the verdict VACUOUS."""
    saving: Saving | None = None
    """Where and when to write a checkpoint."""
    resume: Path | None = None
    mutant_progress: Callable[[int, int], None] | None = None


class OneSet(ParameterSearch):
    """Explores one machine, which is the spec built for the given values."""

    def __init__(self, spec: Spec, options: OneSetOptions) -> None:
        built = machine(spec)
        if isinstance(spec, Instance) and is_excluded(spec):
            raise UsageError(
                f"the assumption {spec.assumption} is false for these parameters, so there is nothing to check. "
                "Give other values, ranges or `draws`"
            )
        self._assumption = spec.assumption if isinstance(spec, Instance) else ""
        self._options = options
        self.machine = built
        self._notes: tuple[Diagnostic, ...] = ()
        if options.resume:  # a checkpoint of an earlier release needs the machine of that release
            self.machine, self._notes = machine_to_resume(options.resume, built, command_arguments(spec))

    def run(self, exploration: Exploration) -> Verdict:
        options = self._options
        verdict = exploration.explore(
            self.machine, time_limit=exploration.time_limit, saving=options.saving, resume=options.resume, costs=True
        )
        declared_scopes = tuple(scope.name for scope in self.machine.scopes)
        verdict = replace(verdict, background=replace(verdict.background, unchecked_scopes=declared_scopes))
        if options.vacuity:
            verdict = self._with_vacuity(verdict, exploration)
        verdict = replace(
            verdict, audit=replace(verdict.audit, strict=options.strict), warnings=(*verdict.warnings, *self._notes)
        )
        return described(verdict, self.machine, exploration.names, self._assumption)

    def _with_vacuity(self, verdict: Verdict, exploration: Exploration) -> Verdict:
        """Try mutants of the actions. A property that none of them violates is vacuous."""
        from model.mutants.vacuity import vacuity, with_vacuity

        # A search that the user has stopped needs no mutants. But if it had finished before the stop, go on, so that
        # the verdict lists the mutants as untried.
        if exploration.stop and exploration.stop() and verdict.outcome is Outcome.UNKNOWN:
            return verdict
        found = vacuity(
            lambda: _with_properties_of(verdict, self.machine),
            verdict,
            time_limit=exploration.time_limit,
            stop=exploration.stop,
            max_memory=exploration.max_memory,
            threads=exploration.threads,
            progress=self._options.mutant_progress,
        )
        return with_vacuity(verdict, found)


def _with_properties_of(verdict: Verdict, built: Machine) -> Machine:
    """Return a copy of ``built`` without the properties that ``verdict`` has left out."""
    left_out = {result.name for result in verdict.selection.left_out}
    other = copy.copy(built)
    other.properties = [claim for claim in built.properties if claim.name not in left_out]
    return other
