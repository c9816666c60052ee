package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
)

// A store keeps all pages in memory and writes each change through. It is not safe for concurrent use.
type store struct {
	generation    uint64
	file          *os.File
	pages         []page
	pageOf        map[string]int
	commits       int
	vacuumCommits int
}

func pageFileName(generation uint64) string {
	return fmt.Sprintf("%06d.pages", generation)
}

func openStore(vacuumCommits int) *store {
	// The previous process may have exited between a change of the directory and its sync.
	syncDirectory()
	s := &store{generation: readManifest(), vacuumCommits: vacuumCommits}
	if s.generation == 0 {
		s.vacuum()
	} else {
		s.load()
	}
	return s
}

// load recovers and reads the current page file, and removes those of other generations.
func (s *store) load() {
	name := pageFileName(s.generation)
	s.file = must(os.OpenFile(name, os.O_RDWR, 0))
	rollBack(s.file)
	s.pages, s.pageOf = nil, map[string]int{}
	for data := must(os.ReadFile(name)); len(data) > 0; data = data[pageSize:] {
		p, valid := decodePage(data[:min(pageSize, len(data))])
		if !valid {
			log.Fatalf("cannot recover: page %d of %s is invalid", len(s.pages), name)
		}
		for key := range p {
			s.pageOf[key] = len(s.pages)
		}
		s.pages = append(s.pages, p)
	}
	for _, other := range must(filepath.Glob("*.pages")) {
		if other != name {
			check(os.Remove(other))
		}
	}
}

func (s *store) get(key string) (string, bool) {
	number, exists := s.pageOf[key]
	if !exists {
		return "", false
	}
	return s.pages[number][key], true
}

func (s *store) put(key, value string) {
	number, exists := s.pageOf[key]
	var changed []int
	if exists && !s.pages[number].fits(key, value) {
		delete(s.pages[number], key)
		changed, exists = append(changed, number), false
	}
	if !exists {
		number = slices.IndexFunc(s.pages, func(p page) bool { return p.fits(key, value) })
	}
	if number < 0 {
		number, s.pages = len(s.pages), append(s.pages, page{})
	}
	s.pages[number][key], s.pageOf[key] = value, number
	s.commit(append(changed, number))
}

func (s *store) remove(key string) {
	if number, exists := s.pageOf[key]; exists {
		delete(s.pages[number], key)
		delete(s.pageOf, key)
		s.commit([]int{number})
	}
}

// commit writes these pages atomically, and returns when they are durable.
func (s *store) commit(pageNumbers []int) {
	journalled := mistake != skipJournalForOnePage || len(pageNumbers) > 1
	if journalled {
		writeJournal(s.file, pageNumbers)
	}
	for _, number := range pageNumbers {
		must(s.file.WriteAt(s.pages[number].encode(), int64(number)*pageSize))
	}
	check(s.file.Sync())
	if journalled {
		commitJournal()
	}
	if s.commits++; s.commits%s.vacuumCommits == 0 {
		check(s.file.Close())
		s.vacuum()
	}
}

// vacuum packs the entries into the page file of the next generation, and switches to it.
func (s *store) vacuum() {
	var data []byte
	packed := page{}
	for _, p := range s.pages {
		for _, key := range p.keys() {
			if !packed.fits(key, p[key]) {
				data, packed = append(data, packed.encode()...), page{}
			}
			packed[key] = p[key]
		}
	}
	s.generation++
	writeFile(pageFileName(s.generation), append(data, packed.encode()...), mistake != unsyncedVacuum)
	syncDirectory()
	writeManifest(s.generation)
	s.load()
}
