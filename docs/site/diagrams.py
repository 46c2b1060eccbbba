"""Draws the pages' Mermaid diagrams with Graphviz, so that the site needs neither scripts nor a network."""

import itertools
import re

import pygraphviz

BLOCK = re.compile(r"^```mermaid\n(.*?)^```$", re.MULTILINE | re.DOTALL)
CHAIN = re.compile(r"\w+(-->\w+)+")


def with_drawings(page: str) -> str:
    """Return the page with an SVG in place of each Mermaid block."""
    return BLOCK.sub(lambda block: f"```{{raw}} html\n{drawing(block[1])}```", page)


def drawing(diagram: str) -> str:
    """Return the SVG for ``graph LR`` with chains such as ``A-->B-->C``. Raises ValueError for any other Mermaid."""
    heading, *chains = (line.strip() for line in diagram.strip().splitlines())
    if heading != "graph LR" or not all(CHAIN.fullmatch(chain) for chain in chains):
        raise ValueError(f"the site draws only `graph LR` with chains such as A-->B-->C, not:\n{diagram}")
    graph = pygraphviz.AGraph(name="states", directed=True, rankdir="LR", bgcolor="transparent", ranksep=0.3)
    graph.node_attr.update(shape="box", style="rounded", fontname="Helvetica", fontsize=10, height=0.35)
    for chain in chains:
        graph.add_edges_from(itertools.pairwise(chain.split("-->")))
    svg: str = graph.draw(format="svg", prog="dot").decode()
    # The theme's text colour keeps a drawing visible in dark mode.
    svg = svg[svg.index("<svg") :].replace('"black"', '"currentColor"')
    return svg.replace("<svg", '<svg class="diagram" fill="currentColor" style="max-width: 100%; height: auto"', 1)
