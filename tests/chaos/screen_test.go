package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"herald/internal/notify"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/inboxmodel"
)

// screen is a device that shows an inbox, built from frames only.
type screen struct {
	// Static after construction.
	user string
	sse  bool
	node func() *gatewaytest.Gateway

	r *rand.Rand // owned by run

	mu    sync.Mutex
	wire  wire                           // guarded by mu; nil between two connections
	at    standing                       // guarded by mu
	read  notify.ID                      // guarded by mu: read up to
	floor notify.ID                      // guarded by mu: newest id that a gap has covered
	items map[notify.ID]inboxmodel.Entry // guarded by mu
	revs  map[notify.ID]int64            // guarded by mu: versions of the messages
	trail []string                       // guarded by mu: the latest frames
}

// trailLength covers the steps between two comparisons several times.
const trailLength = 200

func (s *screen) noteLocked(f frame) {
	line := fmt.Sprintf("%d, position %d: %s id=%d upTo=%d last=%d read=%s message=%s",
		time.Now().UnixMilli(), s.at.last, f.Type, f.ID, f.UpTo, f.Last, f.Read, f.Message)
	s.trail = append(s.trail[max(0, len(s.trail)+1-trailLength):], line)
}

// lately says how the device came to show what it does. A seed cannot repeat that, since kills depend on timing.
func (s *screen) lately() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.trail, "\n")
}

// run connects until ctx ends, each time to any node.
func (s *screen) run(ctx context.Context) {
	defer context.AfterFunc(ctx, s.cut)()
	for ctx.Err() == nil {
		if w, err := s.dial(ctx); err == nil {
			s.hold(ctx, w)
			for err == nil {
				var f frame
				if f, err = w.next(); err == nil {
					s.take(f)
				}
			}
			w.abort()
		}
		rest(ctx, time.Duration(s.r.IntN(60))*time.Millisecond)
	}
}

func (s *screen) dial(ctx context.Context) (wire, error) {
	s.mu.Lock()
	since := s.at.last
	s.mu.Unlock()

	addr := s.node().Addr()
	token := gatewaytest.UserToken(s.user)
	if s.sse {
		return dialEvents(ctx, addr, token, since)
	}

	return dialWebSocket(ctx, nil, addr, token, since)
}

func (s *screen) hold(ctx context.Context, w wire) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wire = w; ctx.Err() != nil {
		w.abort()
	}
}

// cut ends the connection.
func (s *screen) cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wire != nil {
		s.wire.abort()
	}
}

// take changes what is shown, as docs/protocol.md says.
func (s *screen) take(f frame) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteLocked(f)
	s.at.follow(f)
	if !s.sse {
		s.at.last = s.at.after(f)
	} else if f.resume != unset {
		s.at.last = f.resume
	}
	id := notify.ID(f.ID)
	e, known := s.items[id]
	switch f.Type {
	case "hello":
		if upTo, _ := strconv.ParseInt(string(f.Read), 10, 64); notify.ID(upTo) > s.read {
			s.readUpTo(notify.ID(upTo))
		}
	case "read":
		s.readUpTo(notify.ID(f.UpTo))
	case "gap":
		s.floor = notify.ID(s.at.after(f))
	case "recall":
		delete(s.items, id)
	case "notification":
		read := id <= s.read
		if f.Read != nil {
			read = string(f.Read) == "true"
		}
		s.items[id], s.revs[id] = inboxmodel.Entry{ID: id, Text: string(f.Message), Read: read, Archived: f.Archived}, f.Rev
	case "update":
		if f.Rev >= s.revs[id] {
			e.Text, s.revs[id] = string(f.Message), f.Rev
		}
	case "state":
		e.Read, e.Archived = string(f.Read) == "true", f.Archived
	}
	if known && (f.Type == "update" || f.Type == "state") {
		s.items[id] = e
	}
}

func (s *screen) readUpTo(upTo notify.ID) {
	s.read = max(s.read, upTo)
	for id, e := range s.items {
		if id <= upTo {
			e.Read = true
			s.items[id] = e
		}
	}
}

// differs returns what the device shows otherwise than it should, "" if nothing.
func (s *screen) differs(m *inboxmodel.Inbox) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for _, want := range m.Entries {
		if got := s.items[want.ID]; want.ID > s.floor && !want.Expired(now) && show(got) != show(want) {
			return fmt.Sprintf("shows %s, want %s", show(got), show(want))
		}
	}
	for id := range s.items {
		if id <= m.Trimmed {
			delete(s.items, id) // a client is not told
		} else if !slices.ContainsFunc(m.Entries, func(e inboxmodel.Entry) bool { return e.ID == id }) {
			return fmt.Sprintf("shows %d, which was recalled", id)
		}
	}
	return ""
}

func show(e inboxmodel.Entry) string {
	return fmt.Sprintf("%d %s read=%t archived=%t", e.ID, e.Text, e.Read, e.Archived)
}

// page is the answer of GET /inbox.
type page struct {
	Items []struct {
		ID       notify.ID
		Message  json.RawMessage
		Read     *bool // absent: the read position tells
		Archived bool
	}
	Last, Read     notify.ID
	Unread, Unseen int
	Next           notify.ID // 0 on the last page
}

func (p page) show() (list []string) {
	for _, item := range p.Items {
		e := inboxmodel.Entry{ID: item.ID, Text: string(item.Message), Read: item.ID <= p.Read, Archived: item.Archived}
		if item.Read != nil {
			e.Read = *item.Read
		}
		list = append(list, show(e))
	}
	return list
}

// expiryError is how far a notification's id may be from the time of its publish.
const expiryError = 20 * time.Millisecond

func showModel(m *inboxmodel.Inbox, now time.Time) (list []string) {
	for _, e := range m.Entries {
		if !e.Expired(now) {
			list = append(list, show(e))
		}
	}
	unread, unseen := m.Counts(now)
	return append(list, fmt.Sprintf("last %d, read %d, %d unread, %d unseen", m.Last, m.Read, unread, unseen))
}
