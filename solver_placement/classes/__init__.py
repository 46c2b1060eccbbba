"""From names to counts and back: identical pods, gangs and nodes as classes. Start at `problem` and `reduction`."""
