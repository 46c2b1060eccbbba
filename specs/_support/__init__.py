"""Code shared by the shipped specs: loading, editions, mutants, slices and bindings."""
