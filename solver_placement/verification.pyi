# A deprecated name. At run time, gangproof/_aliases/names.txt resolves it.
from gangproof.analysis.verification import Event as Event
from gangproof.analysis.verification import Question as Question
from gangproof.analysis.verification import Result as Result
from gangproof.analysis.verification import Step as Step
from gangproof.analysis.verification import Verdict as Verdict
from gangproof.analysis.verification import Verification as Verification
from gangproof.analysis.verification import Violation as Violation
from gangproof.analysis.verification import verify as verify
