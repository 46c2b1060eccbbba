"""After `ray start`, `ray status -v` has no "Idle:" and no "Activity:"."""

import pytest

import gangproof
from reference.errors import InputError

STATUS = """======== Autoscaler status: 2026-03-02 00:00:00.000000 ========
Active:
 1 node_a
 1 node_b
Pending:
 (no pending nodes)
Recent failures:
 (no failures)
Total Usage:
 0.0/12.0 CPU
 0B/2.01GiB memory
 0.0/1.0 tpu
%s
 {'CPU': 4.0} * %d (PACK): 1+ pending placement groups

Node: a (node_a)
 Usage:
  0.0/8.0 CPU
  0B/1.00GiB memory

Node: b (node_b)
 Usage:
  0.0/4.0 CPU
  0B/1.00GiB memory
  0.0/1.0 tpu
"""
DEMANDS = [
    "From request_resources:\n (none)\nPending Demands:",
    "Total Demands:\n {'CPU': 1}: 2+ from request_resources()",
]


@pytest.mark.parametrize("demands", DEMANDS)
@pytest.mark.parametrize(("bundles", "fits"), [(3, True), (4, False)])
def test_it_is_a_cluster_of_fixed_size(tmp_path, demands, bundles, fits):
    file = tmp_path / "status.txt"
    file.write_text(STATUS % (demands, bundles))
    outlook = gangproof.explain_pending(file).pending[0].outlook.value
    assert (outlook == "unknown") == fits  # one that fits may have a selector, which the text does not show
    assert outlook != "wait"


@pytest.mark.parametrize("lost", range(1, 6))
def test_a_text_without_its_last_lines_is_refused(tmp_path, lost):
    file = tmp_path / "status.txt"
    file.write_text("\n".join((STATUS % (DEMANDS[0], 3)).splitlines()[:-lost]))
    with pytest.raises(InputError, match="whole text"):
        gangproof.schedule(file)
