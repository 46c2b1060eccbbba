"""``fuzz --policy``: tests a policy on generated clusters."""
