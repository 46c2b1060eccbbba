"""What examples/real-kubernetes and examples/real-volcano share. Each has a Go program around the real scheduler.

`program` talks to it, `objects` writes nodes and pods for it, and `policies` makes a policy of it.
"""
