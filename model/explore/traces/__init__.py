"""Builds shortest traces from a finished search, preferring those that change few cells."""
