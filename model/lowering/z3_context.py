"""A z3 context that survives an exception from a signal handler."""

import z3


class Context(z3.Context):  # type: ignore[misc]
    """Forgets its pointer before it frees the memory, whereas z3's own class does that afterwards.

    Freeing takes long, so Ctrl-C or the timeout of a user's driver can raise an exception between the two steps. The
    terms that the garbage collector finalizes next would then be freed twice, which crashes the process.
    """

    def __del__(self) -> None:
        pointer = self.ref()
        self.ctx = None
        if z3.Z3_del_context is not None:  # modules are emptied when Python exits
            z3.Z3_del_context(pointer)
