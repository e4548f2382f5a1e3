// A directory with a go.mod is left out of the module's zip, so `go get` does not download the archive.
module herald/tests/release/last

go 1.27
