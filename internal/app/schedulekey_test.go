package app_test

import (
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
)

var scheduledID = regexp.MustCompile(`\d{13}-\d{19}-ana`)

func TestAReminderMovesAndIsCanceledByItsKey(t *testing.T) {
	t.Parallel()

	g := apptest.Start(t)
	remind := func(fields string, header ...string) string {
		t.Helper()

		a := g.Backend("POST", "/notify", `{"userId":"ana","workspace":"w","scheduleKey":"r 1",`+fields+`}`, header...)
		expectAnswer(t, a, 200, `"scheduled"`)

		return a.Body
	}

	first := remind(`"delay":"1d","message":"Monday"`, "Idempotency-Key: 1")
	if replay := remind(`"delay":"1d","message":"Monday"`, "Idempotency-Key: 1"); replay != first {
		t.Error(replay)
	}

	remind(`"delay":"2d","message":"Tuesday"`)
	expectAnswer(t, g.Backend("DELETE", "/scheduled/"+scheduledID.FindString(first), ""), 404, "")

	replay := remind(`"delay":"1d","message":"Monday"`, "Idempotency-Key: 1")
	if !strings.Contains(replay, "canceled or replaced") || !strings.Contains(replay, scheduledID.FindString(first)) {
		t.Error(replay)
	}
	expectAnswer(t, g.Backend("GET", "/users/ana/scheduled", ""), 200, `"scheduleKey":"r 1","message":"Tuesday"}],`)

	for _, query := range []string{"", "?scheduleKey=", "?workspace=w", "?scheduleKey=a&scheduleKey=b", "?scheduleKey=r+1&workspace=w&kind=k"} {
		expectAnswer(t, g.Backend("DELETE", "/users/ana/scheduled"+query, ""), 400, "")
	}
	expectAnswer(t, g.Backend("DELETE", "/users/ana/scheduled?scheduleKey=r+1&noWorkspace=true", ""), 200, `{"cancelled":0}`)
	expectAnswer(t, g.Backend("DELETE", "/users/ana/scheduled?scheduleKey=r+1&workspace=w", ""), 200, `{"cancelled":1}`)

	remind(`"delay":"3d","message":"Wednesday"`)
	remind(`"deliverAt":"2020-01-01T00:00:00Z","message":"Now"`)
	awaitOccurrences(t, g, "/users/ana/inbox", `"message":"Now"`, 1)
	expectAnswer(t, g.Backend("DELETE", "/users/ana/scheduled?scheduleKey=r+1&workspace=w", ""), 200, `{"cancelled":0}`)
	awaitOccurrences(t, g, "/users/ana/inbox", `"message"`, 1)
}
