"""Compares two machines: their declarations, verdicts, runs and costs. Start at `difference`.

A *machine* is the state machine that a spec builds, and a *run* is a sequence of its steps. Checking the old and the
new machine separately cannot judge a change. The change may weaken a property along with the design, and a partial
repair is "violated" before and after, just as its revert is. So both machines are explored, and then each follows the
other's runs.

- `declarations` compares the text, and `restating` carries the old statement of a property into the new machine.
  `same_values` first builds the old spec with the new one's values, if they differ.
- `observing` says when two states correspond, and `sides` holds both state graphs in those terms.
- `pairs` follows the runs of one machine in the other. With it, `inclusion` finds the shortest run that only one has.
  A refinement check is the same search, with steps that are compared by their effect alone.
- `trends` says whether a property that both machines violate is worse or better. It builds the graph of `together`, in
  which `safety` and `liveness` search for a new way to fail, or for lost runs that succeeded.
- `costs` counts how often each action can happen, and `parting` explains where the other machine leaves a run.
- `facts` and `tally` merge the results of many sets of parameter values, for `scopes` and `over_ranges`.
"""

from model.difference.comparing import difference
from model.difference.result import Change, Difference, Edited, Inclusion, PropertyChange

__all__ = ["Change", "Difference", "Edited", "Inclusion", "PropertyChange", "difference"]
