"""``compare --worst-case``."""
