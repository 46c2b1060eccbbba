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

The rest is refused: another spec, other parameters, or a change by the user. `machine_to_resume` and
`mismatch` apply these rules. The latter also refuses another symmetry setting or layout of states.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from model.explore.packing import PackedProgram, pack
from model.explore.search.checkpoint.file_format import (
    CheckpointError,
    Header,
    identity,
    read_header,
    stored_parameters,
)
from model.explore.search.search import Search
from model.language import Machine
from model.language.storage.carried import earlier_form, is_stamped, was_unpacked_from
from model.language.storage.digest import accepted_digests
from model.language.storage.kept_checks import as_in_release_0_8
from model.language.storage.upgrades import NeedsMigration, earlier_spec_warning, present_parameters
from model.results.doubts import ResultCode

INCOMPATIBLE: Final = "was written with another --symmetry setting, or by an incompatible version of gangproof"


def machine_to_resume(
    path: Path, machine: Machine, words: Sequence[str] = ()
) -> tuple[Machine, tuple[Diagnostic, ...]]:
    """Return the form of ``machine`` that the checkpoint was written for, and a warning if that is an earlier one.

    If there is none, return ``machine``, for which `mismatch` gives the reason. ``words`` are for `NeedsMigration`.
    """
    if machine.bundled is None:  # no upgrade changes a spec that is all the user's
        return machine, ()
    try:
        with path.open("rb") as file:
            header = read_header(path, file)
    except CheckpointError, OSError:
        return machine, ()
    if is_of(header, machine) or with_checks_of_0_8(header, machine):
        return machine, ()
    try:
        earlier = earlier_form(machine, header.get("carried"))
    except ValueError:
        raise CheckpointError(f"{path} has a machine that this version of gangproof cannot read") from None
    if earlier is not None:
        old, release = earlier
        message = earlier_spec_warning(path, release, "check it without the checkpoint")
        return old, (Diagnostic.note(ResultCode.EARLIER_RELEASE, message),)
    if not is_stamped(header.get("carried")) and is_same_call(header, machine):
        raise NeedsMigration(path, "its states are not those of today's spec", words)
    return machine, ()


def mismatch(header: Header, search: Search, stored: PackedProgram) -> str | None:
    """Return why the file does not match ``search``, as text to follow its name; None if it matches.

    ``stored`` is the result of `stored_program`.
    """
    ours = identity(stored)
    if not is_same_call(header, stored.machine):
        return f"is a checkpoint of {_call_text(header)}, not of {_call_text(ours)}"
    if not is_of(header, stored.machine):
        return f"is stale: the spec {ours['spec']} has changed since it was written"
    if header["shards"] != search.native.shards:
        return INCOMPATIBLE
    if is_of_first_release(header):
        return None  # its "code" is a digest of generated code, so `earlier_releases` checks its states instead
    is_packed_alike = header["code"] == ours["code"] and header["symmetry"] == ours["symmetry"]
    return None if is_packed_alike else INCOMPATIBLE


def _call_text(header: Header) -> str:
    return " ".join([header["spec"], *(f"{name}={value}" for name, value in header["parameters"].items())])


def is_of_first_release(header: Header) -> bool:
    """Return whether the first release wrote the file. Only its headers lack this field."""
    return "symmetry" not in header


def is_same_call(header: Header, machine: Machine) -> bool:
    """Return whether the file names the spec of ``machine``, and has the same value for each parameter in it.

    A spec may have gained parameters since. The digest shows whether they make a difference.
    """
    today = stored_parameters(machine)
    return header["spec"] == machine.name and present_parameters(header["parameters"], today).items() <= today.items()


def is_of(header: Header, machine: Machine) -> bool:
    """Return whether ``machine`` is the one that the file carries, or has the file's digest."""
    return was_unpacked_from(machine, header.get("carried")) or header["machine"] in accepted_digests(machine)


def with_checks_of_0_8(header: Header, machine: Machine) -> Machine | None:
    """Return ``machine`` with the checks that it had in release 0.8.0, if the file is of that and not of today's."""
    earlier = as_in_release_0_8(machine)
    return earlier if earlier and is_of(header, earlier) and not is_of(header, machine) else None


def stored_program(header: Header, program: PackedProgram) -> PackedProgram:
    """Return ``program``, or its form with the checks of release 0.8.0 if that has written the file."""
    earlier = with_checks_of_0_8(header, program.machine)
    return program if earlier is None else pack(earlier, symmetry=program.canonical is not None)
