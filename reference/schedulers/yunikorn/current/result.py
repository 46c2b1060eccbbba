"""The result of one scheduling cycle."""

import enum
from dataclasses import dataclass

from reference.schedulers.yunikorn.current.application import Request


class ResultType(enum.Enum):
    """How the request got its node."""

    ALLOCATED = "Allocated"
    ALLOCATED_RESERVED = "AllocatedReserved"
    REPLACED = "Replaced"
    RESERVED = "Reserved"
    """The node is reserved. Nothing is allocated, and the shim is not notified."""


@dataclass(frozen=True, slots=True)
class Result:
    """``request`` gets ``node``. For REPLACED it is parked behind its placeholder, ``request.link``."""

    type: ResultType
    request: Request
    node: str
