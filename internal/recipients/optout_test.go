package recipients

import (
	"errors"
	"strings"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestAnImportNeverEndsAnUnsubscribe(t *testing.T) {
	t.Parallel()
	ctx, s := t.Context(), NewStore(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute)
	const off, partly = `{"channels":{"*":{"email":false}}}`, `{"channels":{"*":{"email":false},"a":{"email":true}}}`
	for user, row := range map[string]struct{ stored, file, want string }{
		"empty":      {off, `{}`, off},
		"other":      {off, `{"muted":["tips"]}`, `{"muted":["tips"],"channels":{"*":{"email":false}}}`},
		"older":      {off, `{"channels":{"*":{"email":true},"a":{"email":true}}}`, off},
		"opted in":   {partly, partly, partly},
		"new":        {`{}`, partly, partly},
		"subscribed": {`{"muted":["a"]}`, `{"channels":{"a":{"email":true}}}`, `{"channels":{"a":{"email":true}}}`},
	} {
		err := errors.Join(s.PutEach(ctx, []string{user, user}, []Document{mustParse(t, row.stored), mustParse(t, row.file)})...)
		if got, _ := s.Get(ctx, user); err != nil || string(got.json()) != row.want {
			t.Errorf("%s: %s, %v", user, got.json(), err)
		}
	}
}

// largestDocument has maxPatterns and maxDocumentBytes.
func largestDocument(t *testing.T) Document {
	d := mustParse(t, `{"muted":[`+patterns(maxPatterns-1, `"%03d`+strings.Repeat("<", 40)+`"`)+`,"x"]}`)
	for i := 0; len(d.json()) < maxDocumentBytes; i++ {
		d.Muted[i%maxPatterns] += "x"
	}
	return mustParse(t, string(d.json()))
}

func TestTheLargestDocumentCanUnsubscribeInAFullRedisAndBeImported(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	ctx, s := t.Context(), NewStore(rdb, redisx.Keyspace{}, time.Minute)
	patch := func(user, body string) error {
		_, err := s.Update(ctx, user, func(d *Document) error { return d.Patch([]byte(body)) })
		return err
	}
	large := largestDocument(t)
	err := errors.Join(s.PutEach(ctx, []string{"ana", "bo"}, []Document{large, large})...)
	if err := errors.Join(err, rdb.ConfigSet(ctx, "maxmemory", "1").Err(), s.UnsubscribeBy(ctx, "ana", ByUnknown), s.UnsubscribeBy(ctx, "ana", ByUnknown), s.UnsubscribeBy(ctx, "new", ByUnknown),
		patch("bo", `{"channels":{"*":{"email":false,"webpush":false}}}`), patch("new", `{"muted":["ads"]}`)); err != nil {
		t.Fatal(err)
	}
	for _, user := range []string{"ana", "bo", "new"} {
		d, err := s.Get(ctx, user)
		if exported := mustParse(t, string(d.json())); err != nil || !exported.unsubscribed() || len(d.Muted) == 0 {
			t.Errorf("%s: %.80s, %v", user, d.json(), err)
		}
	}
	if err := patch("new", `{"channels":{"a":{"email":true}}}`); !redisx.Full(err) {
		t.Errorf("an opt-in in a full Redis: %v", err)
	}
}

func TestLockedChannelsIgnoreTheUsersChoice(t *testing.T) {
	c, err := ParseCatalogue([]byte(`[{"kind":"billing.*","locked":true,"lockedChannels":["email"]},{"kind":"billing.ads","lockedChannels":[]},
		{"kind":"billing.late","locked":false},{"kind":"alarm","lockedChannels":["inbox","webpush"]}]`))
	if err != nil {
		t.Fatal(err)
	}
	choice := Choice{Document: mustParse(t, `{"channels":{"*":{"email":false,"webpush":false,"inbox":false}}}`), catalogue: c}
	for kind, want := range map[string]string{"billing.declined": "inbox email", "billing.ads": "inbox", "billing.late": "email", "alarm": "inbox webpush", "other": ""} {
		var allowed []string
		for _, channel := range []string{Inbox, "webpush", Email} {
			if choice.allows(kind, channel) {
				allowed = append(allowed, channel)
			}
		}
		if got := strings.Join(allowed, " "); got != want {
			t.Errorf("%s: %q, want %q", kind, got, want)
		}
	}
}

func TestAMistakeInTheCatalogueNamesItsCause(t *testing.T) {
	for entry, cause := range map[string]string{
		`"billing.* "`: "end with a space", `"billing.*\u00a0"`: "end with a space", `"billing.*\r"`: "line break", `"billing.*\u200b"`: "invisible",
		`"billing.*, tips"`: "looks like a list", `"*.late"`: "only at its end", `"a,b"`: "looks like a list", `"billing."`: "a prefix ends in *",
		`"a","lockedChannels":"email"`: "array of channels", `"a","lockedChannels":["mail"]`: `[0].lockedChannels[0] "mail" is not a known channel`,
		`"a","lockedChannels":["inbox"],"locked":false`: "locked is false",
	} {
		c, err := ParseCatalogue([]byte(`[{"kind":` + entry + `}]`))
		said := strings.Join(c.Warnings(), " ")
		if err != nil {
			said = err.Error()
		}
		if !strings.Contains(said, cause) {
			t.Errorf("%s: %q", entry, said)
		}
	}
}
