"""Proves the properties of a spec, and verifies certificates."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import model.prove
from gangproof.designs.prove import rechecking
from gangproof.designs.prove.answer import proof_blocks
from gangproof.designs.prove.certificate import Verified
from gangproof.designs.prove.certifying import with_certificate
from gangproof.designs.prove.json import prove_answer
from gangproof.designs.repeating import command_for_any_values, with_commands
from gangproof.designs.selection import with_selection, with_warning_of_faults
from gangproof.designs.specs import (
    Condition,
    Instance,
    Spec,
    check_properties,
    instance_for,
    machine,
    takes_parameters,
    with_assumption,
)
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block
from gangproof.runtime.arguments import StrPath, check_choice, fields_of, names_of, selection_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs
from gangproof.runtime.interrupts import answers_when_interrupted
from gangproof.runtime.progress import Status, shows_progress
from model.language.terms.properties import DEADLOCK_FREE
from model.parameters.smt.solving import Deadline, OutOfTime
from model.prove.certificate.check import tell_nobody
from model.prove.certificate.contents import Written
from model.prove.certificate.making import make_certificate
from model.prove.limits import LENGTH, MAX_ATOMS, MAX_K, SAMPLES
from model.prove.needs import Limits
from model.results.main_properties import theorem_of, why_unprovable
from model.results.proof import Claimed, EarlyVerdict, Method, Notice, Proof
from model.results.verdict import Outcome
from specs._support.families import SpecFamily, family_of, widest_family
from specs._support.slices.check import SliceReport
from specs._support.subjects import subject_of

if TYPE_CHECKING:
    from gangproof.designs.prove.cycles import BeyondProof

_METHODS = {"induction": Method.INDUCTION, "spacer": Method.SPACER}


@dataclass(frozen=True, slots=True, kw_only=True)
class Proved(Answer, Proof):
    """A verdict for each safety property, with its lemmas or its counterexample."""

    certified: int = 0
    """How many of these properties the certificate has. If it is 0, none was written."""
    not_certified: str | None = None
    """Why no certificate was written although one was asked for."""
    family: SpecFamily | None = field(default=None, repr=False)
    """With ``any_size``, the spec at all sizes, or its slice."""
    refinement: SliceReport | None = None
    """The check that the spec refines this slice, if it finished."""
    changes: tuple[str, ...] = field(default=(), repr=False, compare=False)
    """The changes in force, if the IDs of a notebook's cells cannot tell an edit."""
    defaults: Mapping[str, Any] = field(default_factory=dict, repr=False, compare=False)
    """The default of each of ``parameters``."""
    about: str = field(default="", repr=False, compare=False)
    """What the spec models, in words, such as "the design document"."""
    for_any_values: str = field(default="", repr=False, compare=False)
    """For a proof at one size, the command for every size and value, if there is one."""
    beyond: BeyondProof | None = field(default=None, repr=False, compare=False)
    """For a spec with a scheduling cycle, whose proof has fixed sizes, the search at other sizes."""
    assumption: str = field(default="", repr=False)
    """The text of the option ``assume``."""

    json_format = Json("prove", prove_answer)

    @property
    def exit_status(self) -> int:
        """That of the outcome."""
        return self.outcome.exit_status

    def document(self, *, verbose: bool = False) -> Iterator[Block]:
        """Yield the answer. ``verbose`` adds how each property was proved."""
        return proof_blocks(self, verbose=verbose)


@takes_parameters
@shows_progress(lambda line: Status(line, stays=isinstance(line, EarlyVerdict | Notice)))
@answers_when_interrupted
def prove(
    spec: Spec,
    /,
    *,
    only: str | Sequence[str] | None = None,
    method: Method | str = "induction",
    most_k: int = MAX_K,
    max_k: int | None = None,
    max_atoms: int | None = MAX_ATOMS,
    length: int = LENGTH,
    strengthen: bool = True,
    samples: int | None = None,
    effort: int = 1,
    any_size: bool = False,
    any_values: Collection[str] | bool = (),
    assume: Condition | None = None,
    time_limit: float | None = None,
    certificate: StrPath | None = None,
    limits: Limits | None = None,
    progress: Callable[[str], None] | None = None,
    stop: Callable[[], bool] | None = None,
    **parameters: object,
) -> Proved:
    """Prove the safety properties of a spec for runs of any length.

    ``only`` names the properties to prove, as a list or separated by commas.
    ``most_k`` is ``--k``. ``limits`` replaces ``max_k`` and ``max_atoms``. ``any_values`` is ``--any``: the
    parameters to prove for every value. It implies ``any_size``. With True, every parameter is open that can be, and
    the main properties are proved. ``assume`` then leaves out the sets for which it is false, as in `check`.
    A KeyboardInterrupt has the answer so far as its note.
    """
    properties = selection_of(only)
    if isinstance(method, str):
        check_choice("method", method, _METHODS)
        method = _METHODS[method]
    if assume is not None and not any_values:
        raise UsageError("`assume` needs `any_values`")
    check_outputs((certificate, OutputKind.CERTIFICATE))
    if any_size or any_values:
        option = "`any_values`" if any_values else "`any_size`"
        changed = {
            "most_k": most_k != MAX_K,
            "max_k": max_k is not None or limits is not None,
            "max_atoms": max_atoms != MAX_ATOMS,
            "length": length != LENGTH,
            "strengthen": not strengthen,
            "method": method is not Method.INDUCTION,
        }
        if name := next(filter(changed.get, changed), None):
            raise UsageError(f"`{name}` cannot be combined with {option}, which uses one induction step")
        instance = instance_for(with_assumption(spec, assume), option)
        deadline = Deadline(time_limit, stop)
        if any_values is True:
            family = widest_family(instance, deadline, progress or tell_nobody)
        else:
            family = family_of(instance, names_of(any_values or ()))
        if certificate is not None:
            rechecking.check_not_sliced(family)
            rechecking.check_has_text(instance)
        search = _Search(samples, effort, deadline, progress, are_values_named=any_values is not True)
        if any_values is True and not properties:
            proved = _theorem(instance, family, search)
        else:
            proved = _any_size(instance, family, properties, search)
        proved = with_selection(family.machine, proved, properties)
        return proved if certificate is None else _certified(proved, family, Path(certificate), deadline, progress)
    if effort != 1:
        raise UsageError("`effort` needs `any_values` or `any_size`")
    built = machine(spec, **parameters)
    check_properties(built.with_auxiliary(), names := names_of(properties))
    proof = model.prove.prove(
        built,
        properties=built.with_parts(names),
        most_k=max(most_k, max_k or 0),
        length=length,
        strengthen=strengthen,
        samples=samples or SAMPLES,
        time_limit=time_limit,
        progress=progress,
        method=method,
        stop=stop,
        limits=limits or Limits(max_k or MAX_K, max_atoms),
    )
    proof = with_selection(built, replace(proof, warnings=(*proof.warnings, *built.notes)), names)
    proved = Proved(
        **fields_of(proof),
        changes=built.changes_in_force,
        defaults=built.defaults,
        about=subject_of(built),
        for_any_values=command_for_any_values(spec, names) if isinstance(spec, Instance) else "",
    )
    if certificate is None:
        return proved
    left = None if time_limit is None else max(time_limit - proof.seconds, 0)
    return _with_certificate(proved, Path(certificate), lambda: make_certificate(built, proof, left))


@dataclass(frozen=True, slots=True)
class _Search:
    """The options of a proof for any size or value."""

    samples: int | None
    effort: int
    deadline: Deadline
    progress: Callable[[str], None] | None
    are_values_named: bool
    """False for a bare ``--any``, which lets a parameter stay fixed if it cannot be open."""


def _theorem(instance: Instance, family: SpecFamily, search: _Search) -> Proved:
    """Prove the main properties."""
    if not (names := theorem_of(family.machine)):
        raise UsageError(f"{family.machine.name} leaves all of its main properties to check; name others with `only`")
    proved = _any_size(instance, family, names, search)
    answered = {verdict.name for verdict in proved.properties}
    declared = [*(claim.name for claim in family.machine.properties if not claim.is_generated), DEADLOCK_FREE]
    return replace(proved, left_out=tuple(name for name in declared if name not in answered))


def _any_size(instance: Instance, family: SpecFamily, properties: Sequence[str], search: _Search) -> Proved:
    check_properties(family.machine.with_auxiliary(), properties)
    report, beyond = None, None
    if why_unprovable(family.machine):
        from gangproof.designs.prove.cycles import numeric_parameters, prove_at_fixed_sizes

        proof, beyond = prove_at_fixed_sizes(
            family,
            properties,
            are_values_named=search.are_values_named,
            effort=search.effort,
            deadline=search.deadline,
            tell=search.progress or tell_nobody,
        )
        values = numeric_parameters(family)
        named = tuple(name for name in family.any_values if name in values)
        family = replace(family, parameters={**family.parameters, **values}, any_values=named)
    else:
        proof, report = _by_induction(instance, family, properties, search)
        if family.any_values or family.why_fixed:
            fixed_sizes = proof.any_size.fixed_sizes if proof.any_size else {}
            proof = replace(proof, why_fixed={**fixed_sizes, **family.why_fixed})
    proof = with_commands(proof, family.instance or instance, family)
    proof = with_warning_of_faults(proof, family.machine)
    return Proved(
        **fields_of(proof),
        family=family,
        defaults=family.machine.defaults,
        refinement=report,
        changes=family.machine.changes_in_force,
        about=subject_of(family.machine),
        beyond=beyond,
        assumption=instance.assumption,
    )


def _by_induction(
    instance: Instance, family: SpecFamily, properties: Collection[str], search: _Search
) -> tuple[Proof, SliceReport | None]:
    """Return the proof, and for a slice the check that the spec refines it."""
    from model.prove.any_size import SAMPLES as SAMPLES_PER_SIZE
    from model.prove.any_size import prove_any_size

    deadline, progress = search.deadline, search.progress
    report, unchecked = None, None
    try:
        report = family.compare(progress and (lambda now: progress(f"refinement: {now.states:,} states")), deadline)
    except OutOfTime as out:
        unchecked = str(out)
    proof = prove_any_size(
        family.build,
        family.parameters,
        properties=family.machine.with_parts(properties),
        samples=search.samples or SAMPLES_PER_SIZE,
        effort=search.effort,
        progress=progress if progress is None or family.slice_ is None else _about_the_slice(progress),
        deadline=deadline,
        any_values=family.any_values,
        opened=family.opened,
        unopened=tuple(family.why_fixed),
        fixed=tuple(instance.values),
    )
    if unchecked is not None:
        proof = without_slice(proof, f"refinement was not checked: {unchecked}")
    elif report is not None and not report.is_slice:
        proof = without_slice(proof)
    elif report is not None:
        progress_claims = [c.verdict.name for c in proof.claimed if c.statement or c.verdict.kind == "deadlock"]
        proof = without_slice(proof, "the spec may lack steps of its slice; use --any", only=progress_claims)
    return proof, report


def _about_the_slice(progress: Callable[[str], None]) -> Callable[[str], None]:
    """A verdict on the slice need not carry over to the spec."""
    return lambda line: progress(EarlyVerdict(f"in the slice, {line}") if isinstance(line, EarlyVerdict) else line)


def _certified(
    proved: Proved, family: SpecFamily, path: Path, deadline: Deadline, progress: Callable[[str], None] | None
) -> Proved:
    from model.prove.any_size.certificate.check import certificate_of
    from model.prove.any_value import certificate as for_any_value

    tell = progress or tell_nobody
    if proved.beyond is not None:
        return _with_certificate(
            proved, path, lambda: for_any_value.certificate_of(proved, deadline, tell, proved.assumption)
        )
    return _with_certificate(
        proved, path, lambda: certificate_of(proved, family.any_values, deadline, tell, assumption=proved.assumption)
    )


def _with_certificate(proved: Proved, path: Path, make: Callable[[], Written]) -> Proved:
    proved = with_certificate(proved, path, make)
    assert proved.certificate is not None
    return replace(proved, certified=len(proved.certificate.claims), not_certified=proved.certificate.warning)


def without_slice(
    proof: Proof, why: str = "the spec does not refine the slice", *, only: Collection[str] | None = None
) -> Proof:
    """Turn HOLDS into UNKNOWN, because a proof about the slice does not carry over to the spec."""

    def unknown(each: Claimed) -> Claimed:
        if only is not None and each.verdict.name not in only:
            return each
        verdict = replace(each.verdict, outcome=Outcome.UNKNOWN, how=f"holds for the slice, but {why}")
        return Claimed(verdict, seconds=each.seconds) if each.verdict.outcome is Outcome.HOLDS else each

    return replace(proof, claimed=tuple(map(unknown, proof.claimed)))


def verify_certificate(
    file: StrPath, spec: Spec | None = None, /, *, time_limit: float | None = None, **parameters: object
) -> Verified:
    """Verify a certificate with a second solver, cvc5.

    By default ``spec`` is the bundled spec and the parameters that the certificate names. A certificate for any size
    needs a spec's name or function, with the ``parameters`` that stayed fixed.
    """
    return rechecking.verify_certificate(file, spec, parameters, time_limit=time_limit)
