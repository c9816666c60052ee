// pagekv is a key-value store with a paged file and a rollback journal in the working directory.
package main

import (
	"flag"
	"log"
	"net/http"
)

func main() {
	address := flag.String("listen", ":7000", "address of the HTTP API")
	vacuumCommits := flag.Int("vacuum-commits", 10000, "commits between two vacuums")
	flag.Func("mistake", "storage mistake to make (default none)", setMistake)
	flag.Parse()
	http.Handle("/keys/", http.StripPrefix("/keys/", &api{store: openStore(*vacuumCommits)}))
	log.Fatal(http.ListenAndServe(*address, nil))
}
