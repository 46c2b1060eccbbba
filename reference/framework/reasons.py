"""Builds the reason of a pending gang on an underlying cause."""

from reference.cluster import Reason, ReasonCode


def reworded(cause: str, text: str, code: ReasonCode | None = None, /, **details: int | str) -> Reason:
    """Return ``text`` with the code and figures of ``cause``, unless ``code`` or ``details`` override them."""
    inner = Reason.of(cause)
    return Reason(text, code or inner.code, **{**inner.details, **details})


def node_count(count: int, why_not: str) -> str:
    """Say how many nodes one rule excludes, such as ``2 cordoned``."""
    text = why_not.removeprefix("node is ")
    return f"{count} where the {text}" if text.startswith(("node ", "taint ")) else f"{count} {text}"


def pod_of(group: str) -> str:
    """Name a pod by its task group. Those of a single pod and of a table's row say nothing."""
    return "pod" if group in ("pod", "members") else f"pod of {group!r}"
