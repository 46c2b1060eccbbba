"""Lays out a graph with Graphviz."""

import importlib.util
import subprocess
import sys
from typing import Final

_SECONDS: Final = 20
_PROGRAM: Final = """
import sys, pygraphviz
graph = pygraphviz.AGraph(string=sys.stdin.buffer.read().decode())
graph.graph_attr.update(rankdir="TB", ranksep="0.25", fontname="Helvetica", fontsize="11")
for node in graph:
    if node.attr["shape"] != "point":
        node.attr.update(style="rounded,filled", fillcolor="#dce9f7", height="0.3", fontsize="11")
sys.stdout.buffer.write(graph.draw(format="svg", prog="dot"))
"""


def diagram(dot: str) -> str | None:
    """Return the drawing of a graph in the DOT language, or None if Graphviz fails or takes too long."""
    if importlib.util.find_spec("pygraphviz") is None:
        raise ModuleNotFoundError(name="pygraphviz")
    # In a process of its own, because a layout cannot be interrupted, and Fontconfig writes warnings to standard error.
    try:
        command = [sys.executable, "-P", "-c", _PROGRAM]
        return subprocess.run(
            command, input=dot.encode(), capture_output=True, timeout=_SECONDS, check=True
        ).stdout.decode()
    except subprocess.SubprocessError:
        return None
