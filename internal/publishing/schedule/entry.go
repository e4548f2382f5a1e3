package schedule

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Entry is one scheduled notification.
type Entry struct {
	// ID is "<due, Unix ms>-<accepted, Unix µs and 3 digits>-<escaped user id>". It locates
	// the entry, and the ids of a user sort in the order of delivery. It needs no escapes in
	// a URL, in JSON, nor in lists separated by ',', ';' or spaces.
	ID    string
	At    time.Time // when it is due
	Draft notify.Draft

	Pending bool // its request has not finished, and may still take it back
}

var idForm = regexp.MustCompile(`^(\d{13})-(\d{19})-(.*)$`)

// ParseID returns the due time and the user of an id. ok is false if the text is not an
// id.
func ParseID(id string) (at time.Time, userID string, ok bool) {
	m := idForm.FindStringSubmatch(id)
	if m == nil {
		return time.Time{}, "", false
	}
	if userID, ok = unescape(m[3]); !ok || !notify.ValidUserID(userID) {
		return time.Time{}, "", false
	}
	ms, err := strconv.ParseInt(m[1], 10, 64)
	return time.UnixMilli(ms).UTC(), userID, err == nil
}

// acceptedAt returns when an entry was accepted, Unix ms.
func acceptedAt(id string) int64 {
	m := idForm.FindStringSubmatch(id)
	if m == nil {
		return 0
	}
	ms, _ := strconv.ParseInt(m[2][:13], 10, 64)
	return ms
}

// escape is redisx.Escape with '~' for '%', because '%' would need an escape in a URL.
func escape(userID string) string { return strings.ReplaceAll(redisx.Escape(userID), "%", "~") }

func unescape(s string) (userID string, ok bool) {
	if strings.Contains(s, "%") {
		return "", false
	}
	return redisx.Unescape(strings.ReplaceAll(s, "~", "%"))
}

// pending is an entry that counts only if another write has happened. Its text has a head:
// "?<bytes of commit> <bytes of record>\n", then the two keys.
type pending struct {
	commit string // the key that the other write creates
	record string // the record of the request, which must list the entry's id; "" for none
	text   string // the entry without the head
}

const pendingMark = "?"

func pendingHead(commit, record string) string {
	return fmt.Sprintf("%s%d %d\n%s%s", pendingMark, len(commit), len(record), commit, record)
}

func parsePending(packed string) (p pending, ok bool) {
	head, rest, _ := strings.Cut(packed, "\n")
	var commit, record int
	if n, _ := fmt.Sscanf(head, pendingMark+"%d %d", &commit, &record); n != 2 || min(commit, record) < 0 || commit > len(rest) || record > len(rest)-commit {
		return pending{}, false
	}
	return pending{rest[:commit], rest[commit : commit+record], rest[commit+record:]}, true
}

var errEntry = errors.New("schedule: not an entry")

func unpack(id, packed string) (Entry, error) {
	at, userID, ok := ParseID(id)
	isPending := strings.HasPrefix(packed, pendingMark)
	if isPending {
		p, ok := parsePending(packed)
		if !ok {
			return Entry{}, errEntry
		}
		packed = p.text
	}
	d, err := notify.Unpack([]byte(packed))
	if !ok || err != nil {
		return Entry{}, errEntry
	}
	d.UserID = userID
	return Entry{ID: id, At: at, Draft: d, Pending: isPending}, nil
}
