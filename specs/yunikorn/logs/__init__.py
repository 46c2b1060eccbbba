"""What YuniKorn tells of itself, as records of its spec: the events of the core, and dumps of its state."""
