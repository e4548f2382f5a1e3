package release

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// breaks lists the deliberate changes that can stop a release's programs from working. For example:
//
//	{release: "0.14.0", step: "Set a shorter drain", excuses: `^gateway --drain: the default is no longer 20s$`},
var breaks = []deliberateBreak{
	// The recorded responses in testdata/formats still show these. Their steps have been released.
	{release: "0.1.0", excuses: `^log > .* > Cache-Control > no-store is missing`},
	{release: "0.7.0", excuses: ` > subject was "\d+ ungelesene `},
	{release: "0.11.0", excuses: ` > longestPause was 518400, is 7776000$`},
	{release: "0.13.0", excuses: `scheduled\[\d+\] > type is missing`},
	{release: "0.13.0", excuses: ` > delete( the workspace)? > body > warnings\[0\] was "only the name and look are removed`},

	{release: "0.14.0", step: "Remove unknown parameters from your backend's writes", excuses: unknownParameters},
	{release: "0.14.0", step: "Name the workspace in removals"},
	{release: "0.14.0", step: "Set `HERALD_LIVE_LIMIT` to keep the old limit", excuses: oldLiveLimit},
	{release: "0.14.0", step: "Read inboxes with the scope `publish` or `support`", excuses: `^changing > inbox by the scope presence was 200, is 403$`},
	{release: "0.14.0", step: "Issue a new token after an erasure"},
	{release: "0.14.0", step: "Give each backend a `sub` of its own"},
	{release: "0.14.0", step: "Update the browser client, and call `reconnect()` after a login"},
	{release: "0.14.0", step: "Stop reading `q` from search results", excuses: searchQueryField},
	{release: "0.14.0", step: "Reconnect when your app rejects a cookie"},
	{release: "0.14.0", step: `Replace your "who am I" route`},
	{release: "0.14.0", step: "Let each node reach a majority of your Sentinels"},
	{release: "0.14.0", step: "Stop expecting a `Topic` on every Web Push", excuses: ` > push message > headers > Topic is missing`},
	{release: "0.14.0", step: "Turn on the append-only file for new deployments"},
	{release: "0.14.0", step: "Keep scheduled notifications in a repair"},
	{release: "0.14.0", step: "Expect a pause and a discard to cover webhook fallbacks"},
	{release: "0.14.0", step: "Leave room in Redis for fetched preferences"},
	{release: "0.14.0", step: "Resubscribe users instead of patching `email`"},
	{release: "0.14.0", step: "Set the preference `timezone` after removing a contact's zone"},
	{release: "0.14.0", step: "Give the events of one group the same kind"},
	{release: "0.14.0", step: "Respond with 422 where a custom channel's digest must fail"},
	{release: "0.14.0", step: "Pass the status on from `renew`"},
	{release: "0.14.0", step: "Send `viewers: false` to end a viewer"},
	{release: "0.14.0", step: "Expect the end of a live update's `ttl`"},
	{release: "0.14.0", step: "Reopen a viewer's event stream"},
	{release: "0.14.0", step: "Add a listener if a live page must ack notifications"},
	{release: "0.14.0", step: "Expect large integers as strings"},
	{release: "0.14.0", step: "Expect one failure for a digest", excuses: `sdk\.Failure: old is comparable, new is not$`},
	{release: "0.14.0", step: "Keep Redis 8 in Compose after a rollback"},
	{release: "0.14.0", step: "Install `herald-client` with Node.js 26"},
}

// searchQueryField matches the field q of a page of the inbox: in responses, in OpenAPI and in the client's types.
const searchQueryField = ` > body > q is missing|/inbox 200 application/json \.q (may be string )?is missing$|` +
	`(?s:\.Page>;\n.*'\{ changed: "q"; \}')`

// backendPaths matches the paths of the backends' routes, but not those of users, mail providers or unsubscribe links.
const backendPaths = `/((broadcasts|contacts|live|notifications|notify|presence|scheduled|sending|topics|users|workspaces)(/\S+)?|` +
	`sessions(/\{handle\})?|email/events)`

// unknownParameters matches the extras in the query of a backend's write, and in the body of one that takes none.
const unknownParameters = `^extras > (POST|PUT|PATCH) ` + backendPaths + ` > (client_id|from|locale|tenant|workspace_id) is missing$|` +
	`^extras > DELETE ` + backendPaths + ` > (actor|reason|requestId) is missing$`

// deliberateBreak is a change that users must prepare for.
type deliberateBreak struct {
	release string // the last release with the old behavior
	step    string // the heading of its step under "Upgrade steps" in the Unreleased section of CHANGELOG.md
	excuses string // a regular expression for the differences that the tests report; "" if they see none
}

// covers reports whether the break explains a difference between a release and the checkout.
func (b deliberateBreak) covers(r gatewaytest.Release, difference string) bool {
	hasOldBehavior := r.Version == b.release || r.Before(b.release)

	return hasOldBehavior && b.excuses != "" && regexp.MustCompile(b.excuses).MatchString(difference)
}

// unexcused returns the differences from a release that no break in the list explains.
func unexcused(list []deliberateBreak, r gatewaytest.Release, differences []string) []string {
	return slices.DeleteFunc(slices.Clone(differences), func(difference string) bool {
		return slices.ContainsFunc(list, func(b deliberateBreak) bool { return b.covers(r, difference) })
	})
}

// reportDifferences fails the test for each difference from a release that is not deliberate.
func reportDifferences(t *testing.T, r gatewaytest.Release, differences ...string) {
	t.Helper()

	for _, difference := range unexcused(breaks, r, differences) {
		t.Error(difference)
	}
}

// requireKept fails the test for everything that today lacks of a release's value, unless that is deliberate.
func requireKept(t *testing.T, r gatewaytest.Release, what string, old, today any) {
	t.Helper()

	reportDifferences(t, r, missing(what, old, today)...)
}

var (
	errUnknownRelease = errors.New("its release is not in releases.txt")
	errBadPattern     = errors.New("its pattern is invalid, or matches the empty string")
	errNoStep         = errors.New(`CHANGELOG.md has no such "####" heading under "Upgrade steps" in its Unreleased section`)
	errNoTiming       = errors.New(`its step must say "before the new program", "with the new program" or "after the new program"`)
)

var stepTiming = regexp.MustCompile(`(?i)\b(before|with|after)[\s*_]+the\s+new\s+program\b`)

// check returns what is wrong with a break. versions lists all releases, oldest first.
func (b deliberateBreak) check(versions []string, changelog string) error {
	if !slices.Contains(versions, b.release) {
		return errUnknownRelease
	}

	pattern, err := regexp.Compile(b.excuses)
	if err != nil || (b.excuses != "" && pattern.MatchString("")) {
		return errBadPattern
	}

	if b.release != versions[len(versions)-1] {
		return nil // its step has been released, and it excuses no difference from the last release
	}

	steps := section(section(changelog, "## Unreleased"), "### Upgrade steps")
	step := section(steps, "#### "+b.step)

	if step == "" {
		return errNoStep
	}

	if !stepTiming.MatchString(step) {
		return errNoTiming
	}

	return nil
}

var (
	headingMarks = regexp.MustCompile(`^(#+) `)
	codeFence    = regexp.MustCompile("^\\s*```")
)

// section returns the Markdown from a heading up to the next one of the same or a higher level. It returns "" if the
// heading is missing.
func section(markdown, heading string) string {
	level := strings.Index(heading, " ")

	var text strings.Builder
	inCode := false

	for line := range strings.Lines(markdown) {
		if codeFence.MatchString(line) {
			inCode = !inCode
		}

		marks := headingMarks.FindStringSubmatch(line)
		hasBegun := text.Len() > 0

		if hasBegun && !inCode && marks != nil && len(marks[1]) <= level {
			break
		}

		if hasBegun || (!inCode && strings.TrimSpace(line) == heading) {
			text.WriteString(line)
		}
	}

	return text.String()
}

func TestEveryBreakHasAnUpgradeStep(t *testing.T) {
	var versions []string
	for _, r := range gatewaytest.AllReleases(t) {
		versions = append(versions, r.Version)
	}

	changelog := readFile(t, top, "CHANGELOG.md")

	for _, b := range breaks {
		err := b.check(versions, changelog)
		if err != nil {
			t.Errorf("the break %q: %v", b.step, err)
		}
	}
}

func TestBreakWithoutACompleteStepIsRejected(t *testing.T) {
	changelog := strings.ReplaceAll(`# Changelog
## Unreleased
### Upgrade steps
Take each step before, with or after the new program.
#### Early
Do this **before** the new
program.
#### Vague
Do this before lunch.
#### Together
~~~sh
# a comment
#### Quoted
~~~
Set it together with the new program.
#### Late
After the new program runs, do this.
#### Empty
### Changed
#### Elsewhere
Do this with the new program.
## 2.0.0 - 2027-01-05
### Upgrade steps
#### Released
Do this with the new program.
`, "~~~", "```")

	for _, c := range []struct {
		deliberateBreak
		want error
	}{
		{deliberateBreak{"2.0.0", "Early", "^flag"}, nil},
		{deliberateBreak{"2.0.0", "Together", ""}, nil},
		{deliberateBreak{"2.0.0", "Late", ""}, nil},
		{deliberateBreak{"1.0.0", "Released", "^flag"}, nil},
		{deliberateBreak{"2.0.0", "Vague", ""}, errNoTiming},
		{deliberateBreak{"2.0.0", "Empty", ""}, errNoTiming},
		{deliberateBreak{"2.0.0", "Missing", ""}, errNoStep},
		{deliberateBreak{"2.0.0", "Ear", ""}, errNoStep},
		{deliberateBreak{"2.0.0", "", ""}, errNoStep},
		{deliberateBreak{"2.0.0", "Quoted", ""}, errNoStep},
		{deliberateBreak{"2.0.0", "Elsewhere", ""}, errNoStep},
		{deliberateBreak{"2.0.0", "Released", ""}, errNoStep},
		{deliberateBreak{"3.0.0", "Missing", "^flag"}, errUnknownRelease},
		{deliberateBreak{"2.0.0", "Early", "flag|"}, errBadPattern},
		{deliberateBreak{"2.0.0", "Early", "(flag"}, errBadPattern},
	} {
		got := c.check([]string{"1.0.0", "2.0.0"}, changelog)
		if !errors.Is(got, c.want) {
			t.Errorf("%+v: got %v, want %v", c.deliberateBreak, got, c.want)
		}
	}
}

func TestBreakExcusesOnlyItsOwnDifferences(t *testing.T) {
	list := []deliberateBreak{
		{release: "0.10.0", step: "Stop reading a", excuses: `^body > a is missing`},
		{release: "0.10.0", step: "Prepare for what no test sees"},
	}
	differences := missing("body", decode(`{"a":1,"b":2}`), decode(`{}`))

	for version, want := range map[string]string{
		"0.9.0":  "[body > b is missing, was 2]",
		"0.10.0": "[body > b is missing, was 2]",
		"0.11.0": "[body > a is missing, was 1 body > b is missing, was 2]",
	} {
		got := fmt.Sprint(unexcused(list, gatewaytest.Release{Version: version}, differences))
		if got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}

const oldLiveLimit = `^gateway --live-limit: the default is no longer 60000/1m$|` +
	` > headers > (Ratelimit-Policy > "live";q=60000;w=60|X-Ratelimit-Limit > 60000) is missing$`
