"""Measures the properties of a spec with generated mutants, in this process or in several."""

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from gangproof.designs.mutants.generated_answer import report_blocks
from gangproof.designs.mutants.generated_json import generated_mutants_answer
from gangproof.designs.mutants.generated_record import MutationRecord
from gangproof.designs.scopes import in_scopes
from gangproof.designs.specs import Spec, current_machine, machine, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block
from gangproof.runtime.parallel import ParallelMap, limited_to
from model.language import Machine
from model.mutants.judging import Jury
from model.mutants.result import JudgedMutant
from model.results.verdict import Outcome
from specs._support.subjects import subject_of


@dataclass(frozen=True, slots=True)
class MutationReport(Answer, MutationRecord):
    """The fate of each generated mutant of a spec, in the order of its source."""

    json_format = Json("mutants_generated", generated_mutants_answer)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(self, *, verbose: bool = False) -> Iterator[Block]:
        """Yield the answer."""
        return report_blocks(self, verbose=verbose)


@takes_parameters
def try_generated_mutants(
    spec: Spec,
    /,
    *,
    scopes: bool = False,
    workers: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[int, int], None] | None = None,
    **parameters: object,
) -> MutationReport:
    """Generate the mutants of a spec, and judge them all within ``time_limit``."""
    started = time.time()
    deadline = None if time_limit is None else started + time_limit
    built = current_machine(spec, **parameters)
    machines = _machines(spec, scopes)
    jury = Jury(machines, deadline, workers)
    judged: list[JudgedMutant] = []
    with limited_to(cpus=workers), ParallelMap(jury.judge, range(len(jury.mutations))) as mutants:
        for _, mutant in mutants:
            judged.append(mutant)
            if progress is not None:
                progress(len(judged), len(jury.mutations))
    can_catch = {name for judge in jury.judges for name in judge.catchers}
    have_caught = {name for mutant in judged for name in mutant.caught_by}
    verdicts = [judge.verdict for judge in jury.judges]
    results = [result for verdict in verdicts for result in verdict.properties]
    failing = [result.name for result in results if result.outcome in (Outcome.VIOLATED, Outcome.VACUOUS)]
    declared = [claim.name for scoped in machines.values() for claim in scoped.properties if not claim.is_generated]
    return MutationReport(
        built.name,
        dict(built.parameters),
        tuple(judged),
        failing=tuple(name for name in dict.fromkeys(failing) if name not in can_catch),
        warnings=jury.judges[0].verdict.warnings,
        seconds=time.time() - started,
        about=subject_of(built),
        scopes=tuple(machines) if scopes else (),
        caught_nothing=tuple(name for name in dict.fromkeys(declared) if name in can_catch - have_caught),
    )


def _machines(spec: Spec, scopes: bool) -> dict[str, Machine]:
    return {scope.name: instance.machine for scope, instance in in_scopes(spec)} if scopes else {"": machine(spec)}
