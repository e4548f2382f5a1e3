package app_test

import (
	"net/http"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// The table in access_test.go covers the node that has verified the token.
func TestTicketFollowsItsKeyOnNodesThatNeverSawTheToken_Race(t *testing.T) {
	t.Parallel()

	issuer := gatewaytest.StartIssuer(t, true)
	issuer.Publish("old")
	settings := append(issuer.Settings(), "REDIS_URL="+redistest.Start(t).URL())

	signedBy := func(key string) apptest.Credential {
		return apptest.Credential{Header: "Authorization: Bearer " + issuer.Token(key, gatewaytest.Claims{"sub": "ana"})}
	}
	awaitAdmitted := func(g *apptest.Gateway, credential apptest.Credential) (greeting apptest.Greeting) {
		await.True(t, "a connection with a ticket", func() bool {
			greeting, _ = g.Greet("ws", credential)
			return greeting.Ticket != ""
		})

		return greeting
	}

	ticket := apptest.Credential{Query: "ticket=" + awaitAdmitted(apptest.Start(t, settings...), signedBy("old")).Ticket}

	second := apptest.Start(t, settings...)
	awaitAdmitted(second, ticket)

	conn := second.Connect("ws", ticket)
	defer conn.Close()

	greeting, err := conn.Greeting()
	if greeting.Status != http.StatusOK {
		t.Fatal(greeting, err)
	}

	issuer.Publish("next")
	awaitAdmitted(second, signedBy("next"))

	await.True(t, "the connection to close with 4001", func() bool {
		_, code, _ := conn.Ended()
		return code == 4001
	})

	third := apptest.Start(t, settings...)
	awaitAdmitted(third, signedBy("next"))

	for _, g := range []*apptest.Gateway{second, third} {
		greeting, err = g.Greet("ws", ticket)
		if greeting.Status != http.StatusUnauthorized {
			t.Errorf("the ticket of the withdrawn key: %+v, %v", greeting, err)
		}
	}
}
