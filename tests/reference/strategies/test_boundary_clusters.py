"""The clusters that ``fuzz`` draws are valid, and have only the rules that a policy declares."""

import json

import pytest
from hypothesis import given, settings

import gangproof
from reference.cluster.features import RULES, features
from reference.manifests.native.write import to_native
from reference.strategies.boundaries import GENERATED_FEATURES, boundary_clusters
from tests.helpers.samples import example_count

pytestmark = pytest.mark.no_cover


@pytest.mark.extended
@settings(max_examples=example_count(60))
@given(boundary_clusters(GENERATED_FEATURES))
def test_generated_clusters_are_valid_and_can_be_saved(tmp_path_factory, cluster):
    assert cluster.problems() == []
    file = tmp_path_factory.getbasetemp() / "generated.json"
    file.write_text(json.dumps(to_native(cluster, omit_defaults=True)))
    assert to_native(gangproof.load(file).cluster) == to_native(cluster)


@settings(max_examples=example_count(40))
@given(boundary_clusters())
def test_a_policy_gets_no_rule_that_it_does_not_declare(cluster):
    assert not features(cluster) & RULES
