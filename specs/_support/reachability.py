"""Declares the parts of a spec that some sizes do not reach.

A variation may reach what its base does not, so a formula about reachability never removes an action or a property.
"""

import contextlib
from collections.abc import Iterator
from dataclasses import replace

from model.language import Machine, PropertyKind, require


@contextlib.contextmanager
def reachable_if(m: Machine, is_reachable: bool) -> Iterator[None]:
    """Excuse the declarations of the block from the vacuity check, unless ``is_reachable``.

    Its actions then need not fire, and the premises of its properties need not occur. Its ``sometimes`` goals are
    dropped, because they claim nothing but reachability.
    """
    actions, properties = len(m.actions), len(m.properties)
    yield
    if is_reachable:
        return
    for action in m.actions[actions:]:
        object.__setattr__(action, "must_fire", False)  # in place, because fairness and enabled() hold the action
    claims = [each for each in m.properties[properties:] if each.kind is not PropertyKind.SOMETIMES]
    m.properties[properties:] = [replace(each, must_apply=False) for each in claims]


def require_of_parameters(**conditions: bool) -> None:
    """Add a guard for each condition that the parameters make false. A variation can drop it by its name."""
    for name, holds in conditions.items():
        if not holds:
            require(**{name: False})
