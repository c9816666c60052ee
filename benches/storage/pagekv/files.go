package main

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"log"
	"os"
)

const checksumSize = 4

// check exits after a storage error, because only recovery can establish the state of the files.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// seal appends a checksum.
func seal(data []byte) []byte {
	return binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
}

// unseal removes the checksum, and reports whether it matches.
func unseal(data []byte) ([]byte, bool) {
	end := len(data) - checksumSize
	if end <= 0 {
		return nil, false
	}
	return data[:end], binary.BigEndian.Uint32(data[end:]) == crc32.ChecksumIEEE(data[:end])
}

func readIfExists(name string) ([]byte, bool) {
	data, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false
	}
	return must(data, err), true
}

func writeFile(name string, data []byte, sync bool) {
	file := must(os.Create(name))
	must(file.Write(data))
	if sync {
		check(file.Sync())
	}
	check(file.Close())
}

func syncDirectory() {
	directory := must(os.Open("."))
	check(directory.Sync())
	check(directory.Close())
}
