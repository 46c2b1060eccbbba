"""Figures as SVG documents. An answer imports them only when it is drawn, and they then import Matplotlib."""
