"""Kubernetes objects in general, and the core API: nodes, pods, their requests and rules, and admission."""
