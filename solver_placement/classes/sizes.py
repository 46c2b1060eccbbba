"""Reject implausibly large numbers, which usually mean a wrong unit, and name the field."""

from collections.abc import Iterable

from gangproof.runtime.errors import UserError
from reference.cluster import Application

MAX_MEMBERS = 10**8
EXBI = 2**60

LARGEST = 2**53
"""The largest supported objective. Integers up to this pass through every solver interface unchanged."""

MAX_UNITS = 2**61
"""The most of one resource that all gangs ask for, or all nodes have. Arrays hold such sums in 64 bits."""

LARGEST_WEIGHT = 2**40
"""The largest supported total weight. Bounds pass through floats, which must separate adjacent integers."""


class ProblemTooLarge(UserError, ValueError):
    """Amounts or weights whose sums do not fit the solver's integers."""


def check_sizes(apps: Iterable[Application]) -> None:
    """Raise ProblemTooLarge if a minimum, a request or a weight is too large for the solver."""
    weights = 0
    for app in apps:
        fields = [("min_members", app.min_members or 0, MAX_MEMBERS)]
        for group in app.task_groups:
            where = f"task group {group.name!r}"
            fields.append((f"{where}: minMember", group.min_member, MAX_MEMBERS))
            fields += [(f"{where}: minResource {name}", n, EXBI - 1) for name, n in group.min_resource.items()]
        weights += max(app.weight, 0)
        for name, found, most in (*fields, ("weight, with the weights before it", weights, LARGEST_WEIGHT)):
            if found > most:
                raise ProblemTooLarge(f"application {app.name!r}: {name}: found {found}, expected at most {most}")
