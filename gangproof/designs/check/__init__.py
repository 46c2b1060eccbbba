"""``check``: visits every state of a spec."""
