"""PodDisruptionBudgets, and selectors that their users read differently."""

from tests.helpers.gangproof.review_objects import obj

NOT_READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}
WEB = {"matchLabels": {"app": "web"}}
ALL_BUT_DB = {"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["db"]}]}
"""It also matches a pod without labels."""


def budget(selector, name="a", api="policy/v1", status=None, **spec):
    """Unless it has another ``status``, it allows no disruption."""
    spec |= {} if selector is None else {"selector": selector}
    return obj(api, "PodDisruptionBudget", name, spec=spec, status={"disruptionsAllowed": 0} | (status or {}))


def disrupted(*pods):
    return {"disruptedPods": dict.fromkeys(pods, "2026-01-01T00:00:00Z")}
