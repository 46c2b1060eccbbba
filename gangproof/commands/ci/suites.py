"""Turns each command's result into cases. Each function imports only the engine that it needs."""

from __future__ import annotations

import inspect
import re
import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from gangproof.commands.ci.cases import Case, ReportedPlace, Status, Suite
from gangproof.output.document import Section
from gangproof.output.text import to_text

if TYPE_CHECKING:
    from gangproof.designs.diff.result import Diffed
    from gangproof.designs.mutants.generated import MutationReport
    from gangproof.designs.sweeps.run import Sweep
    from gangproof.review.lint.answer import Linted
    from model.conform import Conformance
    from model.language import Machine
    from model.prove.certificate.read import Certified
    from model.results.proof import Proof
    from model.results.proof_extent import AnySize
    from model.results.trace import Trace
    from model.results.verdict import PropertyVerdict, ScopeVerdict, Verdict
    from reference.scenarios import Outcome
    from specs._support.trials import Trial
    from specs.mutant import Mutant

_STATUS: Final = {
    **dict.fromkeys(("holds", "caught", "conforms", "verified"), Status.PASSED),
    **dict.fromkeys(("violated", "survives", "diverges", "refused", "invalid"), Status.FAILED),
    "unknown": Status.UNKNOWN,
    "vacuous": Status.VACUOUS,
}


def of_check(words: Sequence[str], machine: Machine, verdict: Verdict) -> Suite:
    """Return a case for each property, and one for the exploration. ``words`` are SPEC and its parameters."""
    from gangproof.designs.check.headline import headline

    rest = replace(verdict, properties=())
    idle = [ReportedPlace(a.at.file, a.at.line) for a in machine.actions if a.name in verdict.never_fired]
    idle += [ReportedPlace(at.file, at.line) for at in verdict.audit.never_entered or ()]
    whole = Case(
        "state-space",
        "state-space",
        "The check covers every reachable state, and every action can happen.",
        _STATUS[rest.outcome.value],
        headline(rest),
        tuple(idle) if idle and verdict.coverage.complete else (_declared(machine, "")[0],),
        seconds=verdict.coverage.seconds + verdict.coverage.compile_seconds,
    )
    cases = []
    for result in verdict.properties:
        part = verdict.scope_of(result)
        case = _property(part.machine if part else machine, result)
        if part is not None and case.status in (Status.FAILED, Status.UNKNOWN):
            case = replace(case, message=f"{case.message}. {_scope_text(words, part)}")
        cases.append(case)
    # Without these options, the command in the report's title could give another verdict.
    sizes = f"--draws {verdict.draws.asked}" if verdict.draws else "--scopes"
    options = {
        sizes: verdict.scopes and not verdict.ranges,
        "--strict": verdict.audit.strict,
        "--vacuity": verdict.audit.vacuity is not None,
        f"--assume {shlex.quote(verdict.assumption)}": verdict.assumption,
    }
    subject = " ".join([*words, *(name for name, is_given in options.items() if is_given)])
    return Suite(subject, (*cases, whole), _assuming(verdict.assumption))


def _assuming(assumption: str) -> tuple[str, ...]:
    return (f"This leaves out the configurations for which {assumption} is false.",) if assumption else ()


def _scope_text(words: Sequence[str], part: ScopeVerdict) -> str:
    """Name the scope, and the command that checks it alone."""
    from gangproof.designs.scopes import assignments_in

    spec, *given = words
    command = part.command or shlex.join(["gangproof", "check", spec, *assignments_in(part.scope, given)])
    symmetry = " --symmetry" if part.verdict.coverage.symmetry else ""
    return f"To check the configuration {part.scope.name} alone, run {command}{symmetry}"


def of_diff(subject: str, found: Diffed) -> Suite:
    """Return a case for each property, which passes unless the change made it worse, and one for the runs."""
    cases = []
    for each in found.properties:
        verdict = each.latest
        part = found.part_with(verdict)
        case = _property(part.machines[each.new is not None], verdict)
        status = _STATUS[each.counts_as.value]
        message = f"{each.name}: {each.description}" + (f"; {each.new.how}" if each.new is not None else "")
        message += f"; {found.where(part)}" if part.place.scope and status is not Status.PASSED else ""
        message += f". {remark}" if (remark := found.remark_on(each)) else ""
        if each.failures is not None and each.failures.added is not None:
            case = replace(case, details=f"{case.details}\n\n{each.failures.added.parting}")
        elif status is not Status.FAILED:
            case = replace(case, details="", steps=())
        cases.append(replace(case, status=status, message=message))
    for side in found.comparisons:
        _, new = found.part_with(side).machines
        place = ReportedPlace(new.actions[-1].at.file, new.actions[-1].at.line)
        is_required = found.refines is not None or side.outcome.value == "unknown"
        name = f"runs-of-{side.side}" if found.refines is None else "refinement"
        about = "The runs of both specs are compared." if found.refines is None else "The new spec refines the old one."
        steps = tuple(_steps(new, side.trace)) if is_required and side.trace is not None else ()
        details = "" if side.trace is None else f"{side.trace.table()}\n\n{side.why}"
        status = _STATUS[side.outcome.value] if is_required else Status.PASSED
        places = (replace(steps[-1], note="") if steps else place,)
        cases.append(Case(name, name, about, status, side.summary, places, details, steps))
    # An edit that never runs is in no other case, and the report must agree with the exit status.
    if found.outcome.exit_status and all(case.status is Status.PASSED for case in cases):
        about, place = "Each part of the change runs.", _declared(found.machines[1], "")[0]
        cases.append(Case("change", "change", about, _STATUS[found.outcome.value], found.reason, (place,)))
    return Suite(subject, tuple(cases), _assuming(found.new.assumption))


def of_proof(words: Sequence[str], machine: Machine, proof: Proof, refined_by: Machine | None = None) -> Suite:
    """Return a case for each property, and the assumptions. ``machine`` is the slice of ``refined_by``."""
    from gangproof.designs.prove.proof_text import caution_text, unbounded_text, vacuous_text
    from model.results.extent import covered_text

    sorts = {} if proof.any_size is None else {sort: by for sort, by in proof.any_size.sorts.items() if by}
    free = set() if proof.any_size is None else proof.any_size.open_parameters
    fixed = _assignments({name: value for name, value in proof.parameters.items() if name not in free})
    assumptions = [_scope(proof.spec, fixed, list(sorts))]
    if proof.any_size is not None and (proof.any_size.values or proof.any_size.is_restricted):
        assumptions.append(f"It is a proof {covered_text(proof.any_size)}.")
    if refined_by is not None:
        sizes = " ".join(_assignments(refined_by.parameters))
        assumptions.append(
            f"The proof is about a slice (an abstraction) of {refined_by.name}. It assumes that the spec refines the "
            f"slice at every size, which is checked only for {sizes}."
        )
    assumptions += unbounded_text(proof)
    cases = []
    for claimed in proof.claimed:
        case = _property(machine.with_auxiliary(), claimed.verdict)
        again = f". To find it again: {claimed.command}" if claimed.command else ""
        cases.append(replace(case, message=case.message + again))
    if proof.unreached.never_fired:
        places = tuple(
            ReportedPlace(a.at.file, a.at.line) for a in machine.actions if a.name in proof.unreached.never_fired
        )
        cases.append(
            Case("actions", "actions", "Every action can happen.", Status.VACUOUS, vacuous_text(proof), places)
        )
    elif caution := caution_text(proof):
        assumptions.append(f"{caution}.")
    if proof.certificate is not None and (warning := proof.certificate.warning):
        about = "The requested certificate is written."
        place = ReportedPlace(str(proof.certificate.path))
        cases.append(Case("certificate", "certificate", about, Status.UNKNOWN, warning, (place,)))
    return Suite(" ".join(words), tuple(cases), tuple(assumptions))


def _assignments(parameters: Mapping[str, object]) -> list[str]:
    from model.results.wording import typed

    return [f"{name}={typed(value)}" for name, value in parameters.items()]


def _scope(spec: str, fixed: Sequence[str], sorts: Sequence[str] = ()) -> str:
    any_number = f" for any number of {', '.join(sorts)}" if sorts else ""
    only = f", with these parameters only: {' '.join(fixed)}" if fixed else ""
    return f"The proof covers runs of any length of {spec}{any_number}{only}."


def _no_faults(proved: Sequence[str]) -> list[str]:
    from model.results.proof import assumptions

    return [f"The proof assumes {name}: a run ends at a step that violates it." for name in assumptions(proved)]


def _property(machine: Machine, p: PropertyVerdict) -> Case:
    place, about = _declared(machine, p.name)
    message = f"{p.name} {'holds' if p.outcome.value == 'holds' else f'is {p.outcome.value}'}: {p.how}"
    case = Case(p.name, p.name, about, _STATUS[p.outcome.value], message, (place,))
    if p.trace is None or case.status is Status.PASSED:
        return case
    return replace(case, details=p.trace.explained(), steps=tuple(_steps(machine, p.trace)))


def _declared(machine: Machine, name: str) -> tuple[ReportedPlace, str]:
    """Return a property's place and description. A built-in one gets the line of the spec's first variable."""
    from model.language.variations.inheritance import before_users_edits
    from model.results.property_verdict import BUILT_IN_CLAIMS
    from specs._support.design_rules import description

    for p in machine.properties:
        if p.name == name:
            sentences = description(p.doc, p.at.file, is_varied=before_users_edits(machine) is not None)
            return ReportedPlace(p.at.file, p.at.line), " ".join(sentences) or name
    at = machine.variables[0].at
    return ReportedPlace(at.file, at.line), BUILT_IN_CLAIMS.get(name, name)


def _steps(machine: Machine, trace: Trace) -> Iterator[ReportedPlace]:
    from model.results.wording import typed

    lines = {action.name: action.at for action in machine.actions}
    for number, (step, changes) in enumerate(zip(trace.steps, trace.changes(), strict=True)):
        # A proof for any size may find a trace at a size where the spec has more actions.
        at = lines.get(step.action, machine.variables[0].at)
        changed = step.fault or "; ".join(f"{cell} = {typed(new)}" for cell, (_, new) in changes.items()) or "no change"
        loop = "the loop begins: " if number == trace.loop_start else ""
        yield ReportedPlace(at.file, at.line, f"{loop}{step.call}: {changed}")


def _defined(function: Callable[..., Machine]) -> ReportedPlace:
    code = inspect.unwrap(function).__code__
    return ReportedPlace(code.co_filename, code.co_firstlineno)


def of_mutants(spec: str, mutants: Mapping[tuple[str, str], Mutant], trials: Sequence[Trial]) -> Suite:
    """Return a case for each mutant. A failure points to the property that should have caught it."""
    cases = []
    for t in trials:
        status = _STATUS[t.fate.value]
        places = () if status is Status.PASSED else (_declared(mutants[t.spec, t.name].base(), t.told.name)[0],)
        about, message = (
            "Each deliberate mistake is caught by the property that it names.",
            f"mutant {t.name}: {t.fate.value}: {t.because}",
        )
        cases.append(Case(f"{t.spec} {t.name}", "mutant", about, status, message, places, t.what, seconds=t.seconds))
    return Suite(spec, tuple(cases))


def of_generated_mutants(report: MutationReport) -> Suite:
    """Return a case for each generated mutant. A failure points to the line that was mutated."""
    from gangproof.designs.mutants.generated_answer import survivor_blocks

    statuses = {"survives": Status.FAILED, "undecided": Status.UNKNOWN}
    cases = [
        Case(
            name=mutant.mutation.name,
            rule="generated_mutant",
            about="A property notices each deliberate mistake that changes the spec's runs.",
            status=statuses.get(mutant.fate.value, Status.PASSED),
            message=f"{mutant.mutation.name}: {mutant.fate.value}",
            places=(ReportedPlace(mutant.mutation.file, mutant.mutation.line),),
            details=mutant.why if mutant.trace is None else to_text([Section("", survivor_blocks(mutant))]),
        )
        for mutant in report.mutants
    ]
    return Suite(f"{report.spec} --scopes" if report.scopes else report.spec, tuple(cases))


def of_sweep(found: Sweep, symmetry: bool) -> Suite:
    """Return a case for each point."""
    from gangproof.designs.sweeps.answer import check_command
    from gangproof.designs.sweeps.grid import assignments_of
    from specs._support.loading import find_function

    places, about = (_defined(find_function(found.spec)),), "The properties hold in every configuration of the sweep."
    cases = []
    for p in found.points:
        name, details = " ".join(assignments_of(p.parameters)), check_command(found.spec, p, symmetry, found.only)
        message = f"{name}: {p.verdict}: {p.reason}"
        cases.append(Case(name, "sweep-point", about, _STATUS[p.verdict], message, places, details, seconds=p.seconds))
    return Suite(" ".join([found.spec, *found.grid.axes]), tuple(cases))


def of_conformance(spec: str, file: str, machine: Machine, found: Conformance) -> Suite:
    """Return a case for the log, and one for each property that it violates."""
    from gangproof.designs.conform.answer import conformance_blocks

    def place(where: str) -> ReportedPlace:
        line = re.match(r"line (\d+)", where)
        return ReportedPlace(file, int(line[1]) if line else None)

    message, _, details = to_text(conformance_blocks(machine, found)).partition("\n\n")
    message = " ".join(message.split())
    at = place(found.divergence.where if found.divergence else "")
    about = "The log is a run of the spec."
    status = _STATUS[found.ending.value]
    cases = [Case("conformance", "conformance", about, status, message, places=(at,), details=details)]
    for b in found.broken:
        declared, about = _declared(machine, b.property)
        message = f"the log violates {b.property} at {b.where}: {b.record}"
        cases.append(Case(b.property, b.property, about, Status.FAILED, message, (place(b.where), declared)))
    return Suite(f"{spec} {file}", tuple(cases))


def of_lint(paths: Sequence[str], linted: Linted) -> Suite:
    """Return a case for each finding, and one that passes for each rule without any."""
    from gangproof.review.lint.rules import SOURCES

    cases = []
    for rule, source in SOURCES.items():
        passed = Case(rule.value, rule.value, source, Status.PASSED, "", ())
        cases += [
            replace(passed, status=Status.FAILED, message=f.why, places=tuple(map(ReportedPlace.parse, f.where)))
            for f in linted.findings
            if f.rule is rule
        ] or [passed]
    return Suite(" ".join(paths), tuple(cases))


def of_scenarios(paths: Sequence[str], outcomes: Sequence[Outcome]) -> Suite:
    """Return a case for each scenario."""
    cases = (
        Case(
            each.scenario.id,
            "scenario",
            "The reference scheduler produces the scenario's expected result.",
            Status.PASSED if each.passed else Status.FAILED,
            f"{each.scenario.id}: {'; '.join(each.differences)}",
            (ReportedPlace.parse(each.scenario.field.location),),
        )
        for each in outcomes
    )
    return Suite(" ".join(paths), tuple(cases))


def of_certificate(
    file: str, answer: str, problem: str | None, certified: Certified | None = None, extent: AnySize | None = None
) -> Suite:
    """Return one case, and the assumptions of the certificate."""
    about, message = "The certificate is a valid proof for the spec.", f"{answer}: {problem}" if problem else answer
    assumed = () if certified is None else (_scope(certified.spec, certified.parameters), *_no_faults(certified.claims))
    if certified is not None and (certified.is_for_any_size or certified.is_for_any_value):
        from gangproof.designs.prove.certificate import extent_text, unclaimed_text

        assumed = (f"The proof covers {extent_text(certified, extent)}.", *unclaimed_text(certified)) if extent else ()
    return Suite(
        file, (Case("certificate", "certificate", about, _STATUS[answer], message, (ReportedPlace(file),)),), assumed
    )
