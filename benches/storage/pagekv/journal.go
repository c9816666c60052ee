package main

import (
	"encoding/binary"
	"os"
)

// The journal has the page file's length before a transaction, the offset and old contents of each
// page that the transaction overwrites, and a checksum. Its removal commits the transaction.
const (
	journalName = "rollback.jnl"
	offsetSize  = 8
)

func writeJournal(file *os.File, pageNumbers []int) {
	length := must(file.Stat()).Size()
	data := binary.BigEndian.AppendUint64(nil, uint64(length))
	for _, number := range pageNumbers {
		if offset := int64(number) * pageSize; offset < length {
			old := make([]byte, pageSize)
			must(file.ReadAt(old, offset))
			data = append(binary.BigEndian.AppendUint64(data, uint64(offset)), old...)
		}
	}
	writeFile(journalName, seal(data), mistake != unsyncedJournal)
	syncDirectory()
}

func commitJournal() {
	check(os.Remove(journalName))
	if mistake != unsyncedCommit {
		syncDirectory()
	}
}

// rollBack undoes an interrupted transaction. It can be repeated after a crash.
func rollBack(file *os.File) {
	sealed, exists := readIfExists(journalName)
	if !exists {
		return
	}
	// A torn journal was never synced, so its transaction has not changed the page file.
	if data, valid := unseal(sealed); valid {
		for entry := data[offsetSize:]; len(entry) > 0; entry = entry[offsetSize+pageSize:] {
			must(file.WriteAt(entry[offsetSize:][:pageSize], int64(binary.BigEndian.Uint64(entry))))
		}
		check(file.Truncate(int64(binary.BigEndian.Uint64(data))))
		if mistake != unsyncedRollback {
			check(file.Sync())
		}
	}
	check(os.Remove(journalName))
	syncDirectory()
}
