"""A real API server accepts the drawn manifests: `make test-external ONLY=snapshot`.

PodGroups need `make peer-kubernetes`. Volcano needs GANGPROOF_VOLCANO_CRDS, a file or folder with its CRDs.
"""

import itertools
import json

import pytest

from gangproof.analysis.editing.source import Source
from gangproof.review.draws.drawing import Drawer
from gangproof.review.draws.judge import Judge
from tests.gangproof.designs.reproduction import test_manifests_real as real
from tests.helpers.gangproof.configurations import FLAWED, saved

pytestmark, plane = real.pytestmark, real.plane


@pytest.mark.parametrize("name", FLAWED)
def test_the_server_accepts_them(name, plane, tmp_path):
    judge = Judge(Source.read([str(saved(tmp_path, FLAWED[name][1]))]))
    workloads = itertools.islice(Drawer(judge, seed=0).workloads(), 10)
    manifests = [manifest for workload in workloads for manifest in judge.manifests(workload)]
    versions = real.kubectl(plane, "api-versions").decode().split()
    known = [manifest for manifest in manifests if manifest["apiVersion"] in versions]
    # Without the API of PodGroups, a server does not know the field by which a pod joins one.
    missing = [manifest["kind"] for manifest in manifests if manifest not in known]
    if not known or "PodGroup" in missing:
        pytest.skip(f"the server lacks {missing[0]}")
    for manifest in known:
        manifest["metadata"].pop("namespace", None)  # a dry run needs one that exists
    file = tmp_path / "all.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": known}))
    accepted = real.kubectl(plane, "create", "--dry-run=server", "--validate=strict", "-f", file, "-o", "name")
    assert len(accepted.split()) == len(known)
