"""Greedy versus optimal: what each policy leaves, and the smallest input on which it does."""
