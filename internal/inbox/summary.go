package inbox

import (
	"errors"
	"strconv"
	"time"

	"herald/internal/notify"
)

// summary is what summary.lua has read of an inbox.
type summary struct {
	State     // only Last, Read and Changed, unless the counts were asked for
	marks     markLists
	manyMarks bool // there are more than markBytes, and marks is empty
}

var errReply = errors.New("unexpected reply")

func (b *Boxes) parseSummary(values []any) (s summary, err error) {
	const marksAt = 3
	var n [9]int64
	if len(values) <= marksAt || len(values) > len(n) {
		return s, errReply
	}
	for i, v := range values {
		switch v := v.(type) {
		case int64:
			n[i] = v
		case string:
			if i == marksAt {
				marks, whole := parseMarks(v)
				s.marks, s.manyMarks = marks, !whole
			} else if n[i], err = strconv.ParseInt(v, 10, 64); err != nil {
				return s, err
			}
		default:
			return s, errReply
		}
	}
	s.State = State{
		Last: notify.ID(n[0]), Read: notify.ID(n[1]), Changed: notify.ID(n[2]), Unread: int(n[7]), Unseen: int(n[8]),
		Oldest: notify.ID(n[4]), ExpiresIn: time.Duration(n[5]) * time.Millisecond, Room: max(0, b.currentLimits().LogLength-int(n[6])), Retention: b.Retention(),
	}
	return s, nil
}
