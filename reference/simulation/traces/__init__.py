"""Reads and generates traces: jobs with their arrival times and durations."""

from reference.simulation.traces.generate import GeneratorSettings, generate
from reference.simulation.traces.read import Trace, read_trace

__all__ = ["GeneratorSettings", "Trace", "generate", "read_trace"]
