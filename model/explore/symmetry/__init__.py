"""Exact symmetry reduction: the search keeps one state of each orbit, at its true distance.

`classes` finds interchangeable elements. Its check is syntactic, because a spec can only tell elements apart by order
or by constants. `group` applies permutations, and `canonical` picks an orbit's representative, as `codegen.canon`
does in compiled code. `lift` restores concrete names in traces.
"""

from model.explore.symmetry.classes import symmetry_of
from model.explore.symmetry.group import Symmetry

__all__ = ["Symmetry", "symmetry_of"]
