//go:build linux

package target

import (
	"testing"
	"testing/synctest"
	"time"

	"herald/loadtest/wire"
)

func TestMailboxCountsEmailsBetweenDueTimeAndArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Mailbox
		due := time.Now().Add(2 * time.Second) // when user 2 gets an e-mail

		for user := range 7 {
			m.record(wire.UserID(user) + mailDomain)
			time.Sleep(time.Second)
		}

		for user, want := range map[int]int{0: 0, 2: 0, 5: 3, 99: 5} {
			got, arrived := m.Overtaken(user, due)
			if got != want || arrived != (user != 99) {
				t.Errorf("user %d was overtaken by %d (arrived: %t), want %d", user, got, arrived, want)
			}
		}
	})
}
