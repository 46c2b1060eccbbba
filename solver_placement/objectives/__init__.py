"""The objectives. Each consists of phases, with a value on a packing and an expression in a model."""
