"""Writes commands that a user pastes into a POSIX shell."""

import shlex
from collections.abc import Iterable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class KubectlLine:
    """Writes calls of kubectl for a context, or for the current one if that is empty."""

    context: str = ""

    @property
    def options(self) -> tuple[str, ...]:
        """The arguments that select the cluster."""
        return (f"--context={self.context}",) if self.context else ()

    def __call__(self, *words: str) -> str:
        """Return the command."""
        return shlex.join(["kubectl", *words, *self.options])


def block(commands: Iterable[str], options: str = "") -> str:
    """Return one command that runs these, and ends at the first failure or Ctrl-C. ``options`` are letters for ``set``.

    An interactive shell goes on with the next pasted line, and ``set -e`` would close it. So this is a subshell.
    The trap turns a signal into an exit, because dash would otherwise skip a trap on EXIT.
    """
    # In bash 3, which macOS has, set -e ignores a subshell that fails.
    commands = (f"{command} || exit" if command.startswith("(") else command for command in commands)
    lines = (f"set -e{options}", "trap 'exit 130' HUP INT TERM", *commands)
    return "\n".join(["(", *(f"  {line}" for line in lines), ")"])
