"""The commands about a real cluster: ``review``, ``explain-pending``, ``what-if``, ``lint`` and ``snapshot``."""
