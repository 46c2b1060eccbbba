"""Verifies a stored certificate against its spec."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from gangproof.designs.prove.certificate import Verified
from gangproof.designs.specs import (
    Instance,
    Spec,
    command_arguments,
    current_machine,
    instance_for,
    machine,
    takes_parameters,
)
from gangproof.runtime.arguments import StrPath, check_limits, fields_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import Status, shows_progress
from model.language import Machine
from model.parameters.smt.solving import Deadline
from model.prove.certificate.check import CheckedCertificate, Tell, tell_nobody
from model.prove.certificate.earlier_releases import check_in_any_release
from model.prove.certificate.read import Certified, read_certificate
from model.results.verdict import changed
from model.results.wording import format_values
from specs._support.assuming import assuming
from specs._support.families import SpecFamily, design_family, family_of
from specs._support.subjects import subject_of
from specs.registry import SHIPPED


@shows_progress(Status)
def verify_certificate(
    file: StrPath,
    spec: Spec | None,
    parameters: Mapping[str, object],
    *,
    time_limit: float | None,
    progress: Tell | None = None,
) -> Verified:
    """`gangproof.verify_certificate` with ``progress``. There, that keyword would hide a parameter of a spec."""
    check_limits(time_limit=time_limit)
    certified = read_certificate(Path(file))
    if spec is None and certified.spec not in SHIPPED:
        raise UsageError(
            f"{file} is about your own spec {certified.spec}, which is not bundled. Give its location as `spec`"
        )
    if spec is None:
        spec = Instance.parse(certified.spec, certified.with_present_names({}).parameters)
    tell = progress or tell_nobody
    if certified.is_for_any_size:
        return _verify_for_any_size(certified, _instance(spec, **parameters), Deadline(time_limit), tell)
    if certified.is_for_any_value:
        return _verify_for_any_value(certified, _instance(spec, **parameters), Deadline(time_limit), tell)
    built = current_machine(spec, **parameters)
    name = [spec] if isinstance(spec, str) else command_arguments(spec)[:1]
    arguments = name and [*name, *format_values(changed(built.parameters, built.defaults)).split()]
    checked = check_in_any_release(certified.with_present_names(built.parameters), built, arguments, time_limit, tell)
    return _with_subject(checked, built)


def _with_subject(checked: CheckedCertificate, built: Machine) -> Verified:
    """A certificate of another spec must not get the subject of ``built``."""
    if checked.certified.spec == built.name:
        checked = replace(checked, about=subject_of(built))
    return Verified(**fields_of(checked))


@takes_parameters
def _instance(spec: Spec, /, **parameters: object) -> Instance:
    if parameters:  # those of a name or a function are already bound
        machine(spec, **parameters)
    return instance_for(spec, "a certificate for any size")


def _verify_for_any_size(certified: Certified, instance: Instance, deadline: Deadline, tell: Tell) -> Verified:
    from model.prove.any_size.certificate.check import check_certificate, open_values

    if certified.assumption:
        instance = assuming(instance, certified.assumption)
    family = family_of(instance, open_values(certified))
    certified = certified.with_present_names(family.machine.parameters)
    check_not_sliced(family)
    current_machine(family.machine)
    checked = check_certificate(certified, family.build, family.parameters, deadline, tell)
    return _with_subject(checked, family.machine)


def _verify_for_any_value(certified: Certified, instance: Instance, deadline: Deadline, tell: Tell) -> Verified:
    from gangproof.designs.prove.cycles import build_from_numbers
    from model.prove.any_value.certificate import check_certificate

    if certified.assumption:
        instance = assuming(instance, certified.assumption)
    family = design_family(instance)
    assert family.instance is not None
    current_machine(family.machine)
    build = build_from_numbers(family.instance)
    checked = check_certificate(certified, build, family.machine.with_auxiliary(), deadline, tell)
    return _with_subject(checked, family.machine)


def check_has_text(instance: Instance) -> None:
    """Raise UsageError if the assumption is a function, which a certificate cannot store."""
    if instance.restriction and instance.restriction.assumption.function:
        raise UsageError("`certificate` needs `assume` as a text, because a function cannot be stored")


def check_not_sliced(family: SpecFamily) -> None:
    """Raise UsageError if the proof is about a slice, and so can have no certificate."""
    if family.full is not None:
        name = family.full.name
        raise UsageError(
            f"a proof of {name} for any size is about its slice, and a certificate cannot show that {name} refines it. "
            f"Name the spec as {name}:design or {name}:slice"
        )
