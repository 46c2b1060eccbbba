"""Coverage of a search: blocked actions, values never taken, idle steps, and counts of distinct states."""
