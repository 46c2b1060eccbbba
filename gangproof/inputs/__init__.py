"""Reads the input of the commands that work on a cluster, and sets up each policy for it."""
