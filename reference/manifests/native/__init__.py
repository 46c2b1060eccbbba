"""gangproof's own cluster format, cluster/v1."""
