package main

import (
	"io"
	"strings"
	"testing"

	"herald/internal/app"
)

func TestExplainShowsASuppressedAddress(t *testing.T) {
	const report = `{"contact":{"email":"ana@example.com","bounced":{"at":1000,"detail":"550 5.1.1"}}}`

	var out strings.Builder
	err := explainCommand{User: "ana"}.print([]byte(report), nil, &out)
	if err != nil || !strings.Contains(out.String(), "suppressed since 1970-01-01 00:00:01 UTC, 550 5.1.1") {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

func TestExplainDoesNotDialAListenerThatIsOff(t *testing.T) {
	cfg, err := app.Parse([]string{"--admin-listen=off"}, nil)
	if err != nil {
		t.Fatal(err)
	}

	if code := (explainCommand{User: "ana"}).run(cfg, io.Discard); code != 2 {
		t.Errorf("exit code %d", code)
	}
}
