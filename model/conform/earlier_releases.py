"""Reads a trace that an earlier release has written.

An upgrade can change a bundled spec, so that an old trace is no longer a run of it. The trace of a bundled spec
therefore carries its machine. One of an early release may not, and then needs ``gangproof migrate``.
"""

import contextlib
import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from gangproof.runtime.diagnostic import Diagnostic
from model.conform.replay import Replayed, replay_itf
from model.language import Machine
from model.language.storage.carried import earlier_form, is_stamped
from model.language.storage.upgrades import earlier_spec_warning, present_parameters
from model.results.doubts import ResultCode
from model.results.errors import FileError


class ReplayedOn(NamedTuple):
    """The result of a replay on ``machine``. It has a ``warning`` only if that is the spec of an earlier release."""

    machine: Machine
    replayed: Replayed
    warning: Diagnostic | None = None


def replay_in_any_release(machine: Machine, itf: object) -> ReplayedOn:
    """Replay the trace on ``machine``. If it is a run only of the earlier form that it carries, use that.

    Raises FileError if it is not a trace of the machine's variables.
    """
    try:
        replayed = replay_itf(machine, itf)
    except FileError:
        if (earlier := _replay_on_carried_machine(machine, itf)) is None:
            raise
        return earlier
    earlier = None if replayed.problem is None else _replay_on_carried_machine(machine, itf)
    return ReplayedOn(machine, replayed) if earlier is None else earlier


def _replay_on_carried_machine(machine: Machine, itf: object) -> ReplayedOn | None:
    try:
        earlier = earlier_form(machine, _meta_of(itf).get("carried"))
    except ValueError:
        raise FileError("the trace carries a machine that this version of gangproof cannot read") from None
    if earlier is None:
        return None
    old, release = earlier
    with contextlib.suppress(FileError):
        if (replayed := replay_itf(old, itf)).problem is None:
            message = earlier_spec_warning("the trace", release, "the trace is not a run of it")
            return ReplayedOn(old, replayed, Diagnostic.note(ResultCode.EARLIER_RELEASE, message))
    return None


def parameters_of(itf: object, machine: Machine) -> Mapping[str, Any]:
    """Return the parameters that the trace stores, as today's ``machine`` calls them and their values."""
    stored = _meta_of(itf).get("parameters")
    return present_parameters(stored, machine.parameters) if isinstance(stored, Mapping) else {}


def _meta_of(itf: object) -> Mapping[str, Any]:
    """Return what a trace says about itself, or nothing if it is malformed."""
    meta = itf.get("#meta") if isinstance(itf, Mapping) else None
    return meta if isinstance(meta, Mapping) else {}


def property_in_title(title: str) -> str | None:
    """Up to release 0.13.0, only a trace's title named its property: "gang, node_capacity: violated after 6 steps"."""
    found = re.search(r", (\S+): ", title)
    return found[1] if found else None


def lacks_its_machine(machine: Machine, itf: object) -> bool:
    """Return whether gangproof wrote the trace for this spec, in a release that left out the machine."""
    meta = _meta_of(itf)
    is_of_spec = meta.get("source") == machine.name and "parameters" in meta
    return is_of_spec and machine.bundled is not None and not is_stamped(meta.get("carried"))
