package sdk_test

import (
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// scenarios is what every SDK does. Those of one SDK share a gateway, so each has its own users.
var scenarios = []struct {
	name    string
	run     func(*scene)
	runtime bool // it depends on fetch or WebCrypto, so it also runs on Deno and Bun
}{
	{"with responses cut at random, 200 sends arrive exactly once", cutResponses, false},
	{"with responses cut at random, chunks arrive exactly once", cutChunks, true},
	{"every operation, parameter and field is covered", everyRoute, true},
	{"temporary failures are retried with the same bytes", temporaryFailures, false},
	{"Retry-After is honoured within the budget", retryAfter, false},
	{"a request over the publish limit fails at once", overTheLimit, false},
	{"a silent gateway times out", silentGateway, true},
	{"a call can be cancelled", cancellation, true},
	{"only safe requests are repeated", safeRepeats, true},
	{"a lost response creates no second session, and fails no deletion", lostResponses, true},
	{"a logout is retried, and outlasts the timeout", logoutRetries, false},
	{"a logout reports that the app's logins are kept", logoutWithAppLogins, false},
	{"redirects are not followed", redirects, true},
	{"a Cluster with a shard down", shardDown, false},
	{"each chunk has its own readers", readersOfChunks, false},
	{"attachments are bytes, and reply addresses a list", attachmentsAndReplyAddresses, false},
	{"attachments that are too large are not sent", attachmentsThatAreTooLarge, false},
	{"own keys make whole calls repeatable", ownKeys, false},
	{"publishes are split by every limit", publishChunks, false},
	{"a batch reports invalid items", invalidItems, false},
	{"members, presence and marks are split", otherChunks, false},
	{"lists are paged", paging, false},
	{"any id fits into a path", oddNames, true},
	{"an empty name never widens a recall, an edit or a mark", emptyNames, false},
	{"a discard sends exactly its selection, or nothing", discardSelections, false},
	{"a discard is retried only if that cannot widen it", discardRetries, false},
	{"a recall for all users outlasts the timeout, and reports a missing route", slowRecalls, false},
	{"a recall removes one event unless it asks for the group", recallScopes, false},
	{"a live message is any JSON, and 0 is a version", liveValues, false},
	{"an empty name never widens a live deletion", emptyLiveNames, false},
	{"a live update is repeated only with a version", liveUpdateRetries, false},
	{"a retried append adds nothing", appendRetries, true},
	{"a writer stores each message once and in order", writerOrder, true},
	{"a writer's largest message is the gateway's", largestMessages, false},
	{"a writer stops at a final failure", writerFailure, false},
	{"denials and live deletions are repeated", liveDenialRetries, false},
	{"a grant is not repeated after five seconds", grantRetries, false},
	{"a grant that hangs is given up, but not its denial", hangingGrant, false},
	{"errors are typed", typedErrors, false},
	{"bad options are rejected without repeating them", badOptions, true},
	{"user tokens", tokens, true},
	{"webhooks of a gateway", gatewayWebhooks, false},
	{"a fallback with steps reaches a custom channel", customChannels, false},
	{"webhooks of the reference library", libraryWebhooks, true},
}

func TestScenarios_Race(t *testing.T) { runScenarios(t, false) }

func TestIntegrationScenariosOnOtherRuntimes(t *testing.T) { runScenarios(t, true) }

func runScenarios(t *testing.T, brief bool) {
	t.Parallel()
	for _, language := range languages {
		if language.brief != brief {
			continue
		}
		t.Run(language.name, func(t *testing.T) {
			t.Parallel()
			redis := redistest.Start(t)
			apps := mobiletest.AppsFile(t, map[string]map[string]any{"expo": mobiletest.NewExpo(t).App()})
			g := gatewaytest.Start(t, gatewaytest.Settings(redis.URL(), "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_MOBILE_APPS_FILE="+apps,
				"HERALD_JWT_KEYS=k1=HS256:"+gatewaytest.JWTSecret+",k2==HS512:"+longSecret)...)
			drive := language.start(t)
			for _, scenario := range scenarios {
				if language.brief && !scenario.runtime {
					continue
				}
				t.Run(scenario.name, func(t *testing.T) {
					t.Parallel()
					s := newScene(t, drive, g)
					s.language, s.fetch = language.name, language.fetch
					scenario.run(s)
				})
			}
		})
	}
}
