"""How packings and bounds are found: greedy, exact, relaxation, column generation, neighbourhood search."""
