"""Runs cells in a real IPython shell in this process, with the IDs that a front end would send."""

import contextlib
import io
import sys

from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

IMPORTS = """
import enum, importlib
import gangproof
from model.language import *
importlib.reload(gangproof)  # a new kernel would import it for the first time
"""


class Kernel:
    def __init__(self, shell, front_end):
        self.shell = shell
        self.front_end = front_end

    def run(self, cell, code):
        """Return the value of the cell's last line, or the exception that ended it."""
        cell_id = {"jupyter": cell, "console": f"run {self.shell.execution_count}"}.get(self.front_end)
        if self.front_end == "colab":
            self.shell.parent_header = {"metadata": {"colab": {"cell_id": cell}}}
        with contextlib.redirect_stdout(io.StringIO()):
            result = self.shell.run_cell(code, store_history=True, cell_id=cell_id)
        return result.error_before_exec or result.error_in_exec or result.result

    def run_after_deleting(self, deleted, cell, code):
        """JupyterLab reports a deletion with the next run."""
        self.shell.parent_header = {"metadata": {"deletedCells": [deleted]}}
        try:
            return self.run(cell, code)
        finally:
            self.shell.parent_header = {}

    def run_all(self, cells):
        """Return what the last cell gives. An error does not stop the later cells."""
        return [self.run(cell, code) for cell, code in cells.items()][-1]


@contextlib.contextmanager
def kernel(front_end="jupyter"):
    """A "console" sends a new ID for each run, a "terminal" none, and "colab" has it in the request's metadata."""
    config = Config()
    config.HistoryManager.enabled = False
    main, hook = sys.modules["__main__"], sys.excepthook
    shell = InteractiveShell.instance(config=config)
    shell.showtraceback = lambda *_, **__: None  # formatting is slow
    shell._format_exception_for_storage = lambda _: {}
    shell.display_formatter.active_types = ["text/plain"]
    try:
        yield Kernel(shell, front_end)
    finally:
        shell.restore_sys_module_state()
        InteractiveShell.clear_instance()
        sys.modules["__main__"], sys.excepthook = main, hook
