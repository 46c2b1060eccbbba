"""Verified fixes: changes to real settings that resolve a violated check or let a pending gang start."""

from typing import TYPE_CHECKING

from gangproof._aliases import on_first_use
from gangproof.fixes.report import describe, write_fixes
from gangproof.fixes.results import Fix, Fixes, Problem
from gangproof.remedies.setting import Risk

__all__ = ["Fix", "Fixes", "Problem", "Risk", "describe", "find_fixes", "write_fixes"]

if TYPE_CHECKING:
    from gangproof.fixes.search import find_fixes
else:  # most reviews search for no fix
    __getattr__ = on_first_use(__name__, {"search": ("find_fixes",)})
