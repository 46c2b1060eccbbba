"""Compares two machines: their declarations, their verdicts, and the runs that they allow. Start at `difference`.

`observing` says when a state of one machine corresponds to a state of the other. `inclusion` searches both state graphs
together for the shortest run that one machine has and the other lacks. A refinement check is the same search, with
steps that are compared by their effect alone.
"""

from model.difference.comparing import difference
from model.difference.result import Change, Difference, Edited, Inclusion, PropertyChange

__all__ = ["Change", "Difference", "Edited", "Inclusion", "PropertyChange", "difference"]
