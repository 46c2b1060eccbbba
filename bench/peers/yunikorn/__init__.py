"""Random YuniKorn clusters, and their comparison with recorded runs of the real core."""
