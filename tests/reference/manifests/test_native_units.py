"""A native cluster that is typed by hand gets the right spelling of its amounts."""

import pytest

from reference.manifests import load


@pytest.mark.parametrize(
    ("capacity", "advice"), [("cpu: 8000", ["vcore"]), ("gpu: 16", ["16000"]), ("vcore: 8000, gpu: 16000", [])]
)
def test_a_likely_slip_gets_one_warning(tmp_path, capacity, advice):
    path = tmp_path / "cluster.yaml"
    nodes = ", ".join(f"{{name: {name}, capacity: {{{capacity}}}}}" for name in "ab")
    path.write_text(f"gangproof: cluster/v1\nnodes: [{nodes}]\nqueues: {{name: root}}\napplications: []\n")
    assert all(word in str(warning) for word, warning in zip(advice, load([path]).warnings, strict=True))
