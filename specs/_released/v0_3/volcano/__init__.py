"""The spec `volcano` of version 0.3.0."""
