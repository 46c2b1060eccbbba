"""Mutants of the ray spec: upstream bugs, and seeded faults so that each property has one."""

from typing import Final

from specs.mutant import Mutant
from specs.ray.seeded import SEEDED
from specs.ray.upstream_bugs import MUSEUM

MUTANTS: Final[tuple[Mutant, ...]] = (*MUSEUM, *SEEDED)
