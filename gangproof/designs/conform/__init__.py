"""``conform``: validates a log against a spec."""
