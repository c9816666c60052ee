package main

import (
	"errors"
	"slices"
)

// The switchable mistakes, which ../README.md describes.
const (
	noMistake             = "none"
	manifestInPlace       = "manifest-in-place"
	skipJournalForOnePage = "skip-journal-for-one-page"
	unsyncedCommit        = "unsynced-commit"
	unsyncedJournal       = "unsynced-journal"
	unsyncedRollback      = "unsynced-rollback"
	unsyncedVacuum        = "unsynced-vacuum"
)

var mistake = noMistake

func setMistake(name string) error {
	known := []string{
		noMistake, manifestInPlace, skipJournalForOnePage,
		unsyncedCommit, unsyncedJournal, unsyncedRollback, unsyncedVacuum,
	}
	if !slices.Contains(known, name) {
		return errors.New("unknown mistake")
	}
	mistake = name
	return nil
}
