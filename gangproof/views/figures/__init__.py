"""Figures as SVG documents, drawn with Matplotlib and Graphviz. A function imports its library when it is called."""

from gangproof.views.figures.diagrams import diagram
from gangproof.views.figures.placements import gaps, nodes
from gangproof.views.figures.sweeps import heat_map
from gangproof.views.figures.timelines import timeline

__all__ = ["diagram", "gaps", "heat_map", "nodes", "timeline"]
