"""KEP-1714, where the preemptor keeps the room that it made, and rule S2-b is left out."""

from fair_sharing import fair_sharing

import gangproof
from model.language import Machine


def repaired(**sizes) -> Machine:
    new = gangproof.vary(fair_sharing, **sizes)
    new.replace_helper("is_greedy", lambda: False)
    new.replace_write("preempt", "runs", lambda old, w, z: old | (z == w))
    return new
