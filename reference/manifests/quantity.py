"""Parses quantities exactly into the integer units of ``reference.cluster.resources``.

Kubernetes quantities (``1500m``, ``1.5``, ``2Gi``, ``1e3``) round up, as ``Value()`` and ``MilliValue()`` do.
YuniKorn's queues.yaml has integers with a suffix and optional spaces. There, only ``vcore`` accepts ``m``, and its
plain numbers are cores.

Unlike in Kubernetes, GPUs are kept in thousandths, so ``500m`` stays half a device.
"""

import functools
import re
from typing import Final

from gangproof.runtime.errors import UserError
from reference.cluster.resources import VCORE

INT64_MAX: Final = 2**63 - 1

_BINARY: Final = {"Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40, "Pi": 2**50, "Ei": 2**60}
_DECIMAL: Final = {"n": -9, "u": -6, "m": -3, "": 0, "k": 3, "M": 6, "G": 9, "T": 12, "P": 15, "E": 18}
_KUBERNETES: Final = re.compile(
    r"(?P<sign>[+-]?)(?P<whole>[0-9]*)(?:\.(?P<part>[0-9]*))?(?:[eE](?P<exponent>[+-]?[0-9]+)|(?P<suffix>[A-Za-z]{0,2}))"
)
_YUNIKORN: Final = re.compile(r"(?P<number>[+-]?[0-9]+)(?P<suffix>[A-Za-z]*)")
_YUNIKORN_SUFFIX: Final = {"": 1, "k": 10**3, "K": 10**3, "M": 10**6, "G": 10**9, "T": 10**12, "P": 10**15, "E": 10**18}
_MAX_LENGTH: Final = 64


class QuantityError(UserError, ValueError):
    """An invalid quantity."""

    def __init__(self, problem: str, expected: str) -> None:
        super().__init__(f"{problem}, expected {expected}")
        self.problem = problem
        self.expected = expected


class QuantityOverflowError(QuantityError):
    """An amount does not fit in 64 bits."""


def is_gpu(name: str) -> bool:
    """Return whether the resource is counted in thousandths of a device."""
    return name == "gpu" or name.endswith("/gpu")


def base_name(name: str) -> str:
    """Return the name that ``Resources`` uses for a Kubernetes resource: ``cpu`` becomes ``vcore``."""
    return VCORE if name == "cpu" else name


@functools.lru_cache(maxsize=4096)
def kubernetes_amount(text: str, name: str) -> int:
    """Parse a Kubernetes quantity. Raise QuantityError if it is malformed, negative or beyond 64 bits."""
    return parse_quantity(text, 1000 if base_name(name) == VCORE or is_gpu(name) else 1)


def kubernetes_quantity(name: str, amount: int) -> tuple[str, str]:
    """Return the Kubernetes name and quantity for an amount of ``Resources``."""
    return "cpu" if name == VCORE else name, f"{amount}m" if name == VCORE or is_gpu(name) else str(amount)


def is_fraction(text: str) -> bool:
    """Return whether a quantity is no whole number. An invalid one is left to the reader that can locate it."""
    try:
        return parse_quantity(text, 1000) % 1000 != 0
    except QuantityError:
        return False


def parse_quantity(text: str, units: int = 1) -> int:
    """Return ``text`` times ``units``, rounded up: ``parse_quantity("100m", 1000) == 100``."""
    example = "a quantity such as 500m, 1.5, 2Gi or 1e3"
    match = _KUBERNETES.fullmatch(text) if len(text) <= _MAX_LENGTH else None
    whole, part = (match["whole"], match["part"] or "") if match else ("", "")
    if match is None or not whole + part:
        raise QuantityError(_quote(text), example)
    digits = int(whole + part)
    if match["sign"] == "-" and digits:
        raise QuantityError(f"the negative quantity {text}", "0 or more")
    suffix = match["suffix"] or ""
    if suffix in _BINARY:
        power, factor = 0, _BINARY[suffix]
    elif match["exponent"] is not None:
        power, factor = int(match["exponent"]), 1
    elif suffix in _DECIMAL:
        power, factor = _DECIMAL[suffix], 1
    else:
        raise QuantityError(f"{_quote(text)} with the unknown suffix {suffix!r}", example)
    # A larger exponent overflows anyway, and a smaller one rounds up to 1.
    power = max(-2 * _MAX_LENGTH, min(power, 2 * _MAX_LENGTH)) - len(part)
    amount = digits * factor * units
    amount = amount * 10**power if power >= 0 else -(-amount // 10**-power)
    return _in_64_bits(amount, text)


def yunikorn_amount(text: str, name: str) -> int:
    """Parse an amount of queues.yaml. Raise QuantityError if it is malformed, negative or beyond 64 bits."""
    example = "a whole number such as 10, 500m or 4k" if name == VCORE else "a whole number such as 10, 4G or 4Gi"
    match = _YUNIKORN.fullmatch(re.sub(r"[ \t\n\f\r]+", "", text)) if len(text) <= _MAX_LENGTH else None
    if match is None:
        raise QuantityError(_quote(text), example)
    suffix, number = match["suffix"], int(match["number"])
    if suffix == "m" and name == VCORE:
        amount = number
    else:
        factor = _YUNIKORN_SUFFIX.get(suffix) or _BINARY.get(suffix)
        if factor is None:
            hint = " (only vcore takes m)" if suffix == "m" else ""
            raise QuantityError(f"{_quote(text)} with the unknown suffix {suffix!r}{hint}", example)
        amount = number * factor * (1000 if name == VCORE or is_gpu(name) else 1)
    if amount < 0:
        raise QuantityError(f"the negative quantity {text}", "0 or more")
    return _in_64_bits(amount, text)


def _in_64_bits(amount: int, text: str) -> int:
    if amount > INT64_MAX:
        raise QuantityOverflowError(text, "a quantity that fits in 64 bits")
    return amount


def _quote(text: str) -> str:
    return repr(text if len(text) <= _MAX_LENGTH else text[:_MAX_LENGTH] + "...")
