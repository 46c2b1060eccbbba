"""Answers ``prove --any`` and ``prove --any-size``: chooses the properties and the prover, and gathers the result.

A spec with a scheduling cycle goes to `cycles`, and any other to the prover for any size. For three bundled designs,
``--any-size`` proves a *slice*, which is a simpler spec. That proof counts only if the design *refines* the slice:
each of its steps is a step of the slice, or changes nothing there.

The searches of a proof also come across violations of properties that it was not to prove. They make the answer red,
unless the spec marks them as known or the user has selected other properties.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from gangproof.designs.excluding import exclusion_of
from gangproof.designs.prove.certifying import made_now, with_certificate
from gangproof.designs.prove.result import Proved
from gangproof.designs.repeating import with_commands
from gangproof.designs.selection import with_selection, with_warning_of_faults
from gangproof.designs.specs import Instance, check_properties
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.errors import UsageError
from model.language import Machine, PropertyKind
from model.language.terms.properties import DEADLOCK_FREE
from model.parameters.smt.solving import OutOfTime
from model.parameters.tuples import has_zero
from model.prove.certificate.contents import Written
from model.results.claimed import Claimed
from model.results.exclusion import Exclusion
from model.results.main_properties import theorem_of, why_unprovable
from model.results.progress_lines import EarlyVerdict
from model.results.proof import Proof
from model.results.verdict import Outcome
from specs._support.families import SpecFamily
from specs._support.slices.check import SliceReport
from specs._support.subjects import subject_of


@dataclass(frozen=True, slots=True, kw_only=True)
class Request:
    """What the user has asked for. ``family`` is the spec ``instance`` at all sizes and values, or its slice."""

    instance: Instance
    family: SpecFamily
    only: Sequence[str]
    are_values_named: bool
    """False for a bare ``--any``, which lets a parameter stay fixed if it cannot be open."""
    samples: int | None
    effort: int
    certificate: Path | None
    deadline: Deadline
    tell: Callable[[str], None]

    @property
    def is_about_whole_spec(self) -> bool:
        """Whether no option narrows the question, so that the spec's own marks choose the properties."""
        return not self.are_values_named and not self.only


def prove_for_any(request: Request) -> Proved:
    """Prove the properties of ``request``, and write the certificate if it asks for one."""
    machine = request.family.machine
    names = theorem_of(machine) if request.is_about_whole_spec else request.only
    if request.is_about_whole_spec and not names:
        raise UsageError(
            f"{machine.name} has no main property that `prove` supports. Name another property with `only`"
        )
    check_properties(machine.with_auxiliary(), names)
    if why_unprovable(machine):
        return _at_fixed_sizes(request, names)
    return _at_any_size(request, names)


def _at_fixed_sizes(request: Request, names: Sequence[str]) -> Proved:
    """For a spec with a scheduling cycle: the proof, then its certificate, and then a search at other sizes."""
    from gangproof.designs.prove import cycles
    from model.prove.any_value.certificate import certificate_of

    family, deadline, tell = request.family, request.deadline, request.tell
    proof = cycles.prove_at_fixed_sizes(
        family, names, are_values_named=request.are_values_named, effort=request.effort, deadline=deadline, tell=tell
    )

    def certify(proof: Proof) -> Written:
        return certificate_of(proof, deadline, tell, request.instance.assumption)

    # The search may use all the time that is left, so the certificate is made first.
    made_before = made_now(lambda: certify(proof)) if request.certificate is not None else None
    searched, beyond = cycles.search_beyond(family, names, proof, deadline=deadline, tell=tell)

    values = cycles.numeric_parameters(family)
    opened = tuple(name for name in family.any_values if name in values)
    family = replace(family, parameters={**family.parameters, **values}, any_values=opened)
    proved = replace(_as_result(request, family, searched), beyond=beyond)
    proved = replace(proved, left_out=_unanswered(family.machine, proved))
    if request.certificate is None or made_before is None:
        return proved
    # The certificate in hand must not claim what the search has overruled.
    is_overruled = any(row.outcome is Outcome.HOLDS and not proved[row.name] for row in proof.properties)
    return with_certificate(proved, request.certificate, (lambda: certify(proved)) if is_overruled else made_before)


def _at_any_size(request: Request, names: Sequence[str]) -> Proved:
    from model.prove.any_size.certificate.check import certificate_of

    family = request.family
    proof, refinement = _by_induction(request, names)
    if family.any_values or family.why_fixed:
        fixed_sizes = proof.any_size.fixed_sizes if proof.any_size else {}
        proof = replace(proof, why_fixed={**fixed_sizes, **family.why_fixed})
    proved = replace(_as_result(request, family, proof), refinement=refinement)
    if request.is_about_whole_spec:
        proved = replace(proved, left_out=_unanswered(family.machine, proved))
    if request.certificate is None:
        return proved

    def certify() -> Written:
        return certificate_of(proved, family.any_values, request.deadline, request.tell, assumption=proved.assumption)

    return with_certificate(proved, request.certificate, certify)


def _as_result(request: Request, family: SpecFamily, proof: Proof) -> Proved:
    machine = family.machine
    if family.slice_ is not None:  # the slice has runs that the spec lacks, so these say nothing about the spec
        proof = replace(proof, searched=replace(proof.searched, violated_beside=()))
    if not request.only:
        proof = _with_faults_beside(proof, machine)
    proof = with_commands(proof, family.instance or request.instance, family)
    proof = with_warning_of_faults(proof, machine)
    proof = with_selection(machine, proof, request.only)
    return Proved(
        **fields_of(proof),
        family=family,
        exclusion=_exclusion(request, proof),
        defaults=machine.defaults,
        changes=machine.changes_in_force,
        about=subject_of(machine),
        assumption=request.instance.assumption,
    )


def _with_faults_beside(proof: Proof, machine: Machine) -> Proof:
    """Give a row of the answer to each violation of a property that was not to be proved, unless it is known."""
    beside = proof.searched.violated_beside
    if _goal_is_the_end(proof, machine):
        beside = tuple(violation for violation in beside if violation.verdict.name != DEADLOCK_FREE)
    faults = [violation for violation in beside if not violation.verdict.is_known]
    known = tuple(violation for violation in beside if violation.verdict.is_known)
    return replace(
        proof,
        claimed=(*proof.claimed, *faults),
        left_out=tuple(name for name in proof.left_out if all(name != fault.verdict.name for fault in faults)),
        searched=replace(proof.searched, violated_beside=known),
    )


def _goal_is_the_end(proof: Proof, machine: Machine) -> bool:
    """Whether the spec says only by a proved goal, such as "every job finishes", where its runs are meant to end.

    A run that stops has then met the goal for every element, so it is no deadlock.
    """
    proved = {verdict.name for verdict in proof.properties if verdict.outcome is Outcome.HOLDS}
    goals = (claim for claim in machine.properties if claim.kind is PropertyKind.EVENTUALLY and claim.parameters)
    return not machine.terminals and any(goal.name in proved for goal in goals)


def _exclusion(request: Request, proof: Proof) -> Exclusion | None:
    """How to leave out the set of the leading violation, if it has a 0 or a gang may not fit there."""
    violation, given = proof.leading_violation, request.family.parameters
    search = None if violation is None else proof[violation.name].found_by
    if violation is None or search is None or request.family.slice_ is not None:
        return None
    zeros = [name for name, value in search.parameters.items() if has_zero(value) and not has_zero(given.get(name))]
    # Of the comparisons that fit, the first is advised. That a gang does not fit is rarely due to the number of gangs.
    counts = {name for names in proof.any_size.sorts.values() for name in names} if proof.any_size else set()
    given = dict(sorted(given.items(), key=lambda parameter: parameter[0] in counts))
    instance = request.family.instance or request.instance
    to_exclude = [{**given, **point} for point in (search.parameters, *proof.searched.starved)]
    to_keep = [given, *({**given, **point} for point in proof.searched.sound)]
    return exclusion_of(instance, violation.missing_actions, zeros, to_exclude, to_keep)


def _unanswered(machine: Machine, proof: Proof) -> tuple[str, ...]:
    """The declared properties, and deadlock freedom, for which ``proof`` has no row."""
    declared = [claim.name for claim in machine.properties if not claim.is_generated]
    answered = {verdict.name for verdict in proof.properties}
    return tuple(name for name in (*declared, DEADLOCK_FREE) if name not in answered)


def _by_induction(request: Request, names: Collection[str]) -> tuple[Proof, SliceReport | None]:
    """Return the proof, and for a slice the check that the spec refines it."""
    from model.prove.any_size import SAMPLES, prove_any_size

    family, deadline, tell = request.family, request.deadline, request.tell
    report, unchecked = None, None
    try:
        report = family.compare(lambda now: tell(f"refinement: {now.states:,} states"), deadline)
    except OutOfTime as out:
        unchecked = str(out)
    proof = prove_any_size(
        family.build,
        family.parameters,
        properties=family.machine.with_parts(names),
        samples=request.samples or SAMPLES,
        effort=request.effort,
        progress=tell if family.slice_ is None else _about_the_slice(tell),
        deadline=deadline,
        any_values=family.any_values,
        opened=family.opened,
        unopened=tuple(family.why_fixed),
        fixed=tuple(request.instance.values),
    )
    if unchecked is not None:
        proof = without_slice(proof, f"refinement was not checked: {unchecked}")
    elif report is not None and not report.is_slice:
        proof = without_slice(proof)
    elif report is not None:
        progress_claims = [
            c.verdict.name for c in proof.claimed if c.reasoning.statement or c.verdict.kind == "deadlock"
        ]
        proof = without_slice(proof, "the spec may lack steps of its slice. Use --any instead", only=progress_claims)
    return proof, report


def _about_the_slice(progress: Callable[[str], None]) -> Callable[[str], None]:
    """A verdict on the slice need not carry over to the spec."""
    return lambda line: progress(EarlyVerdict(f"in the slice, {line}") if isinstance(line, EarlyVerdict) else line)


def without_slice(
    proof: Proof, why: str = "the spec does not refine the slice", *, only: Collection[str] | None = None
) -> Proof:
    """Turn HOLDS into UNKNOWN, because a proof about the slice does not carry over to the spec."""

    def unknown(claimed: Claimed) -> Claimed:
        if only is not None and claimed.verdict.name not in only:
            return claimed
        return (
            claimed.withdrawn(f"the property holds for the slice, but {why}")
            if claimed.verdict.outcome is Outcome.HOLDS
            else claimed
        )

    return replace(proof, claimed=tuple(map(unknown, proof.claimed)))
