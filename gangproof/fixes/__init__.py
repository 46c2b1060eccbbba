"""Verified fixes: changes to real settings that resolve a violated check or let a pending gang start."""

from gangproof.fixes.report import describe, write_fixes
from gangproof.fixes.search import Fix, Fixes, Problem, find_fixes

__all__ = ["Fix", "Fixes", "Problem", "describe", "find_fixes", "write_fixes"]
