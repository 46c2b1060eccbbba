"""Decides whether a checkpoint is of a given search.

Stored states mean something only for the machine that found them. The header names that machine by its spec, its
parameters and a digest. `mismatch` refuses another spec, other parameters, a change by the user, another symmetry
setting, and another layout of states.
"""

from __future__ import annotations

from typing import Final

from model.explore.packing import PackedProgram
from model.explore.search.checkpoint.file_format import (
    Header,
    identity,
    is_of_first_release,
    stored_parameters,
)
from model.explore.search.search import Search
from model.language import Machine
from model.language.storage.carried import was_unpacked_from
from model.language.storage.digest import accepted_digests
from model.language.storage.upgrades import present_parameters

INCOMPATIBLE: Final = "was written with another --symmetry setting, or by an incompatible version of gangproof"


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


def is_same_call(header: Header, machine: Machine) -> bool:
    """Return whether the file names the spec of ``machine``, and has the same value for each parameter in it.

    A spec may have gained parameters since. The digest shows whether they make a difference.
    """
    today = stored_parameters(machine)
    return header["spec"] == machine.name and present_parameters(header["parameters"], today).items() <= today.items()


def is_of(header: Header, machine: Machine) -> bool:
    """Return whether ``machine`` is the one that the file carries, or has the file's digest."""
    return was_unpacked_from(machine, header.get("carried")) or header["machine"] in accepted_digests(machine)
