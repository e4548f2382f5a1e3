package e2e

import (
	"testing"

	"herald/internal/testing/gatewaytest"
)

func TestUserPageEndsOnlyTheUnsubscribesThatItHasShown(t *testing.T) {
	t.Parallel()

	g := gatewaytest.Start(t, gatewaytest.Settings("", patientWithRedis)...)
	responds(t, g.Backend("PUT", "/users/ana/contact", anaContact), 200, "")

	turnOff := func() {
		responds(t, g.Backend("PATCH", "/users/ana/preferences", `{"channels":{"*":{"email":false}}}`), 200, "")
	}
	resubscribeElsewhere := func() { responds(t, g.Backend("POST", "/users/ana/resubscribe", ""), 200, `"kind":"*"`) }

	turnOff()
	p := startBrowser(t, g).openFocused(g.AdminURL + "/user?user=ana")
	p.submit("key", gatewaytest.Key)

	confirmAfter := func(meanwhile func(), result string) {
		p.press("resubscribe")
		p.awaitShown("plan", "This ends 1 unsubscribe")
		meanwhile()
		p.press("proceed")
		p.awaitShown("progress", result)
	}

	confirmAfter(func() { p.run(failFetches) }, "That did not work")
	p.run(restoreFetches)

	confirmAfter(func() { resubscribeElsewhere(); turnOff() }, "have changed since you saw them")
	confirmAfter(resubscribeElsewhere, "Nothing was changed")
}
