module firstfit

go 1.21
