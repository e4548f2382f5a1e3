package due

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOwnerCanRenewAfterAStall(t *testing.T) {
	const lease = 2 * time.Second

	// Each function lets the runner meet Redis again at the end of a stall.
	meetings := map[string]func(q *queue, end time.Duration){
		"its own claim has failed": func(q *queue, end time.Duration) {
			q.Visit(0, time.Now())
			q.pass(end)
			q.locked(func() { q.down = false })
			q.Visit(0, q.began.Add(-time.Second)) // only an earlier time wakes the runner
		},
		"it was idle, and is signalled": func(q *queue, end time.Duration) {
			q.pass(end)
			q.locked(func() { q.down = false })
			q.Look()
		},
		"only a job has noticed": func(q *queue, end time.Duration) {
			_ = q.Persist(q.working, func() error {
				if time.Since(q.began) < end {
					return errDown
				}

				return nil
			})
			q.locked(func() { q.down = false })
			q.Visit(0, time.Now())
		},
	}

	for name, meet := range meetings {
		for _, end := range []time.Duration{3100 * time.Millisecond, 40100 * time.Millisecond} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := start(t, Options{Concurrent: 4, Lease: lease, Pending: time.Second, OutagePause: 100 * time.Millisecond})
					q.pass(0)

					living := &task{name: "living", at: lease}
					q.add(&task{name: "crashed", at: lease}, living)
					q.locked(func() { q.down = true })
					meet(q, end)

					q.pass(end + lease/3)
					q.locked(func() { living.at = time.Hour })

					q.pass(end + lease)
					q.expect(t, (end+time.Second).String()+" crashed work")
				})
			})
		}
	}
}
