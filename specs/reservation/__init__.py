"""Applications, placeholders and instances under a quota, on one page."""

import functools
from collections.abc import Callable
from pathlib import Path

from model.language import Machine
from model.language.terms.parameters import WRAPPERS
from specs.reservation.design import reservation


def _with_main_properties(spec: Callable[..., Machine]) -> Callable[..., Machine]:
    """Mark them outside design.py. In a user's copy, the marks would keep new properties out of ``prove --any``."""

    @functools.wraps(spec)
    def build(*arguments: object, **keywords: object) -> Machine:
        m = spec(*arguments, **keywords)
        m.main("no_partial_gang_runs", "quota_never_exceeded", "no_instance_overfull")
        return m.main("every_gang_starts", "deadlock_free")

    return build


WRAPPERS[Path(__file__).resolve().with_name("design.py"), "reservation"] = _with_main_properties

__all__ = ["reservation"]
