package box

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// features are what TestMeasureFeatures runs, with n as given and with ten times that.
var features = []struct {
	name    string
	n       int
	unit    string
	cluster bool
	run     func(d *deployment, n int)
}{
	{name: "devices", n: 1, unit: "devices", run: measureDevices},
	{name: "push", n: 1, unit: "browsers", run: measurePush},
	{name: "unsubscribe", n: 20, unit: "mutes and workspaces", run: measureUnsubscribe},
	{name: "bounces", n: 50, unit: "events", run: measureBounces},
	{name: "resends", n: 10, unit: "failed emails", run: measureResends},
	{name: "live", n: 100, unit: "users or resources", run: measureLive},
	{name: "import", n: 500, unit: "records", run: measureImport},
	{name: "backup", n: 10_000, unit: "notifications", run: measureBackup},
	{name: "inbox", n: 100, unit: "items", run: measureInbox},
	{name: "cluster", n: 100, unit: "items", cluster: true, run: measureInbox},
}

// TestMeasureFeatures prints what each operation costs at two sizes. The counts are Redis's own, so they include the
// gateway's background work, which the first row shows, and the loading of a script at its first use. A long round
// trip counts once for each 16 KiB that Redis reads.
func TestMeasureFeatures(t *testing.T) {
	if !*measure {
		t.Skip("needs -measure")
	}

	var report strings.Builder
	table := tabwriter.NewWriter(&report, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\n\tround trips\tcommands\tKB\tms")

	for _, feature := range features {
		t.Run(feature.name, func(t *testing.T) {
			var sizes [2][]cost
			for i, n := range []int{feature.n, 10 * feature.n} {
				t.Run(strconv.Itoa(n), func(t *testing.T) {
					d := newDeployment(t, feature.cluster)
					feature.run(d, n)
					sizes[i] = d.costs
				})
			}

			fmt.Fprintf(table, "%s (%d → %d %s)\t\t\t\t\n", feature.name, feature.n, 10*feature.n, feature.unit)
			for i := range min(len(sizes[0]), len(sizes[1])) {
				small, large := sizes[0][i], sizes[1][i]
				fmt.Fprintf(table, "  %s\t%d → %d\t%d → %d\t%.1f → %.1f\t%.1f → %.1f\n", small.operation,
					small.trips, large.trips, small.commands, large.commands,
					float64(small.bytes)/1000, float64(large.bytes)/1000, small.milliseconds, large.milliseconds)
			}
		})
	}

	check(t, table.Flush())
	t.Log(report.String())
}

type cost struct {
	operation              string
	trips, commands, bytes int
	milliseconds           float64
}

// deployment is a gateway with every channel, and the costs that were measured on it.
type deployment struct {
	t         *testing.T
	g         *gatewaytest.Gateway
	env       []string
	primaries []*redis.Client
	mail      *mailtest.Mock
	expo      *mobiletest.Expo
	costs     []cost
}

const eventsSecret = "0123456789abcdef-events"

func newDeployment(t *testing.T, cluster bool) *deployment {
	d := &deployment{t: t, mail: mailtest.StartMock(t, mailtest.MockOptions{}), expo: mobiletest.NewExpo(t)}

	var url string
	if cluster {
		c := redistest.StartCluster(t, 3, false)
		url = c.URL()
		for _, primary := range c.Primaries {
			d.primaries = append(d.primaries, primary.Client())
		}
	} else {
		server := redistest.StartAlone(t)
		url = server.URL()
		d.primaries = append(d.primaries, server.Client())
	}

	d.env = gatewaytest.Settings(url, gatewaytest.PatientWithRedis, "HERALD_PUSH_HOSTS=127.0.0.1",
		"HERALD_SMTP_URL=smtp://"+d.mail.Addr, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=http://127.0.0.1:1",
		"HERALD_EMAIL_RATE=off", "HERALD_FLOOD_LIMIT=off", "HERALD_EMAIL_EVENTS_SECRET="+eventsSecret,
		"HERALD_MOBILE_APPS_FILE="+mobiletest.AppsFile(t, map[string]map[string]any{"shop": d.expo.App()}))
	d.g = gatewaytest.Start(t, d.env...)

	return d
}

// totals returns what the primaries have done so far. CONFIG RESETSTAT would look like a restart to the gateway.
func (d *deployment) totals() (c cost) {
	for _, primary := range d.primaries {
		info, err := primary.InfoMap(d.t.Context(), "stats").Result()
		check(d.t, err)

		total := func(name string) int {
			n, _ := strconv.Atoi(info["Stats"]["total_"+name])
			return n
		}
		c.trips += total("reads_processed")
		c.commands += total("commands_processed")
		c.bytes += total("net_input_bytes") + total("net_output_bytes")
	}

	return c
}

// measure records an operation's cost, and leaves out the cost of reading the totals.
func (d *deployment) measure(operation string, run func()) {
	earlier := d.totals()
	before := d.totals()

	began := time.Now()
	run()
	took := time.Since(began)

	after := d.totals()
	d.costs = append(d.costs, cost{
		operation:    operation,
		trips:        after.trips - before.trips - len(d.primaries),
		commands:     after.commands - before.commands - len(d.primaries),
		bytes:        after.bytes - 2*before.bytes + earlier.bytes,
		milliseconds: took.Seconds() * 1000,
	})
}

// call sends a request such as `POST /live {"about":"a"}`, by default as the backend.
func (d *deployment) call(request string, header ...string) string {
	d.t.Helper()
	if header == nil {
		header = []string{gatewaytest.BearerKey}
	}

	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	response := d.g.Do(method, path, body, header...)
	if response.Status >= http.StatusBadRequest {
		d.t.Fatalf("%s %s: %d %.500s", method, path, response.Status, response.Body)
	}

	return response.Body
}

func (d *deployment) measureCall(operation, request string, header ...string) {
	d.t.Helper()
	d.measure(operation, func() { d.call(request, header...) })
}

// callEach sends n requests, in which # stands for their number.
func (d *deployment) callEach(n int, request string) {
	d.t.Helper()
	for i := range n {
		d.call(strings.ReplaceAll(request, "#", strconv.Itoa(i)))
	}
}

// numbered joins n copies of a text, in which # stands for their number.
func numbered(n int, text, separator string) string {
	copies := make([]string, n)
	for i := range copies {
		copies[i] = strings.ReplaceAll(text, "#", strconv.Itoa(i))
	}

	return strings.Join(copies, separator)
}

func asAna() string { return "Authorization: Bearer " + gatewaytest.UserToken("ana") }

const byEmail = `"message":{"title":"Hello"},"fallback":{"after":"1s","unless":"read","via":["email"]}`

// awaitRecords waits until a user's timeline has a text n times.
func (d *deployment) awaitRecords(user, text string, n int) {
	await.True(d.t, "the emails are recorded", func() bool {
		return strings.Count(d.call("GET /users/"+user+"/timeline?limit=100"), text) >= n
	})
}

func measureDevices(d *deployment, n int) {
	d.measure("nothing, for a tenth of a second", func() { time.Sleep(100 * time.Millisecond) })

	register := `POST /devices {"app":"shop","token":"ExponentPushToken[%d]"}`
	for i := range n {
		d.call(fmt.Sprintf(register, i), asAna())
	}

	d.measureCall("renew", fmt.Sprintf(register, 0), asAna())
	d.measureCall("register", fmt.Sprintf(register, n), asAna())
	d.measureCall("list", "GET /users/ana/devices")
	d.measureCall("delete all", "DELETE /users/ana/devices")

	for i := range n {
		d.call(fmt.Sprintf(register, i), asAna())
	}
	d.measureCall("log out", "POST /users/ana/logout") // its time includes a deliberate wait of up to a second
}

func measurePush(d *deployment, n int) {
	service := pushtest.Start(d.t)
	var browser string
	for range n {
		browser = service.Subscribe().Subscription
		d.call("POST /push/subscriptions "+browser, asAna())
	}

	click := fmt.Sprintf(`POST /push/read {"userId":"ana","subscription":%s,"id":%d}`, browser, d.g.Publish("ana", "1").ID)
	replacement := fmt.Sprintf(`POST /push/replacement {"userId":"ana","old":%s,"new":%s}`, browser, service.Subscribe().Subscription)

	d.measureCall("key", "GET /push/key", asAna())
	d.measureCall("renew", "POST /push/subscriptions "+browser, asAna())
	d.measureCall("click", click, d.g.Origin())
	d.measureCall("replace", replacement, d.g.Origin())
	d.measureCall("list", "GET /users/ana/push/subscriptions")
	d.measureCall("log out", "POST /users/ana/logout")
}

func measureUnsubscribe(d *deployment, n int) {
	d.call(`PUT /users/ana/contact {"email":"ana@example.com"}`)
	d.callEach(n, "PUT /users/ana/inbox/mutes/issue:#")
	d.callEach(n/2, `PUT /users/ana/preferences/workspaces/w# {"channels":{"news":{"email":true}}}`)
	d.call(`POST /notify {"userId":"ana","kind":"comment","workspace":"w0","about":"post:1",` + byEmail + `}`)
	d.awaitRecords("ana", `"sent"`, 1)

	link := regexp.MustCompile(`/email/unsubscribe[^>]+`).FindString(d.mail.Messages()[0])
	link = strings.Join(strings.Fields(link), "")
	form := "Content-Type: application/x-www-form-urlencoded"

	d.measureCall("show the page", "GET "+link, form)
	d.measureCall("one click", "POST "+link+" List-Unsubscribe=One-Click", form)
	d.measureCall("resubscribe", `POST /users/ana/resubscribe {"userAsked":true}`)
}

func measureBounces(d *deployment, n int) {
	d.callEach(n, `PUT /users/u#/contact {"email":"u#@example.com"}`)
	d.call(`POST /notify {"userIds":[` + numbered(n, `"u#"`, ",") + `],` + byEmail + `}`)
	for i := range n {
		d.awaitRecords(fmt.Sprint("u", i), `"sent"`, 1)
	}

	login := "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("herald:"+eventsSecret))
	report := func(operation, domain string) {
		event := `{"email":"u#@` + domain + `","event":"bounce","type":"bounce","status":"5.1.1","reason":"550 5.1.1 no such user"}`
		d.measureCall(operation, "POST /email/events/sendgrid ["+numbered(n, event, ",")+"]", login)
	}
	report("unknown addresses", "example.org")
	report("dead addresses", "example.com")
	report("the same again", "example.com")
}

func measureResends(d *deployment, n int) {
	d.mail.Apply(mailtest.Rule{Verb: ".", Reply: "554 5.7.1 rejected as spam"}, "")
	d.call(`PUT /users/ana/contact {"email":"ana@example.com"}`)
	d.callEach(n-1, `POST /notify {"userId":"ana",`+byEmail+`}`)
	last := d.g.PublishBody(`{"userId":"ana",` + byEmail + `}`)
	d.awaitRecords("ana", "rejected as spam", n)

	d.call("POST /sending/pause") // so that only the requests count
	d.measureCall("one", fmt.Sprintf(`POST /users/ana/notifications/%d/resend {"via":["email"]}`, last.ID))

	d.g.URL = d.g.AdminURL
	d.measureCall("all that were missed", "POST /resend-missed.json?user=ana {}", "Herald-Key: "+gatewaytest.Key)
}

func measureLive(d *deployment, n int) {
	users := numbered(n, `"u#"`, ",")
	d.callEach(n, `POST /live/access {"about":"post:#","allow":["ana"]}`)
	d.call(`POST /live {"about":"queue","message":0}`)

	d.measureCall("allow users", `POST /live/access {"about":"queue","allow":[`+users+`]}`)
	d.measureCall("update", `POST /live {"about":"queue","message":1}`)
	d.measureCall("get", "GET /live?about=queue")
	d.measureCall("deny users", `POST /live/access {"about":"queue","deny":[`+users+`]}`)
	d.measureCall("delete", "DELETE /live?about=queue")
	d.measureCall("deny a user every resource", "DELETE /users/ana/live")
}

func measureImport(d *deployment, n int) {
	file := filepath.Join(d.t.TempDir(), "records.jsonl")
	sentAt := time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)

	for _, record := range [][2]string{
		{"notification", `"userId":"u#","sentAt":"` + sentAt + `","message":{"title":"Hello"}`},
		{"contact", `"userId":"u#","contact":{"email":"u#@example.com"}`},
		{"member", `"userId":"u#","topic":"project:#"`},
		{"mutes", `"userId":"u#","field":"acme\tissue:17","value":"1767225600000"`},
		{"workspace", `"id":"w#","workspace":{"name":"Acme"}`},
		{"preferences", `"userId":"u#","preferences":{"muted":["tips"]}`},
		{"workspacePreferences", `"userId":"u#","workspace":"w#","preferences":{"muted":["news"]}`},
	} {
		lines := numbered(n, `{"type":"`+record[0]+`",`+record[1]+"}", "\n")
		check(d.t, os.WriteFile(file, []byte(`{"type":"herald","version":1}`+"\n"+lines+"\n"+`{"type":"end"}`), 0o600))
		d.measure(record[0], func() { command(d.t, d.env, 0, "Imported", "import", file) })
	}

	d.measure("export all", func() { command(d.t, d.env, 0, "Exported", "export", file) })
	d.measure("import that again", func() { command(d.t, d.env, 0, "Imported", "import", file) })
	d.measure("export --repair", func() { command(d.t, d.env, 0, "Exported", "export", "--repair", file) })
	d.measure("import --repair", func() { command(d.t, d.env, 0, "", "import", "--repair", file) })
}

// measureBackup has only times and the file's size, because the commands copy files and start a Redis of their own.
func measureBackup(d *deployment, n int) {
	env := settings(d.t, d.t.TempDir(), "redis-server")
	d.g = gatewaytest.Start(d.t, env...)
	d.primaries = nil
	d.callEach(n/1000, `POST /notify {"userIds":[`+numbered(1000, `"u#"`, ",")+`],"message":{"title":"Number #"}}`)

	file := filepath.Join(d.t.TempDir(), "herald.rdb")
	d.measure("backup", func() { command(d.t, env, 0, "Backed up", "backup", file) })
	d.costs[0].bytes = len(bytesOf(d.t, file))

	d.measure("restore", func() { command(d.t, env, 0, "", "restore", file, "--data", d.t.TempDir()) })
}

func measureInbox(d *deployment, n int) {
	d.callEach(n-1, `POST /notify {"userId":"ana","workspace":"acme","kind":"comment","about":"post:#","message":{"title":"Number #"}}`)
	last := d.g.Publish("ana", "1")

	d.measureCall("first badge", "GET /inbox/counts", asAna())
	d.measureCall("a workspace's badge", "GET /inbox/counts?workspace=acme", asAna())
	d.measureCall("page", "GET /inbox?before=&limit=20", asAna())
	d.measureCall("mark one", fmt.Sprintf(`POST /inbox/state {"id":%d,"read":true}`, last.ID), asAna())
	d.measureCall("mark all", fmt.Sprintf(`POST /inbox/read {"upTo":%d}`, last.ID), asAna())
	d.measureCall("publish to as many users", `POST /notify {"userIds":[`+numbered(n, `"u#"`, ",")+`],"message":1}`)
}
