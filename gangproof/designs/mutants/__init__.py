"""``mutants``: tests whether the properties of a spec catch injected faults."""
