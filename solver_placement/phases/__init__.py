"""Any objectives and any rules, phase by phase: exactly where that is small enough, else by search with a bound."""
