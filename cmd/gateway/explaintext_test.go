package main

import (
	"strings"
	"testing"

	"herald/internal/operate/explain"
)

func TestExplainBeginsWithTheSummaryAndFoldsAGroup(t *testing.T) {
	t.Parallel()

	sent := &explain.Steps{"email": {State: explain.Sent, Detail: "Accepted.", MessageID: "<1@example.com>"}}
	text := userText(explain.User{
		Known:   true,
		Text:    "The user is not connected.",
		Summary: &explain.Summary{Email: explain.Finding{Text: "Unsubscribed."}},
		Notifications: []explain.Answer{
			{ID: 4, Group: 1, Cause: explain.Offline, Workspace: "w1", WorkspaceName: "Acme"},
			{ID: 3, Cause: explain.Read, Attachments: &[]explain.Attachment{{Name: "a.pdf", Bytes: 12}, {Bytes: 7}}},
			{ID: 2, Group: 1, Cause: explain.Replaced},
			{ID: 1, Group: 1, Cause: explain.Replaced, Channels: sent},
		},
	})

	if !strings.HasPrefix(text, "Unsubscribed.\nThe user is not connected.\n") || strings.Contains(text, "replaced") {
		t.Errorf("it should begin with the summary, and list no replaced event:\n%s", text)
	}
	for _, want := range []string{"workspace Acme (w1)", "group on this page: 2", "1, email sent: Accepted.", "Message-ID: <1@example.com>", "read: ",
		"attachment: a.pdf, 12 bytes", "attachment: 7 bytes",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
}
