package main

import (
	"encoding/json"
	"strings"
	"testing"

	"herald/internal/app/commands"
	"herald/internal/operate/explain"
	"herald/internal/redis/redisinfo"
)

func TestOthersTextCannotControlTheTerminal(t *testing.T) {
	t.Parallel()
	const bad = "a\x1b[2J\u009b\u202e\r\nforged"
	answer := explain.Answer{Kind: bad, Text: bad, Also: bad, Advice: bad, Title: bad, Note: bad, Channels: &explain.Steps{bad: {Detail: bad}, "email": {MessageID: bad}}, WorkspaceName: bad}
	answer.Attachments = &[]explain.Attachment{{Name: bad}}
	body, _ := json.Marshal(explain.User{Known: true, Summary: &explain.Summary{Email: explain.Finding{Text: bad, Advice: bad}}, Text: bad, Lead: &explain.Lead{Text: bad, Advice: bad}, Notifications: []explain.Answer{answer}, Scheduled: []explain.Later{{Title: bad}}})
	var text, asJSON strings.Builder
	if (explainCommand{}).print(body, nil, &text) != nil || (explainCommand{JSON: true}).print(body, nil, &asJSON) != nil || !json.Valid([]byte(asJSON.String())) {
		t.Fatalf("printed %q and %q", &text, &asJSON)
	}
	for name, out := range map[string]string{
		"explain": text.String(), "explain --json": asJSON.String(), "explain of one": answerText(answer),
		"doctor": diagnosisText(commands.Diagnosis{Redis: bad, Findings: []redisinfo.Finding{{Name: bad, Text: bad, Advice: bad}}}),
	} {
		if strings.ContainsAny(out, "\x1b\u009b\u202e\r") || strings.Contains(out, "\nforged") || !strings.Contains(out, "forged") {
			t.Errorf("%s prints %q", name, out)
		}
	}
}
