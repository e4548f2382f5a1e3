package explain

import (
	"strings"
	"testing"
)

func TestAdviceFollowsWhatTheResponseBlames(t *testing.T) {
	const address = "Check the address"

	for _, tt := range []struct{ channel, response, want string }{
		{"email", "550 5.1.1 <***@spam.example>: no such user", address},
		{"email", "550 No such user, see https://example.com/spam", address},
		{"email", "550 Requested action not taken: mailbox unavailable", address},
		{"email", "550 5.7.1 Message rejected as spam", "rejected the content"},
		{"email", "550 5.2.1 The user is receiving mail too quickly", "too much mail"},
		{"email", "554 5.4.14 Hop count exceeded", "in a loop"},
		{"email", "unable to get mx info", address},
		{"email", "554 Virus found", "rejected the content"},
		{"email", "552 5.2.2 Mailbox full", "make room"},
		{"email", "552 5.3.4 Message size exceeds fixed limit", "shorter"},
		{"email", "550 5.7.26 Rejected by the domain's DMARC policy", "blames the sender"},
		{"email", "550 5.1.0 Sender address rejected: User unknown", "blames the sender"},
		{"email", "554 5.7.1 Client host [127.5.1.1] blocked", "blames the sender"},
		{"email", "554 5.7.1 Recipient address rejected: Access denied", "policy"},
		{"email", "554 The address is on the suppression list", "suppression list"},
		{"email", "550 No", "Act on the error of the mail server"},
		{"webpush", "403", "VAPID"},
		{"webpush", "413", "shorter"},
		{"webpush", "its host is not in HERALD_PUSH_HOSTS", "Add the host"},
		{"mobile", "413 PayloadTooLarge", "shorter"},
		{"mobile", "400 DeviceTokenNotForTopic: the token is for another app: check bundleId", "Compare the app's entry"},
		{"mobile", "InvalidCredentials: the token's Expo project has no valid FCM or APNs key", "push credentials"},
		{"mobile", "400 INVALID_ARGUMENT: the token is malformed", "current token"},
		{"webhook", "401", "signature"},
		{"webhook", "404", "HERALD_WEBHOOK_URL"},
	} {
		got := adviceOnFailure(tt.channel, Step{response: tt.response})
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s, %q: the advice is %q, want %q in it", tt.channel, tt.response, got, tt.want)
		}

		if resendHelps := tt.want != "shorter"; strings.Contains(got, "resend") != resendHelps {
			t.Errorf("%s, %q: the advice about resending is wrong: %q", tt.channel, tt.response, got)
		}
	}
}
