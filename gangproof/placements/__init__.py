"""The commands that run policies and the solver on a cluster. Each keeps its function, answer and JSON together."""
