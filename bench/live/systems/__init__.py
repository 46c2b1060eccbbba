"""One module for each system: how to run its programs, and which situations to draw."""
