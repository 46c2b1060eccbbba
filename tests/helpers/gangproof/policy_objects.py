"""Admission policies with their bindings."""

from tests.helpers.gangproof.review_objects import obj

ADMISSION = "admissionregistration.k8s.io/v1"
WARNS = {"validationActions": ["Warn"]}
PARAMETERS = {"paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}}


def policy(resource, operation="CREATE", namespace=None, binding=None, kind="ValidatingAdmissionPolicy", **more):
    """``namespace`` has the labels of the selected namespaces."""
    group = "resource.k8s.io" if resource.startswith("resource") else "apps" if resource.endswith("sets") else ""
    constraints = {"resourceRules": [{"apiGroups": [group], "operations": [operation], "resources": [resource]}]}
    constraints |= {"namespaceSelector": {"matchLabels": namespace}} if namespace else {}
    actions = {"validationActions": ["Deny"]} if kind == "ValidatingAdmissionPolicy" else {}
    return [
        obj(ADMISSION, kind, "p", spec={"matchConstraints": constraints, **more}),
        obj(ADMISSION, f"{kind}Binding", "b", spec={"policyName": "p"} | actions | (binding or {})),
    ]
