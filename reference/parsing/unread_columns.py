"""The one rule for the columns of every table: a column is read, or is listed as harmless, or puts the answer in doubt.

    name   gpus  owner  replicas
    train  8     ann    4

Here ``name`` and ``gpus`` are read, and ``owner`` is on our list. ``replicas`` is neither, so the answer is UNKNOWN
until the user maps it, or lists it with ``--column ignore=replicas``. What a name resembles decides nothing, because
``weights`` may be harmless and ``tp`` may multiply a job's size. A column without any value says nothing, and
neither does a ``number`` that only counts the rows. With other values, it may say how many nodes or pods a row has.
"""

import re
import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster.reasons import Caveat, Effect
from reference.errors import input_warning, sample
from reference.parsing import tables

IGNORE: Final = "ignore"
"""The field of ``--column`` that lists the user's harmless columns, with commas between them."""
UNREAD_COLUMN: Final = "unread column"
"""The subject of the caveat."""

_NO_VALUE: Final = frozenset({"", "-", "none", "<none>", "null", "(null)", "nan", "na", "n/a", "[]"})
_SEPARATORS: Final = re.compile(r"[\s_.,:=()-]")
_INDEX_OF_PANDAS: Final = "unnamed0"
_ROW_NUMBERS: Final = frozenset({"#", "no", "nr", "number"})


def column_key(name: str) -> str:
    """Return the form in which the lists hold a name: ``costcenter`` for ``Cost Center`` and ``cost_center``."""
    return _SEPARATORS.sub("", name.lower()) or name


def column_keys(names: str) -> frozenset[str]:
    """Return the keys of names with spaces between them."""
    return frozenset(map(column_key, names.split()))


def ignored_columns(mapping: Mapping[str, str]) -> frozenset[str]:
    """Return the keys of the columns that the user has listed as harmless."""
    return frozenset(column_key(name) for name in mapping.get(IGNORE, "").split(",") if name)


def mapped_fields(mapping: Mapping[str, str]) -> dict[str, str]:
    """Return the rest of the mapping, which names the column of each field."""
    return {field: column for field, column in mapping.items() if field != IGNORE}


def unread_columns(
    head: tables.Header, rows: Iterable[tuple[int, Sequence[str]]], read: Collection[str], harmless: Collection[str]
) -> list[str]:
    """Return the columns with a value in the numbered ``rows`` that are not ``read``, and not ``harmless`` by key.

    A column without a name goes by its number. If it is the first, it is the index that pandas and R write.
    """
    suspects = {}
    for index, column in enumerate(head.columns):
        name = column or str(index + 1)
        is_index = index == 0 and column_key(column) in ("", _INDEX_OF_PANDAS)
        if not (column in read or is_index or column_key(name) in harmless):
            suspects[index] = name
    empty = set(suspects)
    for position, (_, cells) in enumerate(rows if suspects else ()):
        empty -= {
            index for index in empty if index < len(cells) and _has_value(suspects[index], cells[index], position)
        }
        if not empty:
            break
    return list(dict.fromkeys(name for index, name in suspects.items() if index not in empty))


def _has_value(column: str, cell: str, position: int) -> bool:
    if cell.lower() in _NO_VALUE:
        return False
    is_row_number = column_key(column) in _ROW_NUMBERS and cell in (str(position), str(position + 1))
    return not is_row_number


def unread_warnings(
    file: str, head: tables.Header, columns: Sequence[str], likely: Mapping[str, str] | None = None, prefix: str = ""
) -> list[Diagnostic]:
    """Return a warning if there are any ``columns``. It ends with the option that lists them as harmless.

    ``likely`` is a mapping that the user may have meant. ``prefix`` comes before each field of an option.
    """
    if not columns:
        return []
    is_one = len(columns) == 1
    names = sample([repr(column) for column in columns], 8)
    text = f"the column {names} is not read" if is_one else f"the columns {names} are not read"
    if likely:
        text += f". You may mean {column_option(file, likely, prefix)}"
    listed = ",".join(re.sub(r"[\s,=()]+", "_", column).strip("_") for column in columns)  # so it needs no quotes
    text += f". If {'the column does' if is_one else 'the columns do'} not affect placement, add "
    return [input_warning(text + column_option(file, {IGNORE: listed}, prefix), file, max(head.line, 1))]


def foreign_columns(file: str, head: tables.Header, known: Collection[str]) -> list[Diagnostic]:
    """Warn of the columns whose keys are not ``known``, whatever their cells. In Slurm's outputs, those may shift."""
    return unread_warnings(
        file, head, [column for column in head.columns if column and column_key(column) not in known]
    )


def column_option(file: str, mapping: Mapping[str, str], prefix: str = "") -> str:
    """Return the mapping as the user types it. A table in memory, such as ``<jobs>``, comes from Python."""
    if file.startswith("<"):
        return f"columns={ {prefix + field: column for field, column in mapping.items()} }"
    return "--column " + shlex.quote(",".join(f"{prefix}{field}={column}" for field, column in mapping.items()))


def unread_caveat(warning: Diagnostic, subject: str = UNREAD_COLUMN) -> Caveat:
    """An unknown column may change any request or any room, so it may start or stop every job."""
    return Caveat(subject, str(warning), effects=Effect.BLOCKS | Effect.ADMITS, is_about_input=True)
