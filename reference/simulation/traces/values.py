"""Reads the cells of a trace: numbers, lengths of time and dates."""

import re
import shlex
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Final

from reference.cluster import MEMORY, VCORE
from reference.manifests.quantity import is_gpu
from reference.parsing import tables

Unit = int | Decimal
"""The size of a unit in base units: milliseconds, bytes, or thousandths of a CPU or GPU."""

TIME_UNITS: Final[dict[str, Unit]] = {
    "ns": Decimal("1e-6"),
    "us": Decimal("1e-3"),
    "ms": 1,
    "s": 1000,
    "min": 60_000,
    "h": 3_600_000,
    "d": 86_400_000,
}
MEMORY_UNITS: Final[dict[str, Unit]] = {
    "B": 1,
    **{f"{prefix}B": 1000**power for power, prefix in enumerate("KMGT", 1)},
    **{f"{prefix}iB": 1024**power for power, prefix in enumerate("KMGT", 1)},
}
PROCESSOR_UNITS: Final[dict[str, Unit]] = {"": 1000, "percent": 10, "milli": 1}
DEVICE_NAME: Final = re.compile(r"gpu|(gres|[\w-]+(\.[\w-]+)+)/.+")
"""Such as ``gpu``, ``example.com/fpga`` or Slurm's ``gres/nvme``."""

_MAX_AMOUNT: Final = 2**60
_NUMBER: Final = re.compile(r"[+-]?([0-9]{1,20}([.,][0-9]{0,20})?|\.[0-9]{1,20})([eE][+-]?[0-9]{1,2})?")
_GROUPED: Final = re.compile(
    r"[1-9][0-9]{0,2}(([,'\u2019_\s][0-9]{2,3})*[,'\u2019_\s][0-9]{3}|(\.[0-9]{3})+)([.,][0-9]+)?"
)
_SPACED: Final = re.compile(r"[1-9][0-9]{0,2}(\s[0-9]{3})+([.,][0-9]+)?")
_MONTHS: Final = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_MONTH: Final = rf"(?P<month>{'|'.join(_MONTHS)})[a-z]*"
_DATES: Final = tuple(
    re.compile(rf"{date}(,? +(?P<hour>[0-9]{{1,2}})(?P<rest>:.*))?", re.IGNORECASE | re.ASCII)
    for date in (
        r"(?P<year>[0-9]{4})[/.](?P<month>[0-9]{1,2})[/.](?P<day>[0-9]{1,2})",
        r"(?P<day>[0-9]{1,2})\.(?P<month>[0-9]{1,2})\.(?P<year>[0-9]{4})",
        rf"(?P<day>[0-9]{{1,2}})[ /-]{_MONTH}[ /-](?P<year>[0-9]{{4}})",
        rf"{_MONTH} (?P<day>[0-9]{{1,2}}),? (?P<year>[0-9]{{4}})",
    )
)
"""The dates besides ISO 8601 that have one reading."""
_DAY_OR_MONTH_FIRST: Final = re.compile(
    r"[0-9]{1,2}(?P<mark>[/-])[0-9]{1,2}[/-](?P<century>[0-9]{2})?[0-9]{2}"
    r"(?P<clock> [0-9]{1,2}:[0-9]{2}(?P<seconds>:[0-9]{2})?(?P<half> [AP]M)?)?"
)
_CLOCK: Final = re.compile(r"(?:([0-9]{1,6})(?:-| days?,? ))?([0-9]{1,6}):([0-5][0-9]):([0-5][0-9](?:\.[0-9]{1,9})?)")
_FULL_WIDTH: Final = {code + 0xFEE0: code for code in range(ord("+"), ord("9") + 1)}
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND: Final = timedelta(milliseconds=1)
_UNKNOWN: Final = frozenset({"", "-", "unknown", "none", "null", "nan", "nat", "na", "n/a"})


class NoJob(Exception):
    """A row cannot be a job. ``cause`` is the same for all such rows, and ``example`` is this row's value."""

    def __init__(self, cause: str, example: str | None = None) -> None:
        self.cause, self.example = cause, example

    def as_unreadable(self) -> NoJob:
        """Return the error for a row that is a job all the same."""
        return Unreadable(self.cause, self.example) if type(self) is NoJob else self


class NoRequest(NoJob):
    """A job that asks for nothing takes no room, so it may always be left out."""

    def __init__(self) -> None:
        super().__init__("it asks for no resources")


class NoDuration(NoJob):
    """A job that has not run took no room, so it may be left out of a log."""

    def __init__(self) -> None:
        super().__init__("its duration is 0")


class Unreadable(NoJob):
    """A row may well be a job, but we cannot read it. An answer without it is in doubt."""


class Ambiguous(NoJob):
    """A value has several readings. Leaving out such rows would drop real jobs, so the whole file is refused."""


def is_unknown(text: str) -> bool:
    """Return whether a cell stands for a missing value."""
    return text.lower() in _UNKNOWN


def without_spaces(text: str) -> str:
    """Return ``1 500,25`` as ``1500.25``, and full-width digits as ASCII. A space is never a decimal mark."""
    text = text if text.isascii() else text.translate(_FULL_WIDTH)
    return "".join(text.split()).replace(",", ".") if _SPACED.fullmatch(text) else text


def refuse_grouped_digits(text: str, what: str) -> None:
    """Raise Ambiguous for a number such as ``1,500`` or ``1.500``."""
    if _GROUPED.fullmatch(without_spaces(text)):
        raise Ambiguous(f"{what} may have a thousands separator; save plain numbers, with commas between columns", text)


def refuse_unit(text: str, what: str, alternative: str = "") -> None:
    """Raise Ambiguous for a number with other text, such as ``64Gi`` or ``50%``."""
    if re.search("[0-9]", text) and re.search("[a-zA-Z%]", text) and not _NUMBER.fullmatch(text):
        raise Ambiguous(f"{what} needs plain numbers{alternative}", text)


def without_unit(text: str, what: str, resource: str, unit: Unit) -> str:
    """Return ``64Gi`` or ``500m`` as a number of ``unit``. Raises Ambiguous for a unit without one meaning.

    ``64G`` is decimal in Kubernetes and binary in Slurm, and so may be ``64GB`` in a column of GiB.
    """
    found = re.fullmatch(r"([0-9]{1,15}(?:\.[0-9]{1,2})?) ?([a-zA-Z]+)", text)
    size: Unit | None = None
    if found and resource == MEMORY:
        size = MEMORY_UNITS.get(found[2] + "B" * found[2].endswith("i"))
        if size and unit != 1 and not found[2].endswith(("i", "iB")) and unit % 1000:
            size = None
    elif found and (resource == VCORE or is_gpu(resource)):
        size = {"m": 1}.get(found[2])
    if found is None or size is None:
        refuse_unit(text, what, ", or a unit such as Gi" if resource == MEMORY else "")
        return text
    return f"{Decimal(found[1]) * size / unit:.{0 if unit == 1 else 15}f}"  # float: these are decimals


def amount(text: str, what: str, unit: Unit, least: int = 0) -> int:
    """Read a decimal number of ``unit`` in base units. Raises NoJob."""
    if text.isdigit() and text.isascii() and len(text) <= 20:
        number = round(int(text) * unit)
    else:
        text = without_spaces(text)
        is_number = _NUMBER.fullmatch(text)
        if not is_number or "," in text:
            refuse_grouped_digits(text, what)
        if not is_number:
            raise NoJob(f"{what} is unknown") if is_unknown(text) else Unreadable(f"{what} is not a number", text)
        if (exact := Decimal(text.replace(",", "."))) < 0:
            raise NoJob(f"{what} is unknown", text)
        number = round(exact * unit)
    if number < least:
        raise NoJob(f"{what} is 0")
    if number > _MAX_AMOUNT:
        raise Unreadable(f"{what} is too large", text)
    return number


def thousandths(text: str, what: str, least: int = 0) -> int:
    """Read a decimal number in thousandths, such as seconds in milliseconds. Raises NoJob."""
    return amount(text, what, 1000, least)


def count(text: str, what: str, least: int = 0) -> int:
    """Read a whole number. Raises NoJob."""
    number, rest = divmod(amount(text, what, 1000, least), 1000)
    if rest:
        raise Unreadable(f"{what} is not a whole number", text)
    return number


def whole(text: str, what: str, least: int = 0) -> int:
    """Like ``count``, for a number that people type, in which ``1.500`` may mean thousands. Raises NoJob."""
    number = tables.whole_number(without_spaces(text))
    if number is None or not least <= number <= _MAX_AMOUNT:
        refuse_grouped_digits(text, what)
        if number is None and re.fullmatch(r"[0-9]*[.,][0-9]+", text):
            raise Ambiguous(f"{what} needs whole numbers; columns such as gpus and duration_s take fractions", text)
        raise Unreadable(f"{what} is not a whole number of {least} or more", text)
    return number


def span(text: str, what: str, unit: str) -> int:
    """Read a length of time in milliseconds: a number of ``unit``, or else ``[DAYS-]HH:MM:SS``. Raises NoJob."""
    if unit:
        return amount(text, what, TIME_UNITS[unit])
    if clock := _CLOCK.fullmatch(text):
        days, hours, minutes, seconds = clock.groups("0")
        return ((int(days) * 24 + int(hours)) * 60 + int(minutes)) * 60_000 + thousandths(seconds, what)
    if is_unknown(text):
        raise NoJob(f"{what} is unknown")
    raise Unreadable(f"{what} is not a length of time such as 1-02:30:00, and has no unit such as {what}:s", text)


def estimate(text: str, what: str, unit: str) -> int | None:
    """Like ``span``, for a time limit. A word such as UNLIMITED, 0 or a negative number means none."""
    if text.startswith("-") or not any(map(str.isdigit, text)):
        return None
    return span(text, what, unit) or None


def instant(text: str, what: str, unit: str, field: str = "arrival") -> int:
    """Read a point in time in milliseconds. ``unit`` is that of a number, a strptime format, or empty for a date.

    A date without an offset is taken as UTC. ``field`` is what ``--column`` calls the column ``what``. Raises NoJob.
    """
    if unit in TIME_UNITS:
        return amount(text, what, TIME_UNITS[unit])
    if is_unknown(text):
        raise NoJob(f"{what} is unknown")
    if not unit and _NUMBER.fullmatch(text):  # some numbers are also ISO dates
        raise Unreadable(f"{what} is a number, but has no unit such as {what}:s", text)
    try:
        time = datetime.strptime(text, unit) if unit else _date(text.removesuffix(" UTC"))
    except ValueError, re.error:
        if unit:  # with day and month swapped, some of the dates would still match
            raise Ambiguous(f"{what} does not have the format {unit}", text) from None
        if formats := _formats(text):
            choices = " or ".join(f"--column {shlex.quote(f'{field}={what}:{each}')}" for each in formats)
            raise Unreadable(f"{what} may begin with the day or the month; choose {choices}", text) from None
        raise Unreadable(
            f"{what} is not a time such as 2020-06-09 18:41:01; --column takes other formats", text
        ) from None
    return ((time if time.tzinfo else time.replace(tzinfo=UTC)) - _EPOCH) // _MILLISECOND


def _date(text: str) -> datetime:
    """Raises ValueError."""
    try:
        return datetime.fromisoformat(text)
    except ValueError:
        found = next(filter(None, (pattern.fullmatch(text) for pattern in _DATES)), None)
        if found is None:
            raise
    month = int(found["month"]) if found["month"].isdigit() else _MONTHS.index(found["month"].lower()) + 1
    clock = f" {found['hour']:0>2}{found['rest']}" if found["hour"] else ""
    return datetime.fromisoformat(f"{found['year']}-{month:02}-{found['day']:0>2}{clock}")


def _formats(text: str) -> list[str]:
    """Return the two formats that a date such as ``02/03/2026 09:00`` may have."""
    if not (found := _DAY_OR_MONTH_FIRST.fullmatch(text)):
        return []
    rest = "%Y" if found["century"] else "%y"
    if found["clock"]:
        minutes = "%M:%S" if found["seconds"] else "%M"
        rest += f" %I:{minutes} %p" if found["half"] else f" %H:{minutes}"
    return [found["mark"].join((*order, rest)) for order in (("%d", "%m"), ("%m", "%d"))]
