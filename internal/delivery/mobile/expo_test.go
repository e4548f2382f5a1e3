package mobile

import (
	"fmt"
	"testing"

	"herald/internal/testing/mobiletest"
)

func TestExpoBatchesWithinItsLimitsAndReportsDeadTokens(t *testing.T) {
	t.Parallel()
	s := newSender(t, "expo")
	mock, e := s.mock.(*mobiletest.Expo), s.provider.(*expo)
	s.Kill(s.token("650"))
	mock.KillAtOnce(s.token("3"))
	responses := s.sendAll(701)
	var tickets []string
	for i, r := range responses {
		if r.verdict != map[int]verdict{3: gone}[i] {
			t.Fatalf("push %d: %+v", i, r)
		}
		tickets = append(tickets, r.ticket, fmt.Sprint("unknown", i))
	}
	if s.Requests() > 70 {
		t.Errorf("%d requests", s.Requests())
	}
	receipts, err := e.receipts(t.Context(), tickets)
	if err != nil || len(receipts) != 700 {
		t.Fatalf("%d receipts, %v", len(receipts), err)
	}
	for ticket, r := range receipts {
		if (r.verdict == gone) != (ticket == responses[650].ticket) {
			t.Errorf("receipt %s: %+v", ticket, r)
		}
	}
	s.RevokeKey()
	if _, err := e.receipts(t.Context(), tickets); err == nil {
		t.Error("no error with a revoked access token")
	}
}

// runBatch sends one batch to n tokens, named by their numbers.
func (s *sender) runBatch(n int) (batch []*expoMessage) {
	for i := range n {
		token := s.token(fmt.Sprint(i))
		batch = append(batch, &expoMessage{ctx: s.t.Context(), token: token, payload: expoPayload(token, hello), done: make(chan struct{})})
	}
	s.provider.(*expo).run(batch)
	return batch
}

func TestAForeignTokenDoesNotFailItsBatch(t *testing.T) {
	for _, c := range []struct {
		name     string
		prepare  func(*sender)
		foreign  verdict
		requests int // at most
	}{
		{"open project", func(s *sender) { s.Foreign(s.token("0")) }, accepted, 3},
		{"project with an access token", func(s *sender) { s.mock.(*mobiletest.Expo).Protected(s.token("0")) }, badToken, 3},
		{"no details", func(s *sender) {
			s.Foreign(s.token("0"))
			s.respondWith(400, `{"errors":[{"code":"PUSH_TOO_MANY_EXPERIENCE_IDS"}]}`)
		}, accepted, 5},
	} {
		s := newSender(t, "expo")
		c.prepare(s)
		for i, m := range s.runBatch(100) {
			if m.result.verdict != map[int]verdict{0: c.foreign}[i] || i > 0 && len(s.To(m.token)) != 1 {
				t.Fatalf("%s: push %d: %+v", c.name, i, m.result)
			}
		}
		if s.Requests() > c.requests {
			t.Errorf("%s: %d requests", c.name, s.Requests())
		}
	}
}

func TestAMissingAccessTokenIsTheAppsProblem(t *testing.T) {
	s := newSender(t, "expo")
	delete(s.entry, "accessTokenFile")
	s.reload()
	for _, m := range s.runBatch(3) {
		if m.result.verdict != badCredentials {
			t.Errorf("%+v", m.result)
		}
	}
}

func TestA403AfterAcceptedPushesIsTheAppsProblemIfReceiptsFailToo(t *testing.T) {
	s := newSender(t, "expo")
	s.expect(s.token("a"), hello, accepted)
	s.RevokeKey()
	s.respondWith(403, `{"errors":[{"code":"UNAUTHORIZED"}]}`)
	s.expect(s.token("a"), hello, badCredentials)
}

func TestAResponseWithoutATicketIsNoSuccess(t *testing.T) {
	s := newSender(t, "expo")
	for _, body := range []string{`<html>`, `{}`, `{"data":[]}`} {
		s.respondWith(200, body)
		s.expect(s.token("a"), hello, retry)
	}
}
