"""The spec `kubernetes` of version 0.3.0."""
