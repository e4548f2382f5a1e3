package waiting

import (
	"bufio"
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

const tableKinds = `[
	{"kind": "locked", "locked": true},
	{"kind": "required", "lockedChannels": ["webpush", "mobile", "sms", "email", "webhook"]}
]`

// variants has the fields of a notification for each column of the page's second table.
var variants = map[string]string{
	"ordinary":                `"kind":"plain"`,
	"`\"urgency\": \"high\"`": `"kind":"plain","urgency":"high"`,
	"`\"locked\": true`":      `"kind":"locked"`,
	"`lockedChannels`":        `"kind":"required"`,
}

// channelColumns has the column of each channel.
var channelColumns = map[string]string{"webpush": "Push", "mobile": "Push", "sms": "Custom channel", "email": "Email", "webhook": "Webhook"}

// settings has the preferences that turn each row's setting on, and off again. Some rows need more; see begin.
var settings = map[string][2]string{
	"None":                        {},
	"A muted resource":            {},
	"The inbox's switch is off":   {`{"channels":{"*":{"inbox":false}}}`, `{"channels":{"*":{"inbox":true}}}`},
	"The channel's switch is off": {switches(false), switches(true)},
	"Quiet hours":                 {`{"quietHours":{"from":"10:00","to":"20:00","timezone":"UTC"}}`},
	"A pause":                     {pausedUntil(sunday.Add(day))},
	"A paused day":                {`{"pausedDays":["sun"]}`},
	"A daily or weekly schedule":  {`{"emailSchedule":{"*":"daily"}}`},
	"An email interval":           {`{"emailSchedule":{"*":"1h"}}`},
	"The flood limit":             {},
	operatorsPause:                {},
}

const operatorsPause = "The operator's pause"

func switches(on bool) string {
	return fmt.Sprintf(`{"channels":{"*":{"webpush":%t,"mobile":%[1]t,"sms":%[1]t,"email":%[1]t,"webhook":%[1]t}}}`, on)
}

var link = regexp.MustCompile(`\[(.*)\]\(.*\)`)

// readTables returns the cells of each table on the page, by row and then by column.
func readTables(t *testing.T) (tables []map[string]map[string]string) {
	page, err := os.ReadFile("../../docs/reference/holding-messages.md")
	if err != nil {
		t.Fatal(err)
	}

	var columns []string

	for line := range strings.Lines(string(page)) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")

		switch {
		case !strings.HasPrefix(line, "| "):
		case cells[0] == "Setting":
			columns = cells
			tables = append(tables, map[string]map[string]string{})
		default:
			row := map[string]string{}
			for i, cell := range cells[1:] {
				row[columns[i+1]] = cell
			}

			tables[len(tables)-1][link.ReplaceAllString(cells[0], "$1")] = row
		}
	}

	return tables
}

// A trial is one user, who has one row's setting and gets one variant of a notification.
type trial struct {
	user, row, variant string
	want               map[string]string

	receivers []string
}

// trialsOf returns a trial for each row of the first table, and for each cell of the second.
func trialsOf(t *testing.T) (trials []*trial) {
	tables := readTables(t)
	if len(tables) != 2 || len(tables[0]) != len(settings) || len(tables[1]) != len(settings)-1 {
		t.Fatalf("the page has other tables than the test knows: %v", tables)
	}

	for row, ordinary := range tables[0] {
		trials = append(trials, &trial{row: row, variant: "ordinary", want: ordinary})

		for variant, exempt := range tables[1][row] {
			want := maps.Clone(ordinary)
			for column := range want {
				if exempt == "All" || strings.Contains(strings.ToLower(exempt), strings.ToLower(column)) {
					want[column] = tables[0]["None"][column]
				}
			}

			trials = append(trials, &trial{row: row, variant: variant, want: want})
		}
	}

	for i, one := range trials {
		one.user = fmt.Sprint("user", i)
	}

	return trials
}

func TestEveryCellOfWhatHoldsAMessageBack(t *testing.T) {
	for name, operatorPauses := range map[string]bool{"users' settings": false, operatorsPause: true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			trials := slices.DeleteFunc(trialsOf(t), func(one *trial) bool { return (one.row == operatorsPause) != operatorPauses })
			d := start(t, site.Options{SMS: true, KindsFile: tableKinds, Env: []string{"HERALD_FLOOD_LIMIT=1/1h"}})

			for _, one := range trials {
				one.begin(d)
			}
			d.Settle()

			if operatorPauses {
				d.Hold()
			}

			got := map[*trial]map[string]string{}
			for _, one := range trials {
				got[one] = one.publish(d)
			}

			d.Settle()
			atOnce := d.Received()

			d.Release()
			for _, one := range trials {
				d.call("PATCH", "/users/"+one.user+"/preferences", cmp.Or(settings[one.row][1], "{}"))
			}
			d.pass(2*day + 10*time.Hour)
			d.Settle()

			for _, one := range trials {
				one.check(t, got[one], atOnce, d.Received())
			}
		})
	}
}

// begin gives the user a receiver on each channel, and turns the row's setting on.
func (r *trial) begin(d deployment) {
	path := "/users/" + r.user
	r.receivers = []string{r.user, r.user + "@example.com", d.AddBrowser(r.user), d.AddPhone(r.user)}

	d.call("PUT", path+"/contact", `{"email":"`+r.user+`@example.com"}`)
	d.call("PATCH", path+"/preferences", `{"linked":{"sms":{}}}`)
	d.call("PATCH", path+"/preferences", cmp.Or(settings[r.row][0], "{}"))

	switch r.row {
	case "A muted resource":
		d.call("PUT", path+"/inbox/mutes/issue:1", "")
	case "The flood limit":
		r.send(d, "The first", onEveryChannel)
	}
}

const onEveryChannel = `"fallback":{"after":1,"unless":"read","via":["webpush","mobile","sms","email","webhook"]}`

func (r *trial) send(d deployment, message, more string) {
	d.call("POST", "/notify", fmt.Sprintf(`{"userId":%q,"about":"issue:1","message":%q,%s,%s}`, r.user, message, variants[r.variant], more))
}

// publish sends an ephemeral and a stored notification, and returns the cells that an open page can tell.
func (r *trial) publish(d deployment) map[string]string {
	stream := openStream(d, r.user, "&quiet=1")
	defer stream.close()

	r.send(d, "The event", `"ephemeral":true`)
	r.send(d, "The notification", onEveryChannel)

	got := map[string]string{"Inbox": "Skipped", "Toast": "Skipped", "Ephemeral event": "Skipped"}

	for _, frame := range stream.readAll() {
		quiet := strings.Contains(frame, `"quiet":true`)

		switch {
		case strings.Contains(frame, "The event") && quiet:
			got["Ephemeral event"] = "Silent"
		case strings.Contains(frame, "The event"):
			got["Ephemeral event"] = "Sent"
		case strings.Contains(frame, "The notification") && !quiet:
			got["Toast"] = "Shown"
		}
	}

	if strings.Contains(string(d.call("GET", "/users/"+r.user+"/inbox", "").Body), "The notification") {
		got["Inbox"] = "Stored"
	}

	return got
}

func (r *trial) check(t *testing.T, got map[string]string, atOnce, inTheEnd []site.Message) {
	for column, cell := range got {
		if cell != r.want[column] {
			t.Errorf("%s, %s, %s: the page says %q, but it is %q", r.row, r.variant, column, r.want[column], cell)
		}
	}

	for channel, column := range channelColumns {
		isOurs := func(m site.Message) bool {
			return m.Channel == channel && slices.Contains(r.receivers, m.To) && strings.Contains(m.Text, "The notification")
		}

		cell := "Skipped"
		if slices.ContainsFunc(atOnce, isOurs) {
			cell = "Sent"
		} else if slices.ContainsFunc(inTheEnd, isOurs) {
			cell = "Waits"
		}

		if cell != r.want[column] {
			t.Errorf("%s, %s, %s: the page says %q, but it is %q", r.row, r.variant, channel, r.want[column], cell)
		}
	}
}

// A stream is a user's connection for server-sent events.
type stream struct {
	d     deployment
	user  string
	lines *bufio.Scanner
	close func() error

	hello string
}

func openStream(d deployment, user, query string) *stream {
	d.t.Helper()

	response, err := http.Get(d.URL() + "/events?token=" + d.Token(user) + query)
	if err != nil {
		d.t.Fatal(err)
	}

	s := &stream{d: d, user: user, lines: bufio.NewScanner(response.Body), close: response.Body.Close}
	frames := s.readUntil(`"type":"hello"`)
	s.hello = frames[len(frames)-1]

	return s
}

func (s *stream) readUntil(text string) (frames []string) {
	s.d.t.Helper()

	for s.lines.Scan() {
		frames = append(frames, s.lines.Text())
		if strings.Contains(s.lines.Text(), text) {
			return frames
		}
	}

	s.d.t.Fatalf("the stream has ended without %s: %q", text, frames)

	return nil
}

// readAll returns the frames so far. It sends a change of preferences, which nothing holds back, to mark their end.
func (s *stream) readAll() []string {
	s.d.call("PATCH", "/users/"+s.user+"/preferences", `{"digestAt":"09:00"}`)

	return s.readUntil(`"digestAt"`)
}
