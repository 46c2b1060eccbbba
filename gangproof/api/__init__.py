"""The logic behind the commands, as typed functions."""
