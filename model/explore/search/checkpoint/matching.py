"""Decides whether a checkpoint is of a given search.

Stored states mean something only for the machine that found them. The header names that machine by its spec, its
parameters and a digest. `mismatch` refuses another spec, other parameters, a change by the user, another symmetry
setting, and another layout of states.
"""

from collections.abc import Mapping
from typing import Final

from model.explore.packing import PackedProgram
from model.explore.search.checkpoint.file_format import Header, identity, stored_parameters
from model.explore.search.search import Search
from model.language import Machine

INCOMPATIBLE: Final = "was written with another --symmetry setting, or by an incompatible version of gangproof"


def mismatch(header: Header, search: Search, stored: PackedProgram) -> str | None:
    """Return why the file does not match ``search``, as text to follow its name; None if it matches.

    ``header`` and ``stored`` are the results of `earlier_releases.upgraded`.
    """
    ours = identity(stored)
    if not is_same_call(header, stored.machine):
        return f"is a checkpoint of {_call_text(header)}, not of {_call_text(ours)}"
    if header["machine"] != ours["machine"]:
        return f"is stale: the spec {ours['spec']} has changed since it was written"
    is_packed_alike = header["code"] == ours["code"] and header["symmetry"] == ours["symmetry"]
    return None if is_packed_alike and header["shards"] == search.native.shards else INCOMPATIBLE


def _call_text(header: Header) -> str:
    return " ".join([header["spec"], *(f"{name}={value}" for name, value in header["parameters"].items())])


def is_same_call(header: Header, machine: Machine) -> bool:
    """Return whether the file names the spec of ``machine``, and has the same value for each parameter in it.

    A spec may have gained parameters since. The digest shows whether they make a difference.
    """
    stored: Mapping[str, object] = header["parameters"]
    return header["spec"] == machine.name and stored.items() <= stored_parameters(machine).items()
