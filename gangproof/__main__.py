"""``python -m gangproof``: the command line, where the console script is not on the path."""

import sys
from pathlib import Path

if __name__ == "__main__":
    # -m puts the working directory first, where a user's model.py would hide our package.
    if not sys.flags.safe_path and Path(sys.path[0]).resolve() != Path(__file__).resolve().parents[1]:
        sys.path.append(sys.path.pop(0))

    from gangproof.cli import main

    main()
