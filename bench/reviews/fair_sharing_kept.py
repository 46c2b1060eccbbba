"""KEP-1714, where the room that a preemption makes is kept for the preemptor. A longer loop remains."""

from fair_sharing import fair_sharing

import gangproof
from model.language import Machine


def kept(**sizes) -> Machine:
    new = gangproof.vary(fair_sharing, **sizes)
    new.replace_write("preempt", "runs", lambda old, w, z: old | (z == w))
    return new
