"""The entry point of the ``gangproof`` script and of ``python -m gangproof``."""

import atexit
import gc
import os
import sys
from contextlib import suppress

from gangproof.runtime.shadowing import prefer_our_packages


def main() -> None:
    """Run the command line in a process of its own. Other callers use `gangproof.cli`."""
    status: list[int] = []
    atexit.register(_exit_without_teardown, status)  # registered first, so it runs last
    # Nothing here uses BLAS threads, and they would spin on the other cores after numpy is imported.
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    if sys.platform == "linux":
        sys.setdlopenflags(os.RTLD_LAZY)  # OR-Tools has far more symbols than a run calls
    prefer_our_packages()
    gc.disable()
    from gangproof import cli

    gc.enable()
    try:
        cli.main()
    except SystemExit as end:
        if isinstance(end.code, int):
            status.append(end.code)
        raise


def _exit_without_teardown(status: list[int]) -> None:
    """Skip freeing every module and object, which takes from 10 ms to seconds."""
    if status:
        with suppress(OSError, ValueError):  # a failed flush is left to the interpreter to report
            sys.stdout.flush()
            sys.stderr.flush()
            os._exit(status[0])


if __name__ == "__main__":
    from pathlib import Path

    # -m puts the working directory first, where a user's queue.py would hide a module that we import.
    if not sys.flags.safe_path and Path(sys.path[0]).resolve() != Path(__file__).resolve().parents[1]:
        sys.path.append(sys.path.pop(0))
    main()
