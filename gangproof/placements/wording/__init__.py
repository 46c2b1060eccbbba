"""Amounts, clusters and placements in words, for every answer about a cluster."""
