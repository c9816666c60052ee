// Raftkv is a replicated key-value store with switchable bugs. See README.md.
package main

import (
	"flag"
	"log"
	"net"
	"net/http"
	"strings"
)

const (
	clientPort = "7000"
	peerPort   = "7001"
)

type config struct {
	id              uint64
	hosts           []string
	snapshotEntries uint64
	segmentBytes    int64
}

func (c config) isMember(id uint64) bool {
	return id >= 1 && id <= uint64(len(c.hosts))
}

func (c config) address(id uint64, port string) string {
	return net.JoinHostPort(c.hosts[id-1], port)
}

func main() {
	log.SetFlags(log.Lmicroseconds)
	var c config
	hosts := flag.String("hosts", "", "the IP addresses of all nodes, separated by commas")
	isNew := flag.Bool("bootstrap", false, "create a new node's files in the working directory")
	flag.Uint64Var(&c.id, "id", 0, "this node's position in -hosts, from 1")
	flag.Uint64Var(&c.snapshotEntries, "snapshot-entries", 1000, "the log entries between snapshots")
	flag.Int64Var(&c.segmentBytes, "segment-bytes", 65536, "the size of a WAL segment")
	flag.Func("bug", "a bug to enable, or none (repeatable)", enableBug)
	flag.Parse()
	c.hosts = strings.FieldsFunc(*hosts, func(r rune) bool { return r == ',' })
	if !c.isMember(c.id) {
		log.Fatal("-id must be a position in -hosts")
	}

	if *isNew {
		exitOn(bootstrap(c), "bootstrap")
	}
	n, err := newNode(c)
	exitOn(err, "recover")
	go n.run()
	go func() { exitOn(servePeers(n), "serve peers") }()
	exitOn(http.ListenAndServe(c.address(c.id, clientPort), newAPI(n)), "serve clients")
}

func exitOn(err error, action string) {
	if err != nil {
		log.Fatalf("FATAL: cannot %s: %v", action, err)
	}
}

// must unwraps a result that only a programming error can make fail.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
