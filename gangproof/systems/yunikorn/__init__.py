"""Apache YuniKorn."""
