"""Compare greedy policies with the optimum, and find a minimal input on which one falls short."""
