"""Checks the keys and types of a manifest or a configuration against upstream's schemas.

``table`` holds the facts, ``mistakes`` compares a value with them, and ``doubts`` says which gangs a mistake concerns.
"""
