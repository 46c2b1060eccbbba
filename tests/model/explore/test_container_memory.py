"""In a container, cached files do not count as used memory."""

import pytest

from gangproof.runtime import capacity
from model.explore.search import memory


@pytest.mark.parametrize(
    ("stat", "available"),
    [
        ("anon 100\nfile 890\nshmem 90\ninactive_file 500\nactive_file 300\n", 810),
        ("inactive_file 5\nactive_file 3\ntotal_inactive_file 500\ntotal_active_file 300\n", 810),
        ("inactive_file 5000\n", 1000),
        (None, 10),
    ],
)
def test_the_page_cache_is_available(stat, available, tmp_path, monkeypatch):
    (tmp_path / "max").write_text("1000\n")
    (tmp_path / "current").write_text("990\n")
    if stat is not None:
        (tmp_path / "memory.stat").write_text(stat)
    monkeypatch.setattr(capacity, "_CGROUP_LIMITS", (tmp_path / "max",))
    monkeypatch.setattr(capacity, "_CGROUP_USED", (tmp_path / "current",))
    assert memory.available_memory() == available
