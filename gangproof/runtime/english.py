"""Plurals, capitals and line breaks, for the sentences of every package."""

import textwrap


def plural(noun: str, count: int, irregular: str = "") -> str:
    """Return the form of ``noun`` for that many. ``irregular`` is its plural, if that does not just add an s."""
    return noun if count == 1 else irregular or f"{noun}s"


def counted(count: int, noun: str, irregular: str = "") -> str:
    """Return ``1 state`` or ``1,200 states``."""
    return f"{count:,} {plural(noun, count, irregular)}"


def capitalised(text: str) -> str:
    """Begin a sentence with a capital. Unlike `str.capitalize`, this leaves the other letters as they are."""
    return text[:1].upper() + text[1:]


def with_period(text: str) -> str:
    """End a sentence. One that quotes a cluster's message or a user's policy may have its period already."""
    return text if text.endswith(".") else f"{text}."


def wrap(text: str, width: int, indent: str = "") -> list[str]:
    """Return the lines of ``text``, all but the first with ``indent``. A name or an option is never broken."""
    return textwrap.wrap(text, width, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False)
