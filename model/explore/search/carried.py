"""The machine inside a checkpoint. With it, a search resumes after the bundled spec has changed."""

from __future__ import annotations

import base64
import json
import zlib
from typing import Final, TypedDict

from model.language import Machine, SpecError
from model.language.lineage import changes_digest
from model.language.released.history import with_warnings_of
from model.language.serializing import from_nodes, to_nodes

_MAX_BYTES: Final = 1 << 30


class Carried(TypedDict):
    """``changes`` is the `changes_digest` of the machine, and ``nodes`` the machine as compressed JSON."""

    changes: str
    nodes: str


class _CarriedMachine(Machine):
    """It is written again as it was read, since it has lost its bundled spec."""

    carried: Carried


def pack_machine(machine: Machine) -> Carried | None:
    """Return what a checkpoint of ``machine`` carries. A spec that is all the user's needs nothing."""
    if isinstance(machine, _CarriedMachine):
        return machine.carried
    if (changes := changes_digest(machine)) is None:
        return None
    text = json.dumps(to_nodes(machine), separators=(",", ":"))
    return {"changes": changes, "nodes": base64.b64encode(zlib.compress(text.encode())).decode()}


def was_unpacked_from(machine: Machine, carried: Carried | None) -> bool:
    """Return whether `unpack_machine` made ``machine`` of ``carried``."""
    return isinstance(machine, _CarriedMachine) and machine.carried == carried


def unpack_machine(carried: Carried, today: Machine) -> Machine | None:
    """Return the carried machine if it has the user's changes of ``today``. Raises ValueError if it is damaged."""
    try:
        if carried["changes"] != changes_digest(today):
            return None
        text = zlib.decompressobj().decompress(base64.b64decode(carried["nodes"]), _MAX_BYTES)
        read = from_nodes(json.loads(text), today)
    except (LookupError, TypeError, AttributeError, RecursionError, SpecError, zlib.error) as error:
        raise ValueError(str(error)) from None
    machine = _CarriedMachine(read.name)
    vars(machine).update(vars(read), parameters=dict(today.parameters), carried=carried)
    return with_warnings_of(today, machine)
