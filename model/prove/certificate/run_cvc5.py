"""A script that runs cvc5 on a certificate from standard input.

It imports nothing of gangproof, so that the check is independent of the prover.
"""

import json
import signal
import sys

EACH_LINE = "--each-line"
"""With this argument, each line of the input is a script as a JSON string, for a solver of its own."""


def main() -> None:
    """Print the version, then a line for each ``check-sat``: sat, unsat, or unknown and its reason.

    If cvc5 rejects a command, the last line is ``error`` and the reason.
    """
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the caller answers Ctrl-C, and ends this process
    import cvc5

    # Builds for PyPI have this suffix.
    sys.stdout.write(f"{cvc5.Solver(cvc5.TermManager()).getVersion().decode().removesuffix('-modified')}\n")
    for script in map(json.loads, sys.stdin) if EACH_LINE in sys.argv else [sys.stdin.read()]:
        sys.stdout.flush()
        _run(script)


def _run(script: str) -> None:
    import cvc5

    solver = cvc5.Solver(cvc5.TermManager())
    parser = cvc5.InputParser(solver)
    parser.setStringInput(cvc5.InputLanguage.SMT_LIB_2_6, script, "certificate")
    symbols = parser.getSymbolManager()
    try:
        while not (command := parser.nextCommand()).isNull():
            answer = command.invoke(solver, symbols)
            if answer.startswith("(error"):
                raise RuntimeError(answer.removeprefix("(error").strip('" )\n'))
            sys.stdout.write(answer)
            sys.stdout.flush()
    except RuntimeError as error:
        sys.stdout.write(f"error {' '.join(str(error).split())}\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main()
