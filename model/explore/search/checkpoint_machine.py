"""Which machine a checkpoint is of, when another release may have written it.

Stored states mean something only for the machine that found them. The header names that machine by its spec, its
parameters and a digest. But an upgrade can change a bundled spec under the user's hands. So the file of a bundled spec,
or of a variation of one, also *carries* the whole machine, and since release 0.4.0 is *stamped* with its release.

These files resume with today's machine:

- A file with its digest, or with one that the first release computed for it (`is_of`).
- A file of release 0.8.0 that differs only in its *checks*, the generated properties that a value is not none where it
  is read. Today a variation that changes a guard also renews the checks that contain it, and 0.8.0 did not. The states
  are the same (`with_checks_of_0_8`).

A file resumes with the machine that it carries, and a warning, if the bundled spec has changed since, another release
wrote it, and the user's own changes are the same (`earlier_form`).

Any other file of the same bundled spec and parameters needs ``gangproof migrate`` if it has no stamp. Only the old
release can tell whether the spec was changed by the user or by an upgrade.

The rest is refused: another spec, other parameters, or a change by the user. `machine_to_resume` and `read` in
checkpoint.py apply these rules. They also refuse another symmetry setting or layout of states.
"""

from __future__ import annotations

from typing import Any

from model.explore.packing import PackedProgram, pack
from model.language import Machine
from model.language.storage.carried import was_unpacked_from
from model.language.storage.digest import accepted_digests
from model.language.storage.kept_checks import as_in_release_0_8
from model.language.storage.upgrades import present_parameters
from model.language.terms.listed import listed


def stored_parameters(machine: Machine) -> dict[str, Any]:
    """Return the parameters of ``machine`` as a header has them."""
    return {name: value if isinstance(value, int) else repr(value) for name, value in machine.parameters.items()}


def is_same_call(header: dict[str, Any], machine: Machine) -> bool:
    """Return whether the file names the spec of ``machine``, and has the same value for each parameter in it.

    A spec may have gained parameters since. The digest shows whether they make a difference.
    """
    today = stored_parameters(machine)
    return header["spec"] == machine.name and present_parameters(header["parameters"], today).items() <= today.items()


def is_of(header: dict[str, Any], machine: Machine) -> bool:
    """Return whether ``machine`` is the one that the file carries, or has the file's digest."""
    return was_unpacked_from(machine, header.get("carried")) or header["machine"] in accepted_digests(machine)


def with_checks_of_0_8(header: dict[str, Any], machine: Machine) -> Machine | None:
    """Return ``machine`` with the checks that it had in release 0.8.0, if the file is of that and not of today's."""
    earlier = as_in_release_0_8(machine)
    return earlier if earlier and is_of(header, earlier) and not is_of(header, machine) else None


def stored_program(header: dict[str, Any], program: PackedProgram) -> PackedProgram:
    """Return ``program``, or its form with the checks of release 0.8.0 if that has written the file."""
    earlier = with_checks_of_0_8(header, program.machine)
    return program if earlier is None else pack(earlier, symmetry=program.canonical is not None)


def has_other_instance_numbers(header: dict[str, Any], machine: Machine) -> bool:
    """Return whether the file numbers the instances of actions as releases up to 0.9.0 did.

    There, a choice among 1 and 4 also had instances for 2 and 3. Later files have ``only_options`` in their header.
    """
    has_list = any(listed(choice, action) for action in machine.actions for choice in action.choices)
    return has_list and not header.get("only_options")
