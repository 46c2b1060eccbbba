"""The counted problem as exact CP-SAT models: over single nodes, or over patterns."""
