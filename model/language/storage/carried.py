"""The machine inside a checkpoint or a trace. With it, the file opens after the bundled spec has changed."""

import base64
import json
import zlib
from typing import Final, NotRequired, TypedDict

from model.language.machine.machine import Machine
from model.language.python.errors import SpecError
from model.language.storage.lineage import FIRST_STAMPED, Stamp
from model.language.storage.serializing import from_nodes, to_nodes

_MAX_BYTES: Final = 1 << 30


class Carried(TypedDict):
    """The fields of a `Stamp`, and in ``nodes`` the machine as compressed JSON."""

    changes: str
    wording: NotRequired[str]
    release: NotRequired[str]
    nodes: str


class _CarriedMachine(Machine):
    """It is written again as it was read, since it has lost its bundled spec."""

    carried: Carried


def pack_machine(machine: Machine) -> Carried | None:
    """Return what a file of ``machine`` carries. A spec that is all the user's needs nothing."""
    if isinstance(machine, _CarriedMachine):
        return machine.carried
    if (stamp := Stamp.of(machine)) is None:
        return None
    text = json.dumps(to_nodes(machine), separators=(",", ":"))
    nodes = base64.b64encode(zlib.compress(text.encode())).decode()
    return {"changes": stamp.changes, "wording": stamp.wording, "release": stamp.release, "nodes": nodes}


def was_unpacked_from(machine: Machine, carried: Carried | None) -> bool:
    """Return whether `earlier_form` made ``machine`` of ``carried``."""
    return isinstance(machine, _CarriedMachine) and machine.carried == carried


def is_stamped(carried: object) -> bool:
    """Return whether a file says enough to open after an upgrade. Those before release 0.4.0 may need a migration."""
    return isinstance(carried, dict) and "release" in carried


def earlier_form(today: Machine, carried: Carried | None) -> tuple[Machine, str] | None:
    """Return the machine of a file and its release, if only an upgrade lies between that and ``today``.

    Raises ValueError if ``carried`` is damaged.
    """
    if not carried:
        return None
    try:
        stamp = Stamp(carried["changes"], carried.get("wording", ""), carried.get("release", ""))
        if not stamp.is_earlier_form_of(Stamp.of(today)):
            return None
        text = zlib.decompressobj().decompress(base64.b64decode(carried["nodes"]), _MAX_BYTES)
        read = from_nodes(json.loads(text), today)
    except (LookupError, TypeError, AttributeError, RecursionError, SpecError, zlib.error) as error:
        raise ValueError(str(error)) from None
    machine = _CarriedMachine(read.name)
    vars(machine).update(vars(read), parameters=dict(today.parameters), carried=carried)
    machine._audit = today._audit.settled(today.warnings)  # the user's code is the same, and so are its slips
    return machine, stamp.release or FIRST_STAMPED
