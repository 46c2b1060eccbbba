"""The CPUs and the memory that this process may use. In a container, they are less than those of the machine."""

import contextlib
import os
import re
from pathlib import Path
from typing import Final

_CGROUP_CPU_FILES: Final = (
    ("/sys/fs/cgroup/cpu.max",),
    ("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "/sys/fs/cgroup/cpu/cpu.cfs_period_us"),
)
"""The files that hold the quota and its period, in cgroup v2 and in v1."""
_CGROUP_LIMITS: Final = ("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes")
_CGROUP_USED: Final = ("/sys/fs/cgroup/memory.current", "/sys/fs/cgroup/memory/memory.usage_in_bytes")


def usable_cpus() -> int:
    """Return the CPUs within the affinity mask and the cgroup's quota. joblib can tell too, but is slow to import."""
    cpus = os.process_cpu_count() or 1
    for files in _CGROUP_CPU_FILES:
        with contextlib.suppress(OSError, ValueError):  # v2 writes "max" for no quota, and v1 writes -1
            quota, period = (int(word) for file in files for word in Path(file).read_text().split())
            if quota > 0:
                cpus = min(cpus, max(1, quota // period))
    return cpus


def free_memory() -> int:
    """Return the bytes that are free, both on the machine and below the cgroup's limit."""
    free = _free_on_machine()
    for limit, used in zip(_CGROUP_LIMITS, _CGROUP_USED, strict=True):
        try:
            most, now = Path(limit).read_text().strip(), Path(used).read_text().strip()
        except OSError:
            continue
        if most.isdigit() and now.isdigit():
            free = min(free, max(0, int(most) - max(0, int(now) - _page_cache(Path(used).parent))))
    return free


def _free_on_machine() -> int:
    """Importing psutil takes longer than most searches, so Linux is asked directly."""
    with contextlib.suppress(OSError):
        if found := re.search(r"MemAvailable: +(\d+) kB", Path("/proc/meminfo").read_text()):
            return int(found[1]) << 10
    import psutil

    return int(psutil.virtual_memory().available)


def _page_cache(cgroup: Path) -> int:
    """Bytes of cached files, which count as used although the kernel frees them on demand. tmpfs is not among them."""
    try:
        text = (cgroup / "memory.stat").read_text()
    except OSError:
        return 0
    counters = {name: int(value) for name, value in re.findall(r"^(\w+) (\d+)$", text, re.MULTILINE)}
    # In cgroup v1, only the totals include the groups below this one.
    return sum(counters.get(f"total_{name}", counters.get(name, 0)) for name in ("active_file", "inactive_file"))
