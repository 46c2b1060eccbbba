"""Coscheduling at the Permit barrier, as in scheduler-plugins and Koordinator. See README.md."""

from specs.coscheduling.machine import coscheduling

__all__ = ["coscheduling"]
