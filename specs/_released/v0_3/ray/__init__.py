"""The spec `ray` of version 0.3.0."""
