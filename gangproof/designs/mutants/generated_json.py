"""The JSON of ``mutants --generated``."""

from typing import Any, NotRequired, TypedDict

from gangproof.designs.json import steps_json
from gangproof.designs.mutants.generated_record import MutationRecord
from gangproof.runtime.diagnostic import DiagnosticJson, diagnostics_json
from model.mutants.result import JudgedMutant, MutantFate, MutationKind
from model.results.json_types.traces import StepJson


class GeneratedMutantJson(TypedDict):
    """One change of the spec's source. caught_by names the properties or built-in checks that fail with it."""

    name: str
    kind: MutationKind
    file: str
    line: int
    fate: MutantFate
    caught_by: list[str]
    why: str | None
    scope: NotRequired[str | None]


class SurvivorJson(GeneratedMutantJson):
    """trace is a shortest run that differs. It is a run of the mutant if adds_runs is true, or else of the spec."""

    adds_runs: bool
    trace: list[StepJson]


class GeneratedMutantsAnswer(TypedDict):
    """The fate of each generated mutant. failing names the properties that fail even without a mutation.

    caught_nothing names the other properties that caught no mutant. scopes has the names of those of --scopes.
    """

    spec: str
    parameters: dict[str, Any]
    counts: dict[str, int]
    survivors: list[SurvivorJson]
    untested_guards: list[GeneratedMutantJson]
    generated: list[GeneratedMutantJson]
    failing: list[str]
    warnings: list[str]
    diagnostics: list[DiagnosticJson]
    seconds: float
    scopes: NotRequired[list[str]]
    caught_nothing: NotRequired[list[str]]


def generated_mutants_answer(report: MutationRecord) -> GeneratedMutantsAnswer:
    """Write the answer of ``mutants --generated``."""
    return {
        "spec": report.spec,
        "parameters": dict(report.parameters),
        "counts": {fate.value: len(report.with_fate(fate)) for fate in MutantFate},
        "survivors": [
            {**_mutant(survivor), "adds_runs": survivor.adds_runs, "trace": steps_json(survivor.trace)}
            for survivor in report.survivors
        ],
        "untested_guards": [_mutant(guard) for guard in report.untested_guards],
        "generated": [_mutant(mutant) for mutant in report.mutants],
        "failing": list(report.failing),
        "warnings": list(map(str, report.warnings)),
        "diagnostics": diagnostics_json(report.warnings),
        "seconds": round(report.seconds, 3),
        "scopes": list(report.scopes),
        "caught_nothing": list(report.caught_nothing),
    }


def _mutant(mutant: JudgedMutant) -> GeneratedMutantJson:
    return {
        "name": mutant.mutation.name,
        "kind": mutant.mutation.kind,
        "file": mutant.mutation.file,
        "line": mutant.mutation.line,
        "fate": mutant.fate,
        "caught_by": list(mutant.caught_by),
        "why": mutant.why or None,
        "scope": mutant.scope or None,
    }
