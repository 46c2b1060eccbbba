"""The former home of `run_of`."""

from model.results.display.runs import run_of as run_of
