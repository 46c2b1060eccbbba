"""Judges a change of a spec, by comparing the old and the new state machine. Start at `difference`.

Checking each machine separately is not enough. A change may weaken a property along with the design. And a partial
repair is "violated" before and after, just as the change that undoes it is. So both machines are explored, and then
each follows the other's *runs*, which are sequences of steps:

    run                                    old spec      new spec      so the change is
    submit(a), admit(a), restart(a), ...   fails         cannot do it  better, if no run is like the next one
    submit(a), submit(b), admit(b)         is fine       fails         worse

`comparing` takes these steps, and the result is a `Difference`, with a `PropertyChange` for each property:

1. Compare the text of the specs (`declarations`). If a property's formula was edited, add the old formula to the new
   machine (`restating`), so that a weaker one cannot hide a fault.
2. Explore both machines, and put their state graphs into common terms (`observing`, `sides`).
3. Find the shortest run that only one machine has (`inclusion`), and say where the other leaves it (`parting`).
4. For each property that both violate, decide whether it fails in a new way or in fewer runs (`trends`).
5. Count how often each action can happen in one run (`costs`).

That is for one set of values of the spec's parameters. `scopes` repeats it for the sets that the spec declares, and
`over_ranges` for all sets in some ranges. Both merge their results with `tally`.

In steps 3 and 4, the machine whose runs are searched is the *leader*, and the one that tries to take the same steps is
the *follower*. Each machine has each role once. Step 4 builds their `product`, and searches it in `safety` or
`liveness`.
"""

from model.difference.comparing import difference
from model.difference.evidence import Edited, Inclusion
from model.difference.property_change import Change, PropertyChange
from model.difference.result import Difference

__all__ = ["Change", "Difference", "Edited", "Inclusion", "PropertyChange", "difference"]
