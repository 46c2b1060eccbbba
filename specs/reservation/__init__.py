"""Applications, placeholders and instances under a quota, on one page."""

from pathlib import Path

from model.language.terms.parameters import WRAPPERS
from specs.reservation import design
from specs.reservation.design import reservation
from specs.reservation.former import steps, with_former_names

WRAPPERS[Path(__file__).resolve().with_name("design.py"), "reservation"] = with_former_names
vars(design)["steps"] = steps  # released name

__all__ = ["reservation"]
