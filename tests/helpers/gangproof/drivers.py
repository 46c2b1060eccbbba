"""The drivers of examples/own-driver."""

import runpy

from gangproof.runtime.user_files import neighbours_in
from tests.helpers.paths import ROOT

EXAMPLE = ROOT / "examples" / "own-driver"
with neighbours_in(EXAMPLE):
    _NAMES = runpy.run_path(str(EXAMPLE / "driver.py"))
Driver = _NAMES["Driver"]
OverQuota = _NAMES["OverQuota"]
LostWakeUp = _NAMES["LostWakeUp"]
