"""The commands about a spec. Each keeps its function, its answer and its JSON together."""
