"""``prove`` and ``verify-certificate``."""
