"""Mutants of the current edition, mostly upstream bugs."""

from specs.yunikorn.current.mutants.life import LIFE
from specs.yunikorn.current.mutants.nodes import NODES
from specs.yunikorn.current.mutants.placeholders import PLACEHOLDERS
from specs.yunikorn.current.mutants.tables import TABLES

MUTANTS = (*LIFE, *PLACEHOLDERS, *NODES, *TABLES)
