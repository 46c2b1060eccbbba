"""Guesses for a proof for every value: the layouts, the sets to explore, and the lemmas. No verdict trusts them."""
