package api

import (
	"testing"

	"herald/internal/delivery"
)

func TestHealthNamesNoIPAddress(t *testing.T) {
	for words, want := range map[string]string{
		"read tcp 10.1.2.3:51234->[fd00::1]:443: reset": "read tcp ***->***: reset",
		"550 5.7.1 Client host [10.1.2.3] blocked":      "550 5.7.1 Client host [***] blocked",
	} {
		r := delivery.Report{Paused: true, Trouble: delivery.Trouble{Words: words, Paused: true}}
		r.Apps = &delivery.Reports{"ios": r}
		if health := channelHealth(r); health["reply"] != want || health["apps"].(map[string]string)["ios"] != want {
			t.Errorf("%v, want %q", health, want)
		}
	}
}
