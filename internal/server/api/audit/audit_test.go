package audit

import (
	"encoding/json"
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"herald/auth"
)

func TestNamesCannotForgeALine(t *testing.T) {
	const name = "ana\" key=root\n{\"msg\":\"audit\"}"
	entry := Entry{Action: Timeline, By: auth.Principal{Name: name}, Users: []string{name, "b\nob"}}
	quiet := &slog.HandlerOptions{Level: slog.LevelError}

	var text strings.Builder
	entry.Log(slog.New(slog.NewTextHandler(&text, quiet)))
	if strings.Count(text.String(), "\n") != 1 || !strings.Contains(text.String(), " user="+strconv.Quote(name)) {
		t.Errorf("as text: %s", &text)
	}

	var encoded strings.Builder
	entry.Log(slog.New(slog.NewJSONHandler(&encoded, quiet)))

	var line struct{ Msg, Key, User string }
	err := json.Unmarshal([]byte(encoded.String()), &line)
	if err != nil || strings.Count(encoded.String(), "\n") != 1 || line.Msg != "audit" || line.Key != name || line.User != name {
		t.Errorf("as JSON: %s (%v)", &encoded, err)
	}
}
