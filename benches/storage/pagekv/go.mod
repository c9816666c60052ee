module pagekv

go 1.21
