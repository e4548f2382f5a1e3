package inbox

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"herald/internal/notify"
)

// entry is an entry of a log (Keys.Log).
type entry struct {
	id    notify.ID
	frame string
	ends  string // "" in an entry that release 0.2.0 wrote without a ttl
}

// parseEntries decodes replies of XRANGE as Redis sends them. The entries share their memory, whereas
// go-redis would allocate about 18 times for each. An error reply becomes the error.
func parseEntries(replies string) (entries []entry, err error) {
	r := resp{rest: replies}
	for r.rest != "" && !r.failed {
		if r.rest[0] == '-' {
			text, _, _ := strings.Cut(r.rest[1:], "\r\n")
			return nil, errors.New(text)
		}
		n := r.length('*')
		for entries = slices.Grow(entries, min(n, tripEntries)); n > 0 && !r.failed; n-- {
			entries = append(entries, r.entry())
		}
	}
	if r.failed {
		return nil, errReply
	}
	return entries, nil
}

// resp reads arrays and bulk strings of Redis's protocol.
type resp struct {
	rest   string
	failed bool
}

func (r *resp) entry() (e entry) {
	r.failed = r.length('*') != 2
	ms, _, _ := strings.Cut(r.bulk(), "-")
	id, _ := strconv.ParseInt(ms, 10, 64)
	e.id = notify.ID(min(id, int64(notify.MaxID)))
	for i, fields := 0, r.length('*'); i < fields && !r.failed; i++ {
		switch value := r.bulk(); i { // as in entry.lua
		case 1:
			e.frame = value
		case 5:
			e.ends = value
		}
	}
	return e
}

// length reads the line that begins a value of this type.
func (r *resp) length(kind byte) (n int) {
	if s := r.rest; s != "" && s[0] == kind {
		i := 1
		for ; i < len(s) && s[i]-'0' <= 9 && n <= len(s); i++ {
			n = 10*n + int(s[i]-'0')
		}
		if i > 1 && strings.HasPrefix(s[i:], "\r\n") {
			r.rest = s[i+2:]
			return n
		}
	}
	r.failed = true
	return 0
}

func (r *resp) bulk() (value string) {
	n := r.length('$')
	if r.failed = r.failed || n+2 > len(r.rest); !r.failed {
		value, r.rest = r.rest[:n], r.rest[n+2:]
	}
	return value
}
