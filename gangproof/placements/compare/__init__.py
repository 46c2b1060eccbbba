"""The parts of `compare` and of the other comparisons of policies with the optimum."""
