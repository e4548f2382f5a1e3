package inbox

import (
	"encoding/binary"
	"sort"

	"herald/internal/notify"
)

// markLists are the four lists of records that flags.lua describes.
type markLists [4]string

const (
	markHeader = 12 // bytes
	markRecord = 8

	// markBytes is how much of a user's marks the reading scripts return. It holds all marks of a log of
	// the default length. Beyond it, a search in Lua is cheaper than the copy.
	markBytes = markHeader + 2048*markRecord
)

// parseMarks splits the value of Keys.Flags. whole is false if records are missing at its end.
func parseMarks(text string) (lists markLists, whole bool) {
	if len(text) < markHeader {
		return lists, text == ""
	}
	rest := text[markHeader:]
	for i := range lists {
		size := markRecord * (int(text[3*i])<<16 | int(text[3*i+1])<<8 | int(text[3*i+2]))
		if size > len(rest) {
			return markLists{}, false
		}
		lists[i], rest = rest[:size], rest[size:]
	}
	return lists, true
}

func recordAt(list string, n int) (id notify.ID, mark int64) {
	v := binary.BigEndian.Uint64([]byte(list[n*markRecord:][:markRecord])) >> 16
	return notify.ID(v / 8), int64(v % 8)
}

// countFrom returns how many records of a list have this id or a higher one.
func countFrom(list string, from notify.ID) int {
	size := len(list) / markRecord
	return size - sort.Search(size, func(n int) bool {
		id, _ := recordAt(list, n)
		return id >= from
	})
}

// of returns the sort of a notification's mark, markNone without one.
func (l *markLists) of(id notify.ID) int64 {
	for _, list := range l {
		if n := countFrom(list, id); n > 0 {
			if found, mark := recordAt(list, len(list)/markRecord-n); found == id {
				return mark
			}
		}
	}
	return markNone
}
