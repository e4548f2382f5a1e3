package server

import (
	"testing"

	"herald/internal/notify"
	"herald/internal/publishing"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

// TestResultsSayWhoMissedIt: on a Redis Cluster one user's server may be down.
func TestResultsSayWhoMissedIt(t *testing.T) {
	good := publishing.Receipt{Receipt: broker.Receipt{ID: 7, Nodes: 2, Online: true}}
	bad := publishing.Receipt{Receipt: broker.Receipt{Err: redisx.Unavailable("publish", redisx.ErrOverloaded)}}
	one := notify.BatchItem{Request: notify.Request{Users: []string{"a"}}}
	two := notify.BatchItem{Request: notify.Request{Users: []string{"a", "b"}, Many: true}}
	const ok, missed = `"ok":true,"id":7,"nodes":2,"online":true}`, `"ok":false,"error":"unavailable"}`
	for _, c := range []struct {
		request  publishing.Request
		receipts []publishing.Receipt
		want     string
	}{
		{publishing.Request{Items: []notify.BatchItem{one}}, []publishing.Receipt{good}, `{` + ok},
		{publishing.Request{Items: []notify.BatchItem{two}}, []publishing.Receipt{good, good},
			`{"ok":true,"results":[{"userId":"a",` + ok + `,{"userId":"b",` + ok + `]}`},
		{publishing.Request{Items: []notify.BatchItem{two}}, []publishing.Receipt{good, bad},
			`{"ok":false,"error":"unavailable","results":[{"userId":"a",` + ok + `,{"userId":"b",` + missed + `]}`},
		{publishing.Request{Batch: true, Items: []notify.BatchItem{one, one}}, []publishing.Receipt{bad, good},
			`{"ok":true,"results":[{` + missed + `,{` + ok + `]}`},
	} {
		if got, err := render(&c.request, c.receipts); err != nil || string(got) != c.want {
			t.Errorf("got  %s, %v\nwant %s", got, err, c.want)
		}
	}
}
