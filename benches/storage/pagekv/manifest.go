package main

import (
	"encoding/binary"
	"log"
	"os"
)

// The manifest has the generation of the current page file, and a checksum.
const (
	manifestName          = "MANIFEST"
	temporaryManifestName = "MANIFEST.tmp"
)

// readManifest returns 0 for a new store.
func readManifest() uint64 {
	sealed, exists := readIfExists(manifestName)
	if !exists {
		return 0
	}
	data, valid := unseal(sealed)
	if !valid {
		log.Fatalf("cannot recover: %s is invalid", manifestName)
	}
	return binary.BigEndian.Uint64(data)
}

func writeManifest(generation uint64) {
	data := seal(binary.BigEndian.AppendUint64(nil, generation))
	if mistake == manifestInPlace {
		writeFile(manifestName, data, true)
	} else {
		writeFile(temporaryManifestName, data, true)
		check(os.Rename(temporaryManifestName, manifestName))
	}
	syncDirectory()
}
