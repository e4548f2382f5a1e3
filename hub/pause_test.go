package hub

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

func nothingEnded(map[string][]*Socket) []string { return nil }

func TestPausedUserGetsEverythingInOrderAfterTheCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(t, Options{})
		ended, endedPipe := connect(t, h, "auth0|5f", 0)
		_, keptPipe := connect(t, h, "auth0|5f", 0)

		h.Pause()
		h.Deliver("auth0|5f", stored(1, 0))
		h.Deliver("auth0|5f", notify.Frame{JSON: "ephemeral"})
		h.Deliver("auth0|5f", stored(2, 1))
		synctest.Wait()
		expect(t, keptPipe, "hello")

		done := h.Unpause(10, func(map[string][]*Socket) []string {
			ended.Close(notify.CloseRevoked, 0)
			return nil
		})
		synctest.Wait()

		if !done {
			t.Error("Unpause reports unchecked users")
		}
		expect(t, keptPipe, "hello", "1", "ephemeral", "2")
		expect(t, endedPipe, "hello", "bye 4002 false")
	})
}

func TestMissedFrameWaitsForTheCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(t, Options{})
		ended, endedPipe := connect(t, h, "ana", 0)
		_, keptPipe := connect(t, h, "ana", 0)
		_, otherPipe := connect(t, h, "bo", 0)

		h.Pause()
		h.TellMissed(nil)
		h.TellMissed(nil)
		synctest.Wait()
		expect(t, keptPipe, "hello")

		h.Unpause(10, func(map[string][]*Socket) []string {
			ended.Close(notify.CloseRevoked, 0)
			return nil
		})
		h.TellMissed([]string{"bo", "absent"})
		synctest.Wait()

		expect(t, keptPipe, "hello", missedFrame.JSON)
		expect(t, endedPipe, "hello", "bye 4002 false")
		expect(t, otherPipe, "hello", missedFrame.JSON, missedFrame.JSON)
	})
}

func TestUncheckedUserHoldsNobodyElseBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(t, Options{})

		pipes := map[string]*pipe{}
		for i := range 7 {
			_, pipes[fmt.Sprint(i)] = connect(t, h, fmt.Sprint(i), 0)
		}

		h.Pause()
		for userID := range pipes {
			h.Deliver(userID, stored(1, 0))
		}

		done := h.Unpause(2, func(sockets map[string][]*Socket) []string {
			if sockets["3"] != nil {
				return []string{"3"}
			}
			return nil
		})
		synctest.Wait()

		if done {
			t.Error("Unpause reports that all users were checked")
		}
		for userID, p := range pipes {
			if userID == "3" {
				expect(t, p, "hello")
			} else {
				expect(t, p, "hello", "1")
			}
		}

		h.Unpause(2, nothingEnded)
		synctest.Wait()
		expect(t, pipes["3"], "hello", "1")
	})
}

func TestCheckFromBeforeAPauseDoesNotEndIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(t, Options{})
		_, p := connect(t, h, "a", 0)

		h.Pause()
		h.Unpause(10, func(map[string][]*Socket) []string {
			h.Pause()
			return nil
		})
		h.Deliver("a", stored(1, 0))
		synctest.Wait()
		expect(t, p, "hello")

		h.Unpause(10, nothingEnded)
		synctest.Wait()
		expect(t, p, "hello", "1")
	})
}

func TestRepairDoesNotWaitForAPausedUserWhoHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(t, Options{})
		s, p := connect(t, h, "a", 0)
		h.Pause()

		repaired := make(chan struct{})
		go func() {
			h.Backfill("a", []notify.Frame{stored(1, 0)})
			close(repaired)
		}()
		synctest.Wait()

		h.Leave(s)
		<-repaired
		expect(t, p, "hello")
	})
}

func TestJoinThatWasAuthenticatedBeforeAPauseIsRejected(t *testing.T) {
	h := newHub(t, Options{})
	before := time.Now().Add(-time.Millisecond)
	h.Pause()

	err := h.Join(h.NewSocket("a", "", line, newPipe()), before)
	if err == nil || errors.Is(err, ErrRevoked) {
		t.Errorf("the client must be told to retry, but Join returned %v", err)
	}

	connect(t, h, "a", 0)
}

func TestLogoutRejectsAJoinThatWasAuthenticatedBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHub(t, Options{})
		before := time.Now()

		h.LogOut("a")
		time.Sleep(time.Millisecond)

		for _, session := range []string{"", "handle"} {
			err := h.Join(h.NewSocket("a", session, line, newPipe()), before)
			if !errors.Is(err, ErrRevoked) {
				t.Errorf("session %q, authenticated before: %v", session, err)
			}

			err = h.Join(h.NewSocket("a", session, line, newPipe()), time.Now())
			if err != nil {
				t.Errorf("session %q, authenticated afterwards: %v", session, err)
			}
		}
	})
}
