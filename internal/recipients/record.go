package recipients

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/base/recent"
)

// A user's record is a rule that obey.lua can check without parsing, then a line feed and the document as
// JSON. Go reads only the document. Numbers are big-endian.
//
//	1 byte    plainRecord, or indexedRecord if a plain one would have headBytes or more; plus pausedRecord
//	          if the JSON ends with pausedMs. Release 0.10.0 reads such a record as a plain one
//	1 byte    the number of lengths
//	2 bytes   how many minutes the quiet hours last; 0 without any
//	2 bytes   the minute of the UTC day at which they begin, in the first period
//	2 bytes   the day since 1970 on which the first period begins
//	1 byte    the number of periods
//	lengths   the different lengths of the patterns, in the order in which they are tried: that of a prefix,
//	          or exactLength plus that of a whole kind
//	periods   in which the time zone has one offset: 3 bytes for the minute at which it ends, and 1 for
//	          the offset in quarters of an hour, relative to the first period's plus 128
//	index     only in an indexedRecord (index.go); release 0.3.0 uses the lengths and patterns instead
//	patterns  for the inbox: \1, the text without its *, \2 for a prefix or else \3, and + or -
//	1 byte    revocableByte, only if a backend has turned e-mail off for every kind (optout.go)
const (
	plainRecord   = 1
	indexedRecord = 2
	pausedRecord  = 2
	headBytes     = 512 // what the publish script reads first
	periodCountAt = 8   // the offset of the number of periods
	exactLength   = 127
	revocableByte = 4 // no other part ends with it
)

// cycleDays is what the periods cover: 28 years, after which dates fall on the same weekdays again. So the
// script repeats them, which is right until 2100 for a zone whose rules stay the same.
const cycleDays = 28*365 + 7

// renewalDays is how often the first period's beginning moves. Until then a document has the same record.
const renewalDays = 90

// record returns what is stored for a valid document at about this time; "" if it is empty.
func (d *Document) record(now time.Time) string {
	if d.Empty() {
		return ""
	}
	var lengths, patterns []byte
	inbox := d.inboxPatterns()
	for _, pattern := range slices.Sorted(maps.Keys(inbox)) {
		text, open := strings.CutSuffix(pattern, "*")
		length, end := len(text), byte(2)
		if !open {
			length, end = exactLength+length, 3
		}
		lengths, patterns = append(lengths, byte(length)), append(append(append(patterns, 1), text...), end, verdictOf(inbox[pattern]))
	}
	slices.Sort(lengths)
	lengths = slices.Compact(lengths)
	slices.Reverse(lengths)

	if d.revocable && d.emailOff() {
		patterns = append(patterns, revocableByte)
	}

	head := []byte{plainRecord, byte(len(lengths))}
	numbers, periods := d.QuietHours.compile(now)
	for _, n := range numbers {
		head = binary.BigEndian.AppendUint16(head, uint16(n))
	}
	head = slices.Concat(head, []byte{byte(len(periods) / 4)}, lengths, periods)
	tail := slices.Concat(patterns, []byte{'\n'}, d.storedJSON())
	if len(head)+len(tail) >= headBytes {
		head[0] = indexedRecord
		head = append(head, indexOf(inbox)...)
	}
	if !d.PausedUntil.IsZero() {
		head[0] += pausedRecord
	}
	return string(head) + string(tail)
}

// usable is false if this node does not know the time zone, which a newer one has accepted. q may be nil.
func (q *QuietHours) usable() bool {
	if q == nil {
		return true
	}
	_, err := q.location()
	return err == nil
}

// compile returns the three numbers and the periods of a record. q may be nil.
func (q *QuietHours) compile(now time.Time) (numbers [3]int, periods []byte) {
	if q == nil || !q.usable() {
		return numbers, nil
	}
	from, _ := minuteOfDay(q.From)
	to, _ := minuteOfDay(q.To)
	zone, _ := q.location()
	first := int(now.Unix()/86400-1) / renewalDays * renewalDays
	start := time.Unix(int64(first)*86400, 0).In(zone)
	_, offset := start.Zone()
	return [3]int{(to-from+day-1)%day + 1, (from - offset/60 + day) % day, first}, periodsFrom(start)
}

// cycles caches periods, because an import compiles many documents with the same zone.
var cycles = recent.Map[time.Time, []byte]{Life: time.Hour, Most: 1000}

// periodsFrom returns the periods of a cycle in start's zone.
func periodsFrom(start time.Time) []byte {
	periods, ok := cycles.Get(start)
	if ok {
		return periods
	}
	_, first := start.Zone()
	for t, last := start, start.Add(cycleDays*24*time.Hour); t.Before(last); {
		_, offset := t.Zone()
		_, end := t.ZoneBounds()
		switch {
		case end.IsZero() || end.After(last):
			end = last
		case !end.After(t): // ZoneBounds ends a leap year a day early
			end = t.Add(time.Hour)
		}
		quarters := byte(128 + (offset-first)/900)
		if n := len(periods); n > 0 && periods[n-1] == quarters {
			periods = periods[:n-4]
		}
		periods, t = binary.BigEndian.AppendUint32(periods, uint32(end.Sub(start)/time.Minute)<<8|uint32(quarters)), end
	}
	cycles.Set(start, periods)
	return periods
}

// ErrDamaged means that a user's record cannot be decoded. The next write replaces it.
var ErrDamaged = errors.New("the stored preferences are damaged")

// storedDocument is the JSON in a record.
type storedDocument struct {
	*Document
	AsPublished []string    `json:"asPublished,omitempty"`
	Spared      []exemption `json:"spared,omitempty"`
	SetByUser   []string    `json:"setByUser,omitempty"`
	UserZone    string      `json:"userZone,omitempty"` // for quiet hours without a zone
	PausedMs    int64       `json:"pausedMs,omitempty"` // PausedUntil for obey.lua, which needs it last
}

func (d *Document) storedJSON() []byte {
	removed := func(pattern string) bool { return d.EmailSchedule[pattern] == "" }
	stored := storedDocument{d, slices.DeleteFunc(slices.Clone(d.asPublished), removed), d.spared, d.userEntries, "", max(0, d.PausedUntil.UnixMilli())}
	if d.QuietHours.usesUserZone() {
		stored.UserZone = d.QuietHours.userZone
	}

	text, _ := json.Marshal(stored) // a parsed time, strings and booleans cannot fail

	return text
}

// documentOf returns the document in a record, an empty one for "".
func documentOf(record string) (d Document, _ error) {
	end := strings.LastIndexByte(record, '\n')
	stored := storedDocument{Document: &d}
	if record != "" && json.Unmarshal([]byte(record[end+1:]), &stored) != nil {
		return Document{}, ErrDamaged
	}
	d.asPublished = stored.AsPublished
	d.spared = stored.Spared
	d.userEntries = stored.SetByUser
	if d.QuietHours != nil {
		d.QuietHours.userZone = stored.UserZone
	}
	d.revocable = end > 0 && record[end-1] == revocableByte
	return d, nil
}
