"""A user's variation at the top level of a file."""

import gangproof

no_gate = gangproof.vary("yunikorn", size=2, quota=3).drop_guard("allocate_placeholder", "may_start")
