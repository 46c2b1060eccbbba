"""Verified fixes: changes to real settings that resolve a violated check or let a pending gang start."""
