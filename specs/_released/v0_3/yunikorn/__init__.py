"""The spec `yunikorn` of version 0.3.0."""
