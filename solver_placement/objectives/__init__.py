"""What may be optimised: each objective as phases, which a packing has a value of and a model an expression for."""
