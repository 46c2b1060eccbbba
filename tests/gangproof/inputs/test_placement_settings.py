"""A suggested setting is one that the real scheduler accepts."""

import pytest

from gangproof.inputs.placement_settings import placement_settings
from reference.manifests import System
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import gang, settings
from tests.helpers.gangproof.sample_clusters import read


@pytest.mark.parametrize("labels", [{}, {"pool": "gpu"}])
def test_a_flavor_needs_node_labels_before_it_gets_a_topology(labels):
    objects = [machine("n1", "a", 2), *settings("kueue"), *gang("kueue", "g", 1)]
    [flavor] = [manifest for manifest in objects if manifest["kind"] == "ResourceFlavor"]
    flavor["spec"] = {"nodeLabels": labels}
    texts = {setting.name: setting.text for setting in placement_settings(read(objects, System.KUEUE), "kueue")}
    assert ("nodeLabels" in texts["topology-aware"]) == (not labels)
