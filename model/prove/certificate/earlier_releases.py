"""Checks a certificate that may be from another release, with another bundled spec or another translation.

A certificate is never trusted to say what the spec was. Its lemmas must prove the claims of today's spec, in today's
translation.
"""

from collections.abc import Sequence
from dataclasses import replace

from gangproof.runtime.diagnostic import Diagnostic
from model.language import Machine
from model.language.storage.lineage import present_release
from model.language.storage.upgrades import NeedsMigration
from model.lowering.lower import lower
from model.parameters.smt.solving import Deadline
from model.prove.certificate.check import (
    Answer,
    CheckedCertificate,
    Tell,
    check_certificate,
    is_same_call,
    solve_file,
    tell_nobody,
)
from model.prove.certificate.read import Certified
from model.prove.certificate.write import certificate, lineage_of
from model.prove.claims import claims
from model.results.doubts import ResultCode
from model.results.errors import FileError
from model.results.proof import assumptions


def check_in_any_release(
    certified: Certified, machine: Machine, arguments: Sequence[str], time_limit: float | None, tell: Tell = tell_nobody
) -> CheckedCertificate:
    """Check the certificate against ``machine``. ``ground_printer`` are for `NeedsMigration`."""
    is_earlier = _may_be_of_an_earlier_spec(certified, machine)
    try:
        checked = check_certificate(certified, machine, time_limit, tell)
    except FileError:  # a lemma has a cell that today's machine lacks
        if not is_earlier:
            raise
        return _check_newer_spec(certified, machine, arguments, Deadline(time_limit), tell)
    if checked.answer is not Answer.REFUSED or checked.solver is not None:
        return checked
    if is_earlier:
        return _check_newer_spec(certified, machine, arguments, Deadline(time_limit), tell)
    # A file with another spec, other parameters or other claims is refused before its checks are counted.
    if not checked.checks or not _may_have_another_translation(certified, machine):
        return checked
    renewed = _check_lemmas(certified, machine, Deadline(time_limit), tell)
    return checked if renewed.answer is Answer.REFUSED else replace(renewed, warnings=(renewal_warning(certified),))


def renewal_warning(certified: Certified) -> Diagnostic:
    """What a user must know if the checks in the file were not the ones that were solved."""
    why = "Its checks differ, so its lemmas were checked against the spec."
    return Diagnostic.note(ResultCode.EARLIER_RELEASE, f"{certified.path} is from another release. {why}")


def follows_tuples(releases: Sequence[object]) -> bool:
    """Return whether a proof for any size, by the ``releases`` that its file names, left tuples open as we do today."""
    return "0.6.0" not in releases


def assumed_properties(certified: Certified) -> tuple[str, ...]:
    """Before 0.6.0, a certificate for one size could use the built-in properties without proving them."""
    return () if certified.is_for_any_size else assumptions(certified.claims)


def _may_have_another_translation(certified: Certified, machine: Machine) -> bool:
    """If the user's edits of a bundled spec have changed, then that is why the checks differ."""
    stated = certified.lineage
    today = lineage_of(machine)
    has_other_edits = stated is not None and today is not None and not stated.stamp.has_changes_of(today.stamp)
    return certified.release != present_release() and not has_other_edits


def _is_stamped(certified: Certified) -> bool:
    return certified.lineage is not None and bool(certified.lineage.stamp.release)


def _may_be_of_an_earlier_spec(certified: Certified, machine: Machine) -> bool:
    stated, today = certified.lineage, lineage_of(machine)
    if today is None:
        return False
    if stated is not None and _is_stamped(certified):
        return stated.stamp.has_changes_of(today.stamp) and stated.bundled != today.bundled
    return certified.release != present_release() and is_same_call(certified, machine)


def _check_newer_spec(
    certified: Certified, machine: Machine, arguments: Sequence[str], deadline: Deadline, tell: Tell
) -> CheckedCertificate:
    """If the lemmas fail for today's spec, that says nothing about the spec that they were made for."""
    earlier = f"{certified.path} was written for an earlier form of the bundled spec"
    checked = _check_lemmas(certified, machine, deadline, tell)
    if checked.answer is Answer.REFUSED and not _is_stamped(certified):
        cause = f"its lemmas do not prove today's spec ({checked.problem}), so release 0.11.0 must verify it"
        raise NeedsMigration(certified.path, cause, arguments)
    if checked.answer is Answer.REFUSED:
        problem = f"{earlier}, and does not prove the newer spec; prove it again ({checked.problem})"
        return CheckedCertificate(
            certified, Answer.UNKNOWN, problem, lemmas=0, checks=0, passed=0, solver=None, seconds=deadline.spent
        )
    message = f"{earlier}. A newer spec exists, so its lemmas were checked against that one."
    return replace(checked, warnings=(Diagnostic.note(ResultCode.EARLIER_RELEASE, message),))


def _check_lemmas(certified: Certified, machine: Machine, deadline: Deadline, tell: Tell) -> CheckedCertificate:
    """Make the checks from ``machine`` and the lemmas, whatever else the file has."""

    def refused(problem: str) -> CheckedCertificate:
        return CheckedCertificate(
            certified, Answer.REFUSED, problem, lemmas=0, checks=0, passed=0, solver=None, seconds=deadline.spent
        )

    program = lower(machine.with_auxiliary())
    known = {claim.name for claim in claims(program) if not claim.is_goal}
    if not certified.claims or not known.issuperset(certified.claims):
        return refused("it claims other properties")
    try:
        invariant = certified.usable_invariant(machine)
    except FileError as error:
        return refused(str(error))
    commands = certificate(program, invariant)
    solved = solve_file(certified, commands, deadline, tell)
    return CheckedCertificate(
        certified,
        solved.answer,
        solved.problem,
        lemmas=len(invariant.lemmas),
        checks=sum(each.check is not None for each in commands),
        passed=solved.passed,
        solver=solved.solver,
        seconds=deadline.spent,
    )
