// Package attack sends raw bytes to running gateways as an attacker does. Its tables are the
// specification: each row has a name, the bytes, and the only answer that is allowed. One gateway
// serves all rows, with event loops, and another one without. After the rows neither may have
// crashed, kept a connection, a goroutine or a descriptor, or repeated a secret in its log.
//
// A row is added to the table of its area:
//
//	handshake_test.go    the upgrade to WebSocket
//	origin_test.go       pages of other sites, cookies and sessions
//	token_test.go        JWTs and API keys
//	publish_test.go      bodies of the publish API, user ids and paths
//	framing_test.go      the length of a request, and smuggling
//	frame_test.go        frames of WebSocket, and floods
//	autobahn_test.go     the cases of the Autobahn|Testsuite
//	live_test.go         updates, appends and grants of live resources
//	visitor_test.go      visitors' URLs and frames, and raw event streams
//	exhaustion_test.go   slow, endless and many connections
//	cost_test.go         what attacks cost other users
//	exposure_test.go     admin listener, proxies' headers, log, metrics, addresses that it must not call
//
// These areas need other settings, so they start further gateways:
//
//	tls_test.go          the TLS listener
//	log_test.go          the request log, as JSON and as text
//	webhook_test.go      addresses that webhooks must not reach
package attack

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"herald/internal/testing/gatewaytest"
)

var long = flag.Bool("attack.long", false, "10,000 connections, and what attacks cost others, as in make attack")

func TestMain(m *testing.M) {
	if requests := os.Getenv(bystandersVariable); requests != "" {
		if err := bystand(requests); err != nil {
			fmt.Fprintln(os.Stderr, "the bystanders:", err)
			os.Exit(1)
		}
		return
	}
	flag.Parse()
	// Most rows wait for the gateway, so there may be more of them than processors.
	if err := flag.Set("test.parallel", "32"); err != nil {
		panic(err)
	}
	gatewaytest.Main(m)
}

// An area runs the rows of one subject.
type area func(*testing.T, *target)

var areas = map[string]area{
	"handshake": testHandshakes, "origins": testOrigins, "sessions": testSessions, "tokens": testTokens, "api keys": testKeys,
	"publish": testPublish, "headers": testHeaders, "user ids": testUserIDs, "framing": testFraming, "one connection of two users": testTwoUsers,
	"frames": testFrames, "autobahn": testAutobahn, "hostile closes": testHostileCloses, "floods": testFloods,
	"exhaustion": testExhaustion, "limits": testLimits, "exposure": testExposure, "forwarded": testForwarded,
	"forbidden addresses": testForbiddenAddresses, "secrets": testSecrets, "assaults": testAssaults,
	"slow consumers": testSlowConsumers, "key rotation": testKeyRotation, "live resources": testLive,
	"visitors' URLs": testVisitorURLs, "visitors' frames": testVisitorFrames, "raw events": testRawEvents,
}

func TestAttacks(t *testing.T) {
	inBothModes(t, func(t *testing.T, mode string) { newTarget(t, mode).withstand(t, areas) })
}

// inBothModes runs a test with event loops and without. mode is the setting for newTarget.
func inBothModes(t *testing.T, test func(t *testing.T, mode string)) {
	t.Parallel()
	for _, loop := range []string{"on", "off"} {
		t.Run("event loop "+loop, func(t *testing.T) {
			t.Parallel()
			test(t, "HERALD_EVENT_LOOP="+loop)
		})
	}
}

// runsFirst are the areas that have the gateway to themselves. A starved one reads a flood more slowly than
// the client's budget refills, and takes longer for a large request than its timeout allows.
var runsFirst = map[string]bool{"floods": true, "assaults": true}

// withstand runs the areas, most at once, beside a bystander. Then it checks for leaks, and checks the log.
func (g *target) withstand(t *testing.T, areas map[string]area) {
	before := g.resources(t)
	stop := watch(t, g)
	t.Run("area", func(t *testing.T) { // returns when all areas are done
		for name, attack := range areas {
			t.Run(name, func(t *testing.T) {
				if !runsFirst[name] {
					t.Parallel()
				}
				attack(t, g)
			})
		}
	})
	stop()
	g.checkLeaks(t, before)
	g.checkLog(t, "json")
	if n := g.Metric("herald_panics_total"); n != 0 {
		t.Errorf("%v handlers panicked", n)
	}
}
