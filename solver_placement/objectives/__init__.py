"""The objectives. Each consists of phases, with a value on a packing and an expression in a model."""

OBJECTIVES = (
    "admission", "priority", "guaranteed", "fairness", "topology", "members", "cost", "moves", "fragmentation", "nodes",
)  # fmt: skip
"""The keys of ``names.PHASES``, which loads OR-Tools."""
