"""What the engines return: verdicts, proofs and traces. It imports no engine."""
