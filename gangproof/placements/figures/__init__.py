"""Figures as SVG documents, drawn with Matplotlib. A function imports its library when it is called."""

from gangproof.placements.figures.placements import gaps, nodes
from gangproof.placements.figures.timelines import timeline

__all__ = ["gaps", "nodes", "timeline"]
