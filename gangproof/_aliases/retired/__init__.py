"""Released modules that the product has replaced, kept as they were for the programs that import them."""
