package membership

import (
	"maps"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

// byHand returns two nodes whose heartbeats the test sends. However slow the test is, none is late.
func byHand(t *testing.T) (a, b *Membership, server *redistest.Server) {
	server = redistest.StartAlone(t)
	o := Options{Every: time.Hour, Budget: time.Minute}

	a = New(client(t, server.Addr), "a", o)
	b = New(client(t, server.Addr), "b", o)

	return a, b, server
}

func setStatus(m *Membership, status int) {
	m.SendStatus(func() int { return status })
}

func expectStatuses(t *testing.T, m *Membership, want map[string]int, wantFresh bool) {
	t.Helper()

	got, fresh := m.Statuses()
	if !maps.Equal(got, want) || fresh != wantFresh {
		t.Errorf("statuses %v, fresh %t; want %v, %t", got, fresh, want, wantFresh)
	}
}

func TestStatusTravelsWithTheHeartbeat(t *testing.T) {
	a, b, server := byHand(t)
	beat(t, a)
	beat(t, b)
	expectStatuses(t, b, nil, true)

	for _, maxmemory := range []string{"0", "1"} { // a full Redis counts heartbeats in a script
		if err := server.Client().ConfigSet(t.Context(), "maxmemory", maxmemory).Err(); err != nil {
			t.Fatal(err)
		}

		for _, status := range []int{80, MaxStatus, 1} {
			setStatus(a, status)
			beat(t, a)
			beat(t, b)
			expectStatuses(t, b, map[string]int{"a": status}, true)
		}

		setStatus(a, 0)
		beat(t, a)
		beat(t, b)
		expectStatuses(t, b, nil, true)
	}

	if a.Name() != "a" {
		t.Errorf("the node has rejoined as %s", a.Name())
	}
}

func TestStatusIsNotFreshWithoutHeartbeats(t *testing.T) {
	a, b, _ := byHand(t)
	want := map[string]int{"a": 80}

	setStatus(a, 80)
	beat(t, a)
	beat(t, a)
	beat(t, b)
	expectStatuses(t, b, want, false) // a may have been killed long ago

	beat(t, a)
	beat(t, b)
	expectStatuses(t, b, want, true)

	b.failed(false)
	expectStatuses(t, b, want, false)

	beat(t, b)
	for range 2 {
		b.heard = b.heard.Add(-b.o.Every)
		beat(t, b)
	}
	expectStatuses(t, b, want, false)

	b.heard = b.heard.Add(-b.o.Every)
	beat(t, b)
	expectStatuses(t, b, nil, true) // a is dead
}

func TestStatusSurvivesALostResponseAndLostData(t *testing.T) {
	a, b, server := byHand(t)
	want := map[string]int{"a": 80}
	beat(t, a)
	beat(t, b)

	setStatus(a, 80)
	if err := a.rdb.HIncrBy(t.Context(), a.nodesKey(), "a", a.increment()).Err(); err != nil {
		t.Fatal(err)
	}
	a.failed(false)

	for range 2 {
		beat(t, a)
		beat(t, b)
		expectStatuses(t, b, want, true)
	}

	if err := server.Client().FlushAll(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}

	setStatus(a, 90)
	for range 3 {
		beat(t, a)
		beat(t, b)
	}
	expectStatuses(t, b, map[string]int{"a": 90}, true)
}
