# For type checkers: the names that solver_placement.explain has released, and may not import itself.
from gangproof.analysis.diagnosis import Diagnosis as Diagnosis
from gangproof.analysis.diagnosis import Outlook as Outlook
from gangproof.analysis.diagnosis import diagnose as diagnose
