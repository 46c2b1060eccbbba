"""Turns results into text for an 80-column terminal, and into JSON."""
