"""Objectives by name, solved one after the other."""
