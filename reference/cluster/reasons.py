"""Reasons for pending gangs, and caveats on answers."""

from __future__ import annotations

import enum
from collections.abc import Mapping
from dataclasses import dataclass

from yaml.representer import Representer, SafeRepresenter

from reference.errors import one_line


class ReasonCode(enum.Enum):
    """The cause of a pending gang. The values are part of the JSON output."""

    # The scheduler does not consider the gang.
    GATED = "gated"
    SUSPENDED = "suspended"
    SHORT_OF_PODS = "short_of_pods"
    MISSING_QUEUE = "missing_queue"
    MISSING_OBJECT = "missing_object"
    QUEUE_CLOSED = "queue_closed"
    REJECTED = "rejected"
    # Quotas and shares.
    QUOTA = "quota"
    QUOTA_HELD = "quota_held"
    FAIR_SHARE = "fair_share"
    OVERCOMMIT = "overcommit"
    MAX_APPLICATIONS = "max_applications"
    USER_LIMIT = "user_limit"
    QUEUE_ORDER = "queue_order"
    # Nodes.
    NO_NODE_FITS = "no_node_fits"
    NO_TOPOLOGY_DOMAIN = "no_topology_domain"
    NODE_RESERVED = "node_reserved"
    PREDICATE_CACHE = "predicate_cache"
    # The gang started and lost its pods again.
    PLACEHOLDER_TIMEOUT = "placeholder_timeout"
    PREEMPTED = "preempted"
    # Limits of gangproof.
    UNSUPPORTED = "unsupported"
    OTHER = "other"


class Reason(str):
    """A one-line explanation with a code and its figures, such as ``queue``, ``resource``, ``needed``, ``available``.

    ``resource`` and the amounts are as in ``Resources``: CPU is ``vcore``, in thousandths.
    It is a ``str`` because ``Placement.pending`` maps names to text. Branch on ``code``, never on the text.
    """

    code: ReasonCode
    details: Mapping[str, int | str]

    def __new__(cls, text: str, code: ReasonCode = ReasonCode.OTHER, /, **details: int | str) -> Reason:
        reason = super().__new__(cls, one_line(text))
        reason.code, reason.details = code, details
        return reason

    @classmethod
    def of(cls, text: str) -> Reason:
        """Return ``text`` as a reason. Plain text, such as that of a user's own policy, gets the code OTHER."""
        return text if isinstance(text, Reason) else cls(text)


# PyYAML goes by the exact type. Users write ``Placement.pending`` as the plain text that its annotation promises.
for _representer in (SafeRepresenter, Representer):
    _representer.add_representer(Reason, lambda dumper, reason: dumper.represent_str(str(reason)))


@dataclass(frozen=True, slots=True, order=True)
class Caveat:
    """Something that is not modelled and could change the answer for ``gang``, or for every gang if that is empty.

    ``subject`` is the field, annotation or plugin, such as ``spec.resourceClaims``.
    """

    subject: str
    text: str
    gang: str = ""
