"""Ray's resource amounts as text. Memory is counted in bytes, and shown in binary units as `ray status` does."""

# float: shown only
from typing import Final

from reference.schedulers.ray.holdings import plain_name

_IN_BYTES: Final = ("memory", "object_store_memory")
_UNITS: Final = (("GiB", 2**30), ("MiB", 2**20), ("KiB", 2**10))


def amount_text(resource: str, amount: float) -> str:
    """Return an amount in the resource's own unit as text, such as ``0.5`` or ``32GiB``."""
    if plain_name(resource) not in _IN_BYTES:
        return _rounded(amount, 4)  # Ray counts ten-thousandths
    suffix, size = next(((suffix, size) for suffix, size in _UNITS if amount >= size), ("B", 1))
    return _rounded(amount / size, 2) + suffix


def _rounded(number: float, decimals: int) -> str:
    return f"{number:.{decimals}f}".rstrip("0").removesuffix(".")
