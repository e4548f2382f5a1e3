package broker

import (
	"testing"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// A retry after an upgrade gets the answer that 0.1.0 stored with its idempotency key.
func TestReceiptOfASkipStoredBy010(t *testing.T) {
	t.Parallel()
	if r, err := readReceipt("0", "-2"); err != nil || r.Skip != notify.Skip(2) || r.Nodes != 0 {
		t.Errorf("readReceipt = %+v, %v", r, err)
	}
}

// always supplies the same value for every name.
type always string

func (v always) Value(string) string { return string(v) }

// Scripts are assembled when a call first needs them, so a rare combination must not be the first to fail.
func TestIntegrationRedisCompilesEveryFormOfEveryScript(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	forms := [][]always{{"1"}, {"", ""}} // one row with all optional columns, and several with none
	for _, clustered := range []bool{false, true} {
		all := scripts{settings: settings(Options{}, clustered)}
		for job, script := range []*redisx.Script{publishScript, manyScript, ticketsScript, copiesScript} {
			for bits := range 1 << 6 {
				on := func(bit int) bool { return bits>>bit&1 == 1 }
				f := features{limited: on(0), ttls: on(1), fallbacks: on(2), collapses: on(3), groups: on(4), sharded: on(5), series: on(2) && on(3)}
				if f.groups && !f.collapses || f.limited && (clustered || script == ticketsScript || script == copiesScript) {
					continue // no call has these
				}
				for _, rows := range forms {
					cmd := redisx.Command(t.Context(), all.of(variant{script, f}), always("0"), rows...)
					if redisx.Send(t.Context(), rdb, cmd); cmd.Err() != nil { // its deadline has passed, so it does nothing
						t.Fatalf("job %d, clustered %v, %+v, rows %q: %v", job, clustered, f, rows, cmd.Err())
					}
				}
			}
		}
	}
}
