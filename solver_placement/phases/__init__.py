"""Optimise any objectives under any rules, phase by phase: exactly if small, otherwise by search with a bound."""
