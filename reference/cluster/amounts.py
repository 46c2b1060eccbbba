"""Formats resource names and amounts for messages."""

from typing import Final

from reference.cluster import MEMORY, VCORE

APART: Final = "strict-spread:"
"""The prefix of the synthetic resources for Ray's STRICT_SPREAD, which are not shown."""
SELECTION: Final = "_selection-"
"""With a number, it follows the name of a DeviceClass in the resource that counts the devices of one selector."""
_BYTES: Final = (MEMORY, "ephemeral-storage")
_UNITS: Final = {"Ti": 2**40, "T": 10**12, "Gi": 2**30, "G": 10**9, "Mi": 2**20, "M": 10**6, "Ki": 2**10}


def resource_name(name: str, system: str = "kubernetes") -> str:
    """Return what users of ``system`` (``Cluster.system``) call a resource.

    Only YuniKorn and gangproof's own format, whose system is empty, say ``vcore``.
    """
    of_class, is_selection, number = name.rpartition(SELECTION)
    if is_selection and number.isdecimal():
        return f"{of_class} matching its device selector"
    return "cpu" if name == VCORE and system not in ("", "yunikorn") else name


def show(name: str, amount: int) -> str:
    """Format an amount for people: like ``exact``, but a long number of bytes is cut to two decimals of Gi or Ti."""
    text = exact(name, amount)
    if (name in _BYTES or name.startswith("hugepages-")) and amount >= 2**30 and len(text.rstrip("TGMKi")) > 4:
        suffix = "Ti" if amount >= 10 * 2**40 else "Gi"
        whole, hundredths = divmod(amount * 100 // _UNITS[suffix], 100)
        return f"{whole}.{hundredths:02}{suffix}"
    return text


def exact(name: str, amount: int) -> str:
    """Format an amount as a quantity: cores and GPUs with up to three decimals, bytes in the largest whole unit."""
    if name == VCORE or name == "gpu" or name.endswith("/gpu"):
        sign, (whole, part) = "-" if amount < 0 else "", divmod(abs(amount), 1000)
        return f"{sign}{whole}" + (f".{part:03}".rstrip("0") if part else "")
    if name in _BYTES or name.startswith("hugepages-"):
        for suffix, size in _UNITS.items():
            if amount and amount % size == 0:
                return f"{amount // size}{suffix}"
    return str(amount)
