"""Reads and generates traces: jobs with their arrival times and durations."""

from reference.simulation.traces.generate import GeneratorSettings, generate
from reference.simulation.traces.read import read_trace
from reference.simulation.traces.rows import Trace

__all__ = ["GeneratorSettings", "Trace", "generate", "read_trace"]
