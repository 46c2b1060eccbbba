"""Released helpers whose work is now done elsewhere."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Final

from gangproof.analysis.advice import duration
from reference.dynamics import Timer
from reference.dynamics.model import DEADLINE

SELECTOR: Final = re.compile(
    r"""\s*device\.driver\s*==\s*["'](?P<driver>[\w.-]+)["']"""
    r"""(\s*&&\s*device\.attributes\[["'](?P=driver)["']\]\.type\s*==\s*["'](?P<type>[\w.-]+)["'])?\s*"""
)


def folder_of(file: str) -> str:
    return str(Path(file).parent)


def before_own_timeout(timers: Sequence[Timer]) -> str:
    own = (each for each in timers if each.name == DEADLINE or not each.is_harmless)
    return "".join(f" That must happen before its own {each.name} ({duration(each)})." for each in own)


# A policy's file has its own process, so a command needs no supervisor.
def supervised(command: Callable[[], int]) -> int:
    return command()


def reported(policy: str, seconds: float, hint: str = "") -> AbstractContextManager[None]:
    return nullcontext()
