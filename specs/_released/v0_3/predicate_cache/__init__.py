"""The spec `predicate_cache` of version 0.3.0."""
