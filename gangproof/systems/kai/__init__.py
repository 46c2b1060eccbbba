"""The KAI scheduler. It has no reference scheduler."""
