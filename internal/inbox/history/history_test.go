package history

import (
	"strconv"
	"testing"
	"time"
)

func TestOldEventsAreForgotten(t *testing.T) {
	began := time.Now()
	at := func(i int) time.Time { return began.Add(time.Duration(i) * time.Second) }
	var l Log
	for i := range most + 10 {
		l.Add(Event{At: at(i), UserID: strconv.Itoa(i % 2), What: Closed})
	}
	l.Add(Event{At: at(5), UserID: "0", What: Skipped})
	events, since := l.Of("0")
	if len(events) != most/2+1 || events[0].What != Skipped || !events[1].At.Equal(at(10)) || !since.Equal(at(9)) {
		t.Errorf("%d events, from %v on, nothing forgotten since %v", len(events), events[0], since)
	}
	if events, _ := l.Of("2"); events != nil {
		t.Errorf("events of a user without any: %v", events)
	}
}

func TestRepeatedRefusalsAreOneEvent(t *testing.T) {
	var l Log
	for range 3 {
		l.Add(Event{UserID: "42", What: Denied, Ref: "shop"})
	}
	l.Add(Event{UserID: "42", What: Denied, Ref: "other"})
	l.Add(Event{UserID: "42", What: Closed, Why: Lost})
	l.Add(Event{UserID: "42", What: Closed, Why: Lost})
	events, since := l.Of("42")
	if len(events) != 4 || events[0].Times != 3 || events[1].Times != 0 || !since.IsZero() {
		t.Errorf("%+v, since %v", events, since)
	}
	var none *Log
	none.Add(Event{})
	if events, _ := none.Of(""); events != nil {
		t.Errorf("a nil Log remembers %v", events)
	}
}

// An erased user's events are gone, those of others stay, and so does how far back the log reaches.
func TestAnErasedUserIsForgotten(t *testing.T) {
	var l Log
	began := time.Now()
	for i := range most {
		at := began.Add(time.Duration(i) * time.Second)
		l.Add(Event{At: at, UserID: strconv.Itoa(i % 2), What: Closed, Session: "handle"})
		l.Add(Event{At: at, UserID: strconv.Itoa(i % 2), What: Skipped, Kind: strconv.Itoa(i)})
	}
	l.Erase("0")
	l.Add(Event{UserID: "0", What: Closed, Opened: began}) // erasing closes connections
	if events, _ := l.Of("0"); len(events) != 1 || events[0].What != Erased {
		t.Errorf("%d events of the erased user", len(events))
	}
	if events, _ := l.Of("1"); len(events) != most {
		t.Errorf("%d events of another user", len(events))
	}
	l.Add(Event{UserID: "1", What: Closed}) // in the place of an erased one
	if _, since := l.Of("1"); since.Before(began) {
		t.Errorf("nothing is forgotten since %v", since)
	}
	for _, r := range []*ring{&l.connections, &l.notifications} {
		for _, e := range r.events {
			if e.UserID != "" {
				t.Fatalf("the log keeps a user id: %+v", e)
			}
		}
	}
}
