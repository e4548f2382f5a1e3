package delivery

import (
	"strings"
	"testing"
	"time"

	"herald/internal/notify/via"
)

func TestDecide(t *testing.T) {
	person, program := via.Spec{Personal: true}, via.Spec{}
	dawn, noon := time.Unix(6*3600, 0), time.Unix(12*3600, 0)
	quiet := Wishes{Quiet: true, QuietUntil: dawn}
	skip := func(reason string, by Party) Decision { return Decision{Action: Skip, Reason: reason, By: by} }
	for name, c := range map[string]struct {
		facts Facts
		want  Decision
	}{
		"nothing is known":                     {Facts{}, Decision{Action: Send}},
		"read":                                 {Facts{Channel: person, Met: "read", Visibly: true}, skip("read", User)},
		"archived":                             {Facts{Channel: person, Met: "archived", Visibly: true}, skip("archived", User)},
		"a hidden page's ack, for a person":    {Facts{Channel: person, Met: "acked"}, Decision{Action: Send}},
		"a hidden page's ack, for a program":   {Facts{Channel: program, Met: "acked"}, skip("acked", User)},
		"recalled":                             {Facts{Gone: true, Unserved: true}, skip(Removed, "")},
		"seen, and then recalled":              {Facts{Gone: true, Met: "seen", Visibly: true}, skip("seen", User)},
		"recalled after a hidden page's ack":   {Facts{Channel: person, Gone: true, Met: "acked"}, skip(Removed, "")},
		"no node has the channel":              {Facts{Unserved: true, LeftTopic: true}, skip(Unserved, Operator)},
		"no longer a member":                   {Facts{LeftTopic: true, Stored: Wishes{Muted: User}}, skip(LeftTopic, Backend)},
		"muted by the user":                    {Facts{Stored: Wishes{Muted: User, TurnedOff: Catalogue}}, skip(Muted, User)},
		"muted by default":                     {Facts{Stored: Wishes{Muted: Catalogue}}, skip(Muted, Catalogue)},
		"muted by the backend":                 {Facts{Fetched: Wishes{Muted: Backend}, Stored: Wishes{Muted: User}}, skip(Muted, Backend)},
		"turned off by the user":               {Facts{Stored: Wishes{TurnedOff: User}, NoReceiver: true}, skip(TurnedOff, User)},
		"off by default, in quiet hours":       {Facts{Channel: person, Stored: Wishes{TurnedOff: Catalogue}, Fetched: quiet}, skip(TurnedOff, Catalogue)},
		"no receiver, in quiet hours":          {Facts{Channel: person, NoReceiver: true, Stored: quiet}, skip(NoReceiver, "")},
		"suppressed, in quiet hours":           {Facts{Channel: person, Suppressed: true, Stored: quiet}, skip(Suppressed, "")},
		"quiet hours":                          {Facts{Channel: person, Stored: quiet}, Decision{Wait, QuietHours, User, dawn}},
		"the later of two quiet hours":         {Facts{Channel: person, Stored: quiet, Fetched: Wishes{Quiet: true, QuietUntil: noon}}, Decision{Wait, QuietHours, User, noon}},
		"quiet hours whose end is unknown":     {Facts{Channel: person, Fetched: Wishes{Quiet: true}}, Decision{Action: Wait, Reason: QuietHours, By: User}},
		"quiet hours do not concern a program": {Facts{Channel: program, Stored: quiet}, Decision{Action: Send}},
	} {
		got := Decide(c.facts)
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
		if got.Action == Skip && (got.Because() == "" || strings.ContainsAny(got.Because()+got.Forecast(), "{|}")) {
			t.Errorf("%s: the timeline has no words for %+v", name, got)
		}
	}
}
