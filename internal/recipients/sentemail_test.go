package recipients

import (
	"maps"
	"testing"
)

func TestDailyNeverMeansMoreEmail(t *testing.T) {
	catalogue, err := ParseCatalogue([]byte(`[{"kind":"billing.*","lockedChannels":["email"]},{"kind":"tips","default":{"email":false}}]`))
	if err != nil {
		t.Fatal(err)
	}

	type schedules = map[string]string
	for name, c := range map[string]struct {
		general, inAcme string
		kinds           []string
		registered      bool
		want            schedules
	}{
		"only unlocked kinds": {`{}`, `{}`, []string{"a", "billing.due", "tips"}, true, schedules{"a": Daily}},
		"weekly in general":   {`{"emailSchedule":{"*":"weekly"}}`, `{}`, []string{"a", "", "x*y"}, true, nil},
		"weekly there":        {`{}`, `{"emailSchedule":{"a":"weekly"}}`, []string{"a", "b"}, true, schedules{"b": Daily}},
		"immediate there":     {`{"emailSchedule":{"a":"weekly"}}`, `{"emailSchedule":{"*":"immediate"}}`, []string{"a"}, true, schedules{"a": Daily}},
		"and not registered":  {`{"emailSchedule":{"a":"weekly"}}`, `{"emailSchedule":{"*":"immediate"}}`, []string{"a"}, false, nil},
		"turned off":          {`{"channels":{"a":{"email":false}},"muted":["b"]}`, `{}`, []string{"a", "b"}, true, nil},
		"no kind":             {`{}`, `{}`, []string{""}, false, nil},
		"one has no kind":     {`{}`, `{}`, []string{"a", ""}, true, nil},
		"reads as a pattern":  {`{}`, `{}`, []string{"bill*"}, true, nil},
	} {
		general, err := ParseDocument([]byte(c.general))
		if err != nil {
			t.Fatal(err)
		}
		inAcme, err := ParseWorkspaceDocument([]byte(c.inAcme))
		if err != nil {
			t.Fatal(err)
		}

		choice := Choice{Document: general, catalogue: catalogue, workspaces: map[string]*Document{"acme": &inAcme}}
		got := choice.dailyChanges(SentEmail{Kinds: c.kinds, Workspace: "acme", Registered: c.registered})
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestDailyDoesNotShortenAPublishersDigest(t *testing.T) {
	choice := Choice{EmailSchedule: map[string]string{"b": Immediate}}

	got := choice.dailyChanges(SentEmail{Kinds: []string{"a", "b"}, LongDigest: true})
	if !maps.Equal(got, map[string]string{"b": Daily}) {
		t.Errorf("got %v", got)
	}
}
