"""The result of a what-if question."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from gangproof.output.answer import Json
from gangproof.review.whatif.answer import what_if_document
from gangproof.review.whatif.json import WHAT_IF
from gangproof.review.whatif.record import WhatIfRecord

if TYPE_CHECKING:
    pass


@dataclass(frozen=True, slots=True)
class WhatIf(WhatIfRecord):
    """``supposed`` are the changes that were made. ``comparison`` is set if nodes or settings change, or for a page."""

    document = what_if_document
    json_format = Json("what-if", WHAT_IF)
