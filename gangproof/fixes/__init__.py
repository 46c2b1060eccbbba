"""Verified fixes: changes to real settings that resolve a violated check or let a pending gang start."""

from gangproof.fixes.report import describe, write_fixes
from gangproof.fixes.results import Fix, Fixes, Problem
from gangproof.fixes.search import find_fixes
from gangproof.remedies.setting import Risk

__all__ = ["Fix", "Fixes", "Problem", "Risk", "describe", "find_fixes", "write_fixes"]
