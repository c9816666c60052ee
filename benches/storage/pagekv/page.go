package main

import (
	"encoding/binary"
	"slices"
)

const (
	pageSize     = 8192
	lengthSize   = 2
	pageCapacity = pageSize - lengthSize - checksumSize
)

// A page is stored as its number of entries, the keys and values with their lengths, padding and a
// checksum.
type page map[string]string

func entrySize(key, value string) int {
	return 2*lengthSize + len(key) + len(value)
}

// fits reports whether the page has room for the entry, in place of the key's current one.
func (p page) fits(key, value string) bool {
	size := entrySize(key, value)
	for other, value := range p {
		if other != key {
			size += entrySize(other, value)
		}
	}
	return size <= pageCapacity
}

func (p page) keys() []string {
	keys := make([]string, 0, len(p))
	for key := range p {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

func (p page) encode() []byte {
	data := binary.BigEndian.AppendUint16(make([]byte, 0, pageSize), uint16(len(p)))
	for _, key := range p.keys() {
		for _, text := range []string{key, p[key]} {
			data = append(binary.BigEndian.AppendUint16(data, uint16(len(text))), text...)
		}
	}
	return seal(data[:pageSize-checksumSize])
}

func decodePage(sealed []byte) (page, bool) {
	data, valid := unseal(sealed)
	if !valid || len(sealed) != pageSize {
		return nil, false
	}
	take := func(size int) []byte {
		taken := data[:size]
		data = data[size:]
		return taken
	}
	length := func() int { return int(binary.BigEndian.Uint16(take(lengthSize))) }
	p := page{}
	for count := length(); count > 0; count-- {
		key := string(take(length()))
		p[key] = string(take(length()))
	}
	return p, true
}
