"""One typed function for each command. `gangproof` exports them; none prints a result or handles signals."""
