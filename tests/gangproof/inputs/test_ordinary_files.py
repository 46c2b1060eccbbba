"""Configurations as operators keep them."""

import json

import pytest
import yaml

import gangproof
from reference.errors import InputError
from reference.manifests import load
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import gang, settings
from tests.helpers.gangproof.review_objects import queue, written

CONF = "# Licence\n" * 150 + "actions: allocate\ntiers:\n- plugins: [{name: gang}, {name: predicates}]\n"
VALUES = {"custom": {"scheduler_config_override": CONF}}
CONFIG_MAP = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "c"},
    "data": {"volcano-scheduler.conf": CONF},
}
LOCAL = "cluster_name: lab\nprovider:\n  type: local\n\n  head_ip: head\n  worker_ips: [{}]\n"


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("volcano-scheduler.conf", CONF),
        ("scheduler", CONF),
        ("configmap.txt", json.dumps(CONFIG_MAP)),
        ("values.yaml", yaml.safe_dump(VALUES)),
        ("values.yaml", yaml.safe_dump({"volcano": VALUES})),
    ],
    ids=["conf", "no suffix", "kubectl output", "values", "subchart"],
)
def test_a_folder_gives_the_cluster_of_its_files(name, text, tmp_path):
    objects = written(tmp_path / "cluster.json", [machine("n1", "a", 2), queue("a"), gang("volcano", "g", 2)])
    (tmp_path / name).write_text(text)
    (tmp_path / "nginx.conf").write_text("server { listen 80; }\n")
    (tmp_path / "Chart.yaml").write_text("name: platform\n")
    cluster = load(tmp_path).cluster
    assert cluster == load([objects, tmp_path / name]).cluster
    assert cluster.settings.volcano.actions == ("allocate",)


def test_the_local_provider_needs_the_status_of_its_machines(tmp_path):
    (tmp_path / "cluster.yaml").write_text(LOCAL.format("one"))
    with pytest.raises(InputError, match="ray status -v"):
        gangproof.explain_pending(tmp_path / "cluster.yaml")


@pytest.mark.parametrize("system", ["kubernetes", "kueue"])
def test_a_row_without_a_profile_for_the_waiting_pods_is_named(system, tmp_path):
    objects = written(tmp_path / "cluster.json", [machine("n1", "a", 2), settings(system), gang(system, "g", 2)])
    config = tmp_path / "packing.yaml"
    config.write_text("kind: KubeSchedulerConfiguration\nprofiles: [{schedulerName: packer}]\n")
    caveats = gangproof.schedule(objects, policy=system, options={"config": config}).caveats
    [text] = [caveat.text for caveat in caveats if f"{system}:config={config}" in caveat.text]
    assert "default-scheduler" in text
    assert "packer" in text
