"""One typed function for each command. `gangproof` exports them; none prints a result or handles signals."""

from typing import TYPE_CHECKING

from gangproof._aliases import moved_names

if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
