"""Checks a certificate that may be from another release, with another bundled spec or another translation.

A certificate is never trusted to say what the spec was. A frozen release builds it again. Otherwise, the lemmas must
prove the claims of today's spec, in today's translation.
"""

from __future__ import annotations

from dataclasses import replace

from model.language import Machine
from model.language.machine.versions import EARLIER, earlier_spec_warning
from model.language.released.history import earlier_versions
from model.language.storage.lineage import present_release
from model.lowering.lower import lower
from model.parameters.smt.solving import Deadline
from model.prove.certificate.check import (
    Answer,
    Checked,
    Tell,
    check_certificate,
    is_certificate_of,
    solve_file,
    tell_nobody,
)
from model.prove.certificate.read import Certified
from model.prove.certificate.write import certificate, lineage_of
from model.prove.claims import claims
from model.results.errors import FileError


def check_in_any_release(
    certified: Certified, machine: Machine, time_limit: float | None, tell: Tell = tell_nobody
) -> Checked:
    """Check the certificate against ``machine``, or against the form that it had when the certificate was written."""
    try:
        checked = check_certificate(certified, machine, time_limit, tell)
    except FileError:  # a lemma has a cell that today's machine lacks
        if (earlier := _check_earlier(certified, machine, time_limit, tell)) is None:
            raise
        return earlier
    if checked.answer is not Answer.REFUSED or checked.solver is not None:
        return checked
    if (earlier := _check_earlier(certified, machine, time_limit, tell)) is not None:
        return earlier
    # A file with another spec, other parameters or other claims is refused before its checks are counted.
    if not checked.checks or not _may_have_another_translation(certified, machine):
        return checked
    renewed = _check_lemmas(certified, machine, Deadline(time_limit), tell)
    return checked if renewed.answer is Answer.REFUSED else replace(renewed, warnings=(renewal_warning(certified),))


def renewal_warning(certified: Certified) -> str:
    """What a user must know if the checks in the file were not the ones that were solved."""
    return f"{certified.path} is from another release. Its checks differ, so its lemmas were checked against the spec."


def _may_have_another_translation(certified: Certified, machine: Machine) -> bool:
    """If the user's edits of a bundled spec have changed, then that is why the checks differ."""
    stated = certified.lineage
    today = lineage_of(machine)
    has_other_edits = stated is not None and today is not None and not stated.stamp.has_changes_of(today.stamp)
    return certified.release != present_release() and not has_other_edits


def _check_earlier(certified: Certified, machine: Machine, time_limit: float | None, tell: Tell) -> Checked | None:
    stated, today = certified.lineage, lineage_of(machine)
    is_of_frozen_release = stated is None or not stated.stamp.release
    if is_of_frozen_release:
        for old, release in earlier_versions(machine):
            if is_certificate_of(certified, old):
                warning = earlier_spec_warning(certified.path, release.value, "prove it again")
                return replace(check_certificate(certified, old, time_limit, tell), warnings=(warning,), about=EARLIER)
    if stated and today and stated.stamp.has_changes_of(today.stamp) and stated.bundled != today.bundled:
        return _check_newer_spec(certified, machine, Deadline(time_limit), tell)
    return None


def _check_newer_spec(certified: Certified, machine: Machine, deadline: Deadline, tell: Tell) -> Checked:
    """If the lemmas fail for today's spec, that says nothing about the spec that they were made for."""
    earlier = f"{certified.path} was written for an earlier form of the bundled spec"
    checked = _check_lemmas(certified, machine, deadline, tell)
    if checked.answer is Answer.REFUSED:
        problem = f"{earlier}, and does not prove the newer spec; prove it again ({checked.problem})"
        return Checked(
            certified, Answer.UNKNOWN, problem, lemmas=0, checks=0, passed=0, solver=None, seconds=deadline.spent
        )
    return replace(checked, warnings=(f"{earlier}. A newer spec exists, so its lemmas were checked against that one.",))


def _check_lemmas(certified: Certified, machine: Machine, deadline: Deadline, tell: Tell) -> Checked:
    """Make the checks from ``machine`` and the lemmas, whatever else the file has."""

    def refused(problem: str) -> Checked:
        return Checked(
            certified, Answer.REFUSED, problem, lemmas=0, checks=0, passed=0, solver=None, seconds=deadline.spent
        )

    program = lower(machine.with_auxiliary())
    known = {claim.name for claim in claims(program) if not claim.is_goal}
    if not certified.claims or not known.issuperset(certified.claims):
        return refused("it claims other properties")
    try:
        invariant = certified.invariant(machine)
    except FileError as error:
        return refused(str(error))
    commands = certificate(program, invariant)
    solved = solve_file(certified, commands, deadline, tell)
    return Checked(
        certified,
        solved.answer,
        solved.problem,
        lemmas=len(invariant.lemmas),
        checks=sum(each.check is not None for each in commands),
        passed=solved.passed,
        solver=solved.solver,
        seconds=deadline.spent,
    )
