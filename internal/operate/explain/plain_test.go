package explain

import (
	"regexp"
	"testing"

	_ "herald/internal/channel/email"  // registers its words
	_ "herald/internal/channel/mobile" // likewise
	"herald/internal/notify"
)

const correctAddress = "Check the address against the mail server's error, and correct it with PUT /users/<id>/contact."

func TestPlainAdviceHasNoHTTP(t *testing.T) {
	for advice, want := range map[string]string{
		"":                          "",
		"Wait for the retry.":       "Wait for the retry.",
		correctAddress + thenResend: "Check the address against the mail server's error, and correct it. Then resend it on the failures page.",

		"So resend it with " + resendRoute + " if the user still needs it.":          "So resend it if the user still needs it.",
		howToUnmute("ana", notify.Thing{About: "doc.1", Workspace: "acme"}):          "The user can unmute doc.1 in the preferences panel.",
		`Turn it on. Or send PATCH /users/a/preferences with {"a.*":true}. Then go.`: "Turn it on. Then go.",
		"GET /users/<id>/inbox/mutes lists them.":                                    "Ask a developer to look at this.",
	} {
		if got := adviceForSupport(advice); got != want {
			t.Errorf("plain(%q) = %q, want %q", advice, got, want)
		}
	}

	http := regexp.MustCompile(`GET|POST|PUT|Retry-After|/users|/health`)
	for cause, text := range advice {
		if got := adviceForSupport(text); got == "" || http.MatchString(got) {
			t.Errorf("%s: %q", cause, got)
		}
	}
}
