"""Names the gang that stands for the replacement of a lost pod that was in no gang."""

from typing import Final

_SUFFIX: Final = " (recreated)"
"""No Kubernetes name has a space, so this cannot be a part of one."""


def recreated_name(pod: str) -> str:
    """Return the name of the gang that replaces ``pod``."""
    return pod + _SUFFIX


def original_name(gang: str) -> str:
    """Return the pod that ``gang`` replaces. Any other gang keeps its name."""
    return gang.removesuffix(_SUFFIX)
