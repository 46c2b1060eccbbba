"""The base class of user errors. Every package may import this module, so it imports none of them."""


class UserError(Exception):
    """Bad input: a file, spec or argument that cannot be used. Commands print the message and exit with status 2."""

    exit_status = 2


class FileError(UserError):
    """A file or directory cannot be read or written."""


class UsageError(UserError, ValueError):
    """An argument is out of range, or conflicts with another.

    The message puts argument names in backticks, and a command shows each as its option.
    """


__all__ = ["FileError", "UsageError", "UserError"]
