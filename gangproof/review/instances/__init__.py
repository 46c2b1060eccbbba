"""From a cluster to small instances of its own system's spec: a module for each system, and what they share."""
