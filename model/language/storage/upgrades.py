"""What the readers of stored files share about files that an earlier release wrote."""

import shlex
import sys
from collections.abc import Mapping, Sequence
from typing import Any, Final

from gangproof.runtime.errors import FileError

EARLIER: Final = "as in an earlier release of gangproof"
"""The subject of an answer that is not about today's bundled spec."""


class NeedsMigration(FileError):
    """A file may be about a bundled spec that only release 0.11.0 can build.

    ``words`` are the spec and its parameters as on a command line, or empty for a spec that a program has built.
    """

    def __init__(self, file: object, cause: str, words: Sequence[str]) -> None:
        command = shlex.join(["gangproof", "migrate", str(file), *(words or _running_program())])
        super().__init__(
            f"{file} may be about the bundled spec of an earlier release: {cause}.\nTo migrate it: {command}"
        )


def _running_program() -> list[str]:
    """Return the arguments of ``migrate`` for this script or notebook. Jupyter and VS Code name the latter."""
    main = vars(sys.modules["__main__"])
    if "get_ipython" in main:
        return ["--run", main.get("__session__") or main.get("__vsc_ipynb_file__") or "NOTEBOOK.ipynb"]
    return ["--run", *(["--"] if sys.argv[1:] else []), main.get("__file__", "SCRIPT.py"), *sys.argv[1:]]


def earlier_spec_warning(subject: object, release: str, advice: str) -> str:
    """Tell the user that ``subject``, a file, has selected the spec of an earlier ``release``."""
    return (
        f"{subject} was written for the bundled spec of gangproof {release}, so this answer is about that "
        f"spec. A newer spec exists, and its answer may differ: {advice}."
    )


def present_parameters(stored: Mapping[str, Any], today: Mapping[str, Any]) -> dict[str, Any]:
    """Return ``stored`` parameters in the words of the spec that has the parameters ``today``.

    Up to release 0.11.0, bundled specs had the parameter ``legacy``, and called the edition ``design`` ``seed``.
    A checkpoint has that word in quotes.
    """
    present = {name: value for name, value in stored.items() if name != "legacy" or name in today}
    if stored.get("edition") in ("seed", "'seed'") and stored["edition"] != today.get("edition"):
        present["edition"] = stored["edition"].replace("seed", "design")
    return present
