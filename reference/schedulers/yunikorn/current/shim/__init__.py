"""YuniKorn's shim for Kubernetes: task groups become placeholder pods, and pods become asks of the core."""
