"""Runs a notebook from top to bottom. ``make generated`` updates the stored outputs."""

import copy
import os
import re
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import nbformat
from jupyter_client import AsyncKernelManager
from jupyter_core.utils import run_sync
from nbclient import NotebookClient

from tests.helpers.paths import ROOT

SECONDS = 300
_FIGURE = re.compile(r'(?<=base64,)[^"]+')


@contextmanager
def kernel() -> Iterator[AsyncKernelManager]:
    """Start a kernel in notebooks/, as Jupyter does. Its sockets are files, so it needs no network."""
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # its idle threads spin
    with tempfile.TemporaryDirectory() as sockets:
        manager = AsyncKernelManager(kernel_name="python3", transport="ipc", ip=f"{sockets}/kernel")
        run_sync(manager.start_kernel)(
            cwd=str(ROOT / "notebooks"), extra_arguments=["--HistoryManager.hist_file=:memory:"]
        )
        try:
            yield manager
        finally:
            run_sync(manager.shutdown_kernel)()


def executed(notebook: Any, manager: AsyncKernelManager) -> Any:
    """Return a copy with the outputs of a run in an empty namespace. Raises if a cell fails."""
    fresh = copy.deepcopy(notebook)
    # Results name cells by their number, as in In[3]:8, so the count starts again too.
    fresh.cells.insert(0, nbformat.v4.new_code_cell("get_ipython().reset(new_session=True)"))
    client = NotebookClient(
        fresh, manager, timeout=SECONDS, record_timing=False, coalesce_streams=True, store_widget_state=False
    )
    try:
        client.execute()
    finally:
        client.kc.stop_channels()
    del fresh.cells[0]
    for number, cell in enumerate((cell for cell in fresh.cells if cell.cell_type == "code"), 1):
        for counted in (cell, *(output for output in cell.outputs if "execution_count" in output)):
            counted.execution_count = number
        # A slow call leaves an empty output where its progress bar was.
        cell.outputs = [output for output in cell.outputs if output.get("data") != {}]
        for output in cell.outputs:  # a widget needs its kernel, so its static view is stored
            output.get("data", {}).pop("application/vnd.jupyter.widget-view+json", None)
    return fresh


def shown(notebook: Any) -> list[list[Any]]:
    """Return the joined streams and the results of each code cell, without figures, which depend on the fonts."""
    cells: list[list[Any]] = []
    for cell in notebook.cells:
        if cell.cell_type != "code":
            continue
        parts: list[Any] = []
        for output in cell.outputs:
            if output.output_type == "stream":
                before = (
                    parts.pop()[1] if parts and isinstance(parts[-1], tuple) and parts[-1][0] == output.name else ""
                )
                parts.append((output.name, before + output.text))
            else:
                data = {kind: _FIGURE.sub("", str(each)) for kind, each in output.get("data", {}).items()}
                parts.append({"type": output.output_type, **data})
        cells.append(parts)
    return cells


def renewed(text: str) -> str:
    """Return the text of a notebook with current outputs."""
    with kernel() as running:
        return nbformat.writes(executed(nbformat.reads(text, as_version=4), running)) + "\n"
