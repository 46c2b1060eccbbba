"""What a snapshot keeps of admission policies: the requests that they match, and whether they can deny one.

Their expressions, messages and parameters are never kept.
"""

from typing import Final

from gangproof.review.snapshots.kept.placement import SELECTOR
from gangproof.review.snapshots.rules import GROUP, NAME, PRESENCE, Struct, only
from reference.manifests.admission_policies import POLICY_GROUP, POLICY_KINDS

_RULE: Final = only("apiVersions operations resources scope", apiGroups=GROUP, resourceNames=PRESENCE)
_MATCH: Final = only(
    namespaceSelector=SELECTOR, objectSelector=SELECTOR, resourceRules=_RULE, excludeResourceRules=_RULE
)
_POLICY: Final = only("failurePolicy", matchConstraints=_MATCH, paramKind=PRESENCE, auditAnnotations=PRESENCE)
_BINDING: Final = only("validationActions", policyName=NAME, matchResources=_MATCH)

SPECS: Final[dict[tuple[str, str], Struct]] = {
    (POLICY_GROUP, kind): _BINDING if kind.endswith("Binding") else _POLICY for kind in POLICY_KINDS
}
