package main

import (
	"io"
	"testing"

	"herald/internal/app"
)

func TestExplainDoesNotDialAListenerThatIsOff(t *testing.T) {
	var cfg app.Config
	cfg.AdminListen = "off"
	if code := (explainCommand{User: "ana"}).run(&cfg, io.Discard); code != 2 {
		t.Errorf("exit code %d", code)
	}
}
