"""Finds the machine of a trace that an earlier release has written.

An upgrade can change a bundled spec, so that an old trace is no longer a run of it. The trace of a bundled spec
therefore carries its machine. One of an early release may not, and then needs ``gangproof migrate``.
"""

import re
from collections.abc import Mapping
from typing import Any

from model.language import Machine
from model.language.storage.carried import earlier_form, is_stamped
from model.results.errors import FileError


def meta_of(itf: object) -> Mapping[str, Any]:
    """Return what a trace says about itself, or nothing if it is malformed."""
    meta = itf.get("#meta") if isinstance(itf, Mapping) else None
    return meta if isinstance(meta, Mapping) else {}


def property_in_title(title: str) -> str | None:
    """Up to release 0.13.0, only a trace's title named its property: "gang, node_capacity: violated after 6 steps"."""
    found = re.search(r", (\S+): ", title)
    return found[1] if found else None


def lacks_its_machine(machine: Machine, itf: object) -> bool:
    """Return whether gangproof wrote the trace for this spec, in a release that left out the machine."""
    meta = meta_of(itf)
    is_of_spec = meta.get("source") == machine.name and "parameters" in meta
    return is_of_spec and machine.bundled is not None and not is_stamped(meta.get("carried"))


def earlier_machine(machine: Machine, itf: object) -> tuple[Machine, str] | None:
    """Return the earlier form of ``machine`` that the trace carries, and its release. Raises FileError."""
    try:
        return earlier_form(machine, meta_of(itf).get("carried"))
    except ValueError:
        raise FileError("the trace carries a machine that this version of gangproof cannot read") from None
