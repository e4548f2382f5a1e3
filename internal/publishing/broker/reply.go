package broker

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var (
	errLate  = errors.New("it reached Redis too late, and was rejected")
	errReply = errors.New("unexpected reply")
)

// rejection is the error of a command in the script. It is a redis.Error, because Redis has replied.
type rejection string

// Error implements error.
func (r rejection) Error() string { return string(r) }

// RedisError implements redis.Error.
func (rejection) RedisError() {}

// read stores the script's reply (start.lua) in the call's requests, and learns Redis's time from it.
func (c *call) read(clock *redisx.Clock, sent time.Time) {
	text, err := c.cmd.Text()
	if c.err, c.lost = err, err != nil && !redisx.IsReply(err); err != nil {
		return
	}
	now, lines, inTime := strings.Cut(text, "\n")
	now, tooLong, _ := strings.Cut(now, " ")
	c.ran, _ = strconv.ParseInt(now, 10, 64) // the script has written it
	c.startTrims(tooLong)

	if clock.LearnText(now, sent); !inTime {
		c.err = errLate
	} else if err := c.readLines(lines); err != nil {
		c.err = fmt.Errorf("%w %.200q", errReply, text)
	}
}

func (c *call) readLines(lines string) error {
	if c.features.limited {
		if err := c.readAdmissions(cut(&lines, "\n")); err != nil {
			return err
		}
	}
	for _, r := range c.requests {
		if r.guards == nil {
			line := cut(&lines, "\n")
			r.coverReplay(line)
			r.replayed, r.err = readLine(line, r.receipts)
		}
		for i := range r.guards {
			replayed, err := readLine(cut(&lines, "\n"), r.receipts[i:i+1])
			if r.receipts[i].Repeated = replayed; err != nil {
				r.receipts[i] = Receipt{Err: err}
			}
		}
	}
	return nil
}

// coverReplay gives a piece a receipt for each result, if its line is a replay of the idempotency record. many.lua
// replays a record only if it has the request's total, so fewer results mean that the request has stopped partway.
func (r *request) coverReplay(line string) {
	if r.allReceipts == nil || !strings.HasPrefix(line, verdictReplay) {
		return
	}

	results := strings.Count(line, " ")/2 - 1 // each has two words, and the line has three more
	if results > r.offset && results <= len(r.allReceipts) {
		r.offset, r.receipts = 0, r.allReceipts[:results]
	}
}

// cut returns the beginning of a text up to a separator, and leaves the rest in it.
func cut(text *string, separator string) (first string) {
	first, *text, _ = strings.Cut(*text, separator)
	return first
}

// readLine reads the line of one request into its receipts.
func readLine(line string, receipts []Receipt) (replayed bool, _ error) {
	rest := line
	switch cut(&rest, " ") {
	case verdictDenied:
		return false, nil
	case verdictLeftOut:
		receipts[0].LeftOut = true
		return false, nil
	case verdictMismatch:
		return false, ErrMismatch
	case verdictFailed:
		if rest == "may be a retry" { // from steps.lua
			return false, ErrMayBeRetry
		}
		return false, rejection(rest)
	case verdictReplay:
		cut(&rest, " ") // releases have stored the time there
		replayed = true
	default:
		rest = line
	}
	for i := range receipts {
		var err error
		if receipts[i], err = readReceipt(cut(&rest, " "), cut(&rest, " ")); err != nil {
			return false, fmt.Errorf("%w %.200q", errReply, line)
		}
	}
	if rest != "" && (len(rest) != len(receipts) || strings.Contains(rest, " ")) { // records of 0.1.0 do not say who was online
		return false, fmt.Errorf("%w %.200q", errReply, line)
	}
	for i := range rest {
		receipts[i].Online = rest[i] == '1'
	}
	return replayed, nil
}

// readReceipt reads an outcome and its number.
func readReceipt(outcome, number string) (Receipt, error) {
	n, err := strconv.Atoi(number)
	switch {
	case err != nil:
		return Receipt{}, err
	case outcome == outcomeSkipped:
		return Receipt{Skip: notify.Skip(n)}, nil
	case outcome == "0" && n < 0: // a skip that 0.1.0 stored with an idempotency key
		return Receipt{Skip: notify.Skip(-n)}, nil
	}
	id, err := strconv.ParseInt(outcome, 10, 64)
	return Receipt{ID: notify.ID(id), Nodes: n, quiet: number == quietly}, err
}

// readAdmissions reads the line of limit.lua.
func (c *call) readAdmissions(line string) error {
	if line == unasked {
		return nil
	}
	var numbers [4]int64
	for i := range numbers {
		var err error
		if numbers[i], err = strconv.ParseInt(cut(&line, " "), 10, 64); err != nil {
			return err
		}
	}
	clock, places, wait, reset := numbers[0], numbers[1], numbers[2], numbers[3]
	for _, r := range c.requests {
		r.admission = Admission{Asked: true, Clock: clock, Numbers: [3]int64{wait, 0, reset}}
		if places--; places >= 0 {
			r.admission.Numbers = [3]int64{0, places, reset}
		}
	}
	return nil
}

// checkAnnounced replaces the number of a notification that Redis stored and refused to
// announce. Its receipt is that of one that no node heard.
func (b *Broker) checkAnnounced(r *Receipt, replayed bool) {
	if r.Nodes >= 0 {
		return
	}
	r.Nodes = 0
	if !replayed {
		b.bus.Unannounced()
	}
}
