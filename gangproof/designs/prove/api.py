"""Proves the properties of a spec, and verifies certificates."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from pathlib import Path

import model.prove
from gangproof.designs.prove import rechecking
from gangproof.designs.prove.any_size import Request, prove_for_any
from gangproof.designs.prove.certificate import Verified
from gangproof.designs.prove.certifying import with_certificate
from gangproof.designs.prove.result import Proved
from gangproof.designs.repeating import command_for_any_values
from gangproof.designs.selection import with_selection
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
from gangproof.runtime.arguments import StrPath, check_choice, fields_of, names_of, selection_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs
from gangproof.runtime.interrupts import answers_when_interrupted
from gangproof.runtime.progress import Status, shows_progress
from model.parameters.smt.solving import Deadline
from model.prove.certificate.check import tell_nobody
from model.prove.certificate.making import make_certificate
from model.prove.limits import LENGTH, MAX_ATOMS, MAX_K, SAMPLES
from model.prove.needs import ProofLimits
from model.results.claimed import Method
from model.results.progress_lines import EarlyVerdict, Notice
from specs._support.families import family_of, widest_family
from specs._support.subjects import subject_of

_METHODS = {"induction": Method.INDUCTION, "spacer": Method.SPACER}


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
    limits: ProofLimits | None = None,
    progress: Callable[[str], None] | None = None,
    stop: Callable[[], bool] | None = None,
    **parameters: object,
) -> Proved:
    """Prove properties of a spec with the solver z3, or find a run that violates one.

    By default, the proof covers only the parameter values that you give, such as ``jobs=3, quota=4``. Usually you want
    more, so pass ``any_values=True``. The proof then covers any number of gangs and nodes, and every value of
    parameters such as the quota.

    If you interrupt a long proof with Ctrl-C, you do not lose the properties that are already proved. The
    ``KeyboardInterrupt`` has the partial answer as text in its attribute ``__notes__``.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a spec's function, or a machine.
        only: The properties to prove, as a list or separated by commas.
        method: For one configuration, ``"induction"``, or ``"spacer"`` for z3's engine for Horn clauses.
        most_k: For one configuration, the most steps that an induction may assume. This is ``--k``.
        max_k: For one configuration, answer UNKNOWN if the induction needs more steps than this.
        max_atoms: For one configuration, answer UNKNOWN if the invariant needs more comparisons than this.
        length: For one configuration, the longest runs that the solver searches for a violation.
        strengthen: For one configuration, whether to guess lemmas if plain induction fails.
        samples: The most states to explore when guessing lemmas.
        effort: With ``any_values`` or ``any_size``, search this many times longer for a proof.
        any_size: Prove for any number of gangs, nodes and so on, and keep the other parameters fixed.
        any_values: True proves the main properties for every size and value. Names of parameters prove the safety
            properties for every size, and for every value of those parameters. This is ``--any``.
        assume: With ``any_values``, a condition on the parameters, such as ``"size <= quota"``. The proof leaves out
            the configurations in which it is false.
        time_limit: The seconds after which each unproved property is UNKNOWN.
        certificate: A file for the proof, which `verify_certificate` can check with a second solver.
        limits: ``max_k`` and ``max_atoms`` as one object, which replaces both.
        progress: A function that gets a line of text whenever the prover begins something new.
        stop: A function that is called often. The prover stops when it returns true.
        **parameters: Values for the parameters of the spec, such as ``quota=4``.

    Returns:
        A result that is true only if the verdict is HOLDS. Print it to see the whole answer.

        - ``outcome``: The verdict
        - ``result[name]``: The verdict of one property
        - ``left_out``: The properties that the proof does not cover

    Example:
        >>> proof = gangproof.prove("gang", only="quota_never_exceeded")
        >>> proof.outcome == "holds"
        True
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
        request = Request(
            instance=instance,
            family=family,
            only=properties,
            are_values_named=any_values is not True,
            samples=samples,
            effort=effort,
            certificate=None if certificate is None else Path(certificate),
            deadline=deadline,
            tell=progress or tell_nobody,
        )
        return replace(prove_for_any(request), is_out_of_time=deadline.left == 0)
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
        limits=limits or ProofLimits(max_k or MAX_K, max_atoms),
    )
    proof = with_selection(built, replace(proof, warnings=(*proof.warnings, *built.notes)), names)
    proved = Proved(
        **fields_of(proof),
        changes=built.changes_in_force,
        defaults=built.defaults,
        about=subject_of(built),
        is_out_of_time=time_limit is not None and proof.seconds >= time_limit,
        for_any_values=command_for_any_values(spec, names) if isinstance(spec, Instance) else "",
    )
    if certificate is None:
        return proved
    left = None if time_limit is None else max(time_limit - proof.seconds, 0)
    return with_certificate(proved, Path(certificate), lambda: make_certificate(built, proof, left))


def verify_certificate(
    file: StrPath, spec: Spec | None = None, /, *, time_limit: float | None = None, **parameters: object
) -> Verified:
    """Check a certificate from `prove` with a second solver, cvc5.

    A certificate is a file in which ``prove`` has saved a proof, for example that a quota is never exceeded. This
    function checks that proof again with cvc5, a solver that is independent of the one that found the proof. It refuses
    the file if the proof is wrong, or is about another spec than the one that you name.

    Args:
        file: The certificate.
        spec: The spec that the certificate should be about. By default, this is the bundled spec that it names. For a
            certificate for any size, give a name or a function, and not a machine.
        time_limit: The seconds after which the answer is UNKNOWN.
        **parameters: Values for the parameters of the spec that the proof kept fixed.

    Returns:
        A result that is true if the verdict is VERIFIED.

        - ``answer``: The verdict
        - ``problem``: Why the certificate is not verified
        - ``certified.claims``: The properties that the certificate proves

    Example:
        >>> proof = gangproof.prove("gang", only="quota_never_exceeded", certificate="gang.smt2")
        >>> bool(gangproof.verify_certificate("gang.smt2"))
        True
    """
    return rechecking.verify_certificate(file, spec, parameters, time_limit=time_limit)
