"""The machine that the checkpoints and sweeps of release 0.8.0 are about, where that is not today's.

A property such as ``implies(m.enabled(start), load[holder] < 3)`` gets a check that ``holder`` is not none where it is
read. That check contains the guards of ``start``. If a variation then changed a guard, 0.8.0 kept the old one in the
check, and so its files have another digest. Their states and steps are the same as today.

A variation notes each check that it renews in ``Machine._kept_checks``. Only this module reads those notes.
"""

import copy

from model.language.machine.machine import Machine
from model.language.terms.partial import is_check_of


def as_in_release_0_8(machine: Machine) -> Machine | None:
    """Return ``machine`` with its checks as they first were, or None if they are the same."""
    properties = list(machine.properties)
    for claim in machine._claims():
        kept = machine._kept_checks.get(claim.name)
        if kept is None or not is_check_of(kept, claim.name, claim.at):
            continue
        names = [known.name for known in properties]
        if kept.name in names:
            properties[names.index(kept.name)] = kept
        elif claim.name in names:  # the check has become needless
            properties.insert(names.index(claim.name) + 1, kept)
        else:
            properties.append(kept)
    if properties == machine.properties:
        return None
    earlier = copy.copy(machine)
    earlier.properties = properties
    return earlier
