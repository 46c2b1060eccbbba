"""Prepares a worker process. Every package may import this module, and it imports none of the shared names."""

import os
import threading
import time
from collections.abc import Mapping
from typing import Final

from gangproof.runtime.shared_names import follow

_WATCH_SECONDS: Final = 0.5


def start_worker(parent: int, names: Mapping[str, bool]) -> None:
    """Work for the process ``parent``, whose `names_in_use` are ``names``."""
    follow(names)
    _end_with(parent)


def _end_with(parent: int) -> None:
    """Exit this process when the process ``parent`` is gone."""

    def watch() -> None:
        while os.getppid() == parent:
            time.sleep(_WATCH_SECONDS)
        os._exit(1)

    threading.Thread(target=watch, daemon=True).start()
