package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/net/listen"
	"herald/internal/notify"
	"herald/internal/operate/explain"
)

// explainCommand is `gateway explain`. It asks a running gateway with an API key, or reads the data itself.
type explainCommand struct {
	User         string `arg:"" help:"The user's ID, or the email address of their contact. You can paste an address as it appears in a log or a mail program."`
	Notification string `arg:"" optional:"" help:"The ID of a notification, a scheduled notification or a broadcast, or an approximate time in UTC such as '2026-01-31 09:30:00'. Without it, the command explains the last 20 notifications."`
	Before       string `name:"before" env:"-" placeholder:"ID" help:"List the notifications that are older than the one with this ID."`
	APIKey       string `name:"api-key" env:"-" placeholder:"SECRET" help:"An API key with the \"timeline\" or \"support\" scope. The default is the first suitable key in HERALD_API_KEYS. You need none with REDIS_URL or --data, or for the demo's gateway."`
	JSON         bool   `name:"json" env:"-" help:"Print the explanation as JSON."`

	checked bool // Config.Check has passed
}

// Help implements kong.HelpProvider.
func (explainCommand) Help() string {
	return `The command shows what happened to a user's notifications, and what you can do about it. It needs one of these: a gateway that runs on this machine, --admin-listen, REDIS_URL or --data.

With --admin-listen, it asks the gateway at that address. With --data or REDIS_URL, it asks a gateway on this machine that uses the same data. If you give none of the three, it asks the first gateway that it finds on this machine.

A gateway responds only to an API key. If you have no suitable key, or no gateway is running, the command reads the data in --data or REDIS_URL itself. So run it with the same settings as your gateways.`
}

// explainTimeout is longer than a gateway takes to ask the others and to search Redis.
const explainTimeout = 10 * time.Second

// run asks the gateway at --admin-listen, or else one that uses --data or REDIS_URL, or else any on this
// machine or in this container. It returns the exit code: 1 without a response, 2 for a bad id, key or setting.
func (x explainCommand) run(cfg *app.Config, w io.Writer) int {
	if cfg.Data != "" && !cfg.Flagged("admin-listen") {
		return x.runOnData(cfg, w)
	}

	if cfg.AdminListen == "off" {
		return x.readDirectly(cfg, errors.New("--admin-listen (HERALD_ADMIN_LISTEN) is off: give a gateway's address"), w)
	}

	given := cfg.Flagged("admin-listen") || cfg.Variable("HERALD_ADMIN_LISTEN") != ""
	if hasRedis(cfg) && !given {
		if err := cfg.Check(); err != nil {
			return complain(fmt.Errorf("%w; correct that, or name a gateway with --admin-listen", err), 2)
		}
		x.checked = true
		return x.runOnRedis(cfg, w)
	}

	var gateways []record
	if !given {
		gateways = runningAdmins()
	}
	cfg.AdminListen = strings.TrimSuffix(strings.TrimPrefix(cfg.AdminListen, "http://"), "/") // as the dashboard has it
	gateways = append(gateways, record{Admin: cfg.AdminListen})

	return x.askEach(cfg, gateways, nil, w)
}

func hasRedis(cfg *app.Config) bool {
	return cfg.RedisURL != "" || cfg.Variable("REDIS_URL_FILE") != "" || cfg.Flagged("redis-url-file")
}

// runOnRedis asks a gateway on this machine that uses REDIS_URL. If there is none, it reads Redis itself.
func (x explainCommand) runOnRedis(cfg *app.Config, w io.Writer) int {
	gateways := slices.DeleteFunc(runningAdmins(), func(r record) bool { return r.Redis != cfg.RedisName() })
	samePrefix := slices.DeleteFunc(slices.Clone(gateways), func(r record) bool { return r.KeyPrefix != cfg.KeyPrefix })

	// Without a prefix here, the gateway may have got one as a flag.
	if len(samePrefix) > 0 || cfg.KeyPrefix != "" {
		gateways = samePrefix
	}
	if len(gateways) > 0 {
		cfg.KeyPrefix = gateways[0].KeyPrefix // in case the gateway wants a key, and the command reads Redis itself
		return x.askEach(cfg, gateways, nil, w)
	}

	return x.visit(cfg, w)
}

// readDirectly explains from --data or REDIS_URL. If there is neither, it reports why no gateway could be asked.
func (x explainCommand) readDirectly(cfg *app.Config, whyNoGateway error, w io.Writer) int {
	if cfg.Data == "" && !hasRedis(cfg) {
		return complain(fmt.Errorf("%w, or run the command with the gateway's REDIS_URL or --data", whyNoGateway), 2)
	}

	if !x.checked {
		err := cfg.Check()
		if err != nil {
			return complain(err, 2)
		}
	}

	return withData(cfg, false, func(cfg *app.Config) int { return x.visit(cfg, w) })
}

// visit explains with a gateway inside this process, which needs no key.
func (x explainCommand) visit(cfg *app.Config, w io.Writer) int {
	redis.SetLogger(redisLog{newLog(cfg)})

	transport, end, err := commands.Visit(cfg)
	if err != nil {
		return complain(err, 1)
	}
	defer end()

	self := record{Admin: inProcess, Redis: cfg.RedisName(), KeyPrefix: cfg.KeyPrefix}
	return x.askEach(cfg, []record{self}, transport, w)
}

// inProcess stands for the address of commands.Visit's listener.
const inProcess = "localhost:0"

// describe names the source of a timeline.
func (r record) describe() string {
	if r.Admin == inProcess {
		return storeName(r.Redis, r.KeyPrefix) + ", with this command's settings"
	}

	name := "the gateway at " + listen.Dialable(r.Admin)
	if r.Redis != "" {
		name += ", which uses " + storeName(r.Redis, r.KeyPrefix)
	}
	return name
}

// storeName adds the key prefix, if there is one, to Config.RedisName.
func storeName(redisName, keyPrefix string) string {
	if keyPrefix == "" {
		return redisName
	}
	return fmt.Sprintf("%s, key prefix %q", redisName, keyPrefix)
}

// key returns "" if there is none.
func (x explainCommand) key(cfg *app.Config) string {
	key, _, _ := remoteFlags{APIKey: x.APIKey}.key(cfg, []string{"timeline", "support"})
	return key
}

// askEach prints the response of the first listener that has one, and returns the exit code. A nil transport
// uses the network.
func (x explainCommand) askEach(cfg *app.Config, gateways []record, transport *http.Transport, w io.Writer) int {
	key := ""
	if transport == nil {
		key = x.key(cfg)
		transport = &http.Transport{DisableKeepAlives: true} // without a proxy
	}
	var failed error
	for _, gateway := range gateways {
		body, status, err := x.askByIDOrAddress(transport, gateway.Admin, key)
		switch {
		case errors.Is(err, errNoSingleUser):
			return complain(fmt.Errorf("%w (asked %s)", err, gateway.describe()), 2)
		case errors.Is(err, errNeedsKey):
			return x.readDirectly(cfg, fmt.Errorf("asked %s: %w", gateway.describe(), err), w)
		case err != nil:
			failed = errors.Join(failed, err)
		case status != http.StatusOK:
			return complain(fmt.Errorf("%s (asked %s)", printable(strings.TrimSpace(string(body))), gateway.describe()), 2)
		default:
			if err := x.print(body, x.askLabels(transport, gateway.Admin, key), w); err != nil {
				return complain(err, 1)
			}
			note("Asked %s.", gateway.describe())
			return 0
		}
	}

	// A node's own settings name its listener, but that node may be down.
	if gateways[0].Admin != inProcess && hasRedis(cfg) && !cfg.Flagged("admin-listen") {
		return x.readDirectly(cfg, failed, w)
	}

	return complain(fmt.Errorf("%w; name the operators' listener of a running gateway with --admin-listen", failed), 1)
}

var errNeedsKey = errors.New("it needs an API key: give one with the scope timeline or support in --api-key or HERALD_API_KEYS")

// runningAdmins returns the gateways that run here and have an admin listener.
func runningAdmins() (gateways []record) {
	for _, dir := range runtimeDirs() {
		_ = eachRecord(dir, func(r record) {
			if r.Admin != "" {
				gateways = append(gateways, r)
			}
		})
	}
	return gateways
}

func (x explainCommand) ask(transport *http.Transport, address, key string) (body []byte, status int, _ error) {
	query := url.Values{"user": {x.User}, "notification": {x.Notification}, "before": {x.Before}}
	req, err := http.NewRequest(http.MethodGet, "http://"+listen.Dialable(address)+"/explain.json?"+query.Encode(), nil)
	if err != nil {
		return nil, 0, err
	}

	return x.send(transport, req, address, key)
}

func (x explainCommand) send(transport *http.Transport, req *http.Request, address, key string) (body []byte, status int, _ error) {
	client := http.Client{Timeout: explainTimeout, Transport: transport}
	req.Host = "localhost" // the listener checks the names that browsers ask for
	if x.APIKey != "" || req.Method == http.MethodPost {
		req.Header.Set("Herald-Key", key)
	} else if key != "" { // it may be another deployment's, which the listener then ignores
		req.Header.Set("Authorization", "Bearer "+key)
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, 0, fmt.Errorf("no gateway responds at %s: %w", address, app.Cause(err))
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode == http.StatusForbidden && x.APIKey == "" && address != inProcess {
		return nil, resp.StatusCode, errNeedsKey
	}

	body, err = io.ReadAll(resp.Body)
	if err == nil && !slices.Contains([]int{http.StatusOK, http.StatusBadRequest, http.StatusForbidden, http.StatusTooManyRequests}, resp.StatusCode) {
		err = fmt.Errorf("what listens at %s is not a gateway, or is an older version: it responds with %s", address, resp.Status)
	}
	return body, resp.StatusCode, err
}

func (x explainCommand) print(body []byte, labels channelLabels, w io.Writer) error {
	if x.JSON {
		_, err := controlEscaper{w}.Write(body)
		return err
	}
	var text string
	if x.Notification != "" {
		var a explain.Answer
		if err := json.Unmarshal(body, &a); err != nil {
			return err
		}
		labels.applyTo(&a)
		text = answerText(a)
	} else {
		var u explain.User
		if err := json.Unmarshal(body, &u); err != nil {
			return err
		}
		for i := range u.Notifications {
			labels.applyTo(&u.Notifications[i])
		}
		if u.Lead != nil {
			u.Lead.Text, u.Lead.Advice = labels.inSentence(u.Lead.Text), labels.inSentence(u.Lead.Advice)
		}
		text = userText(u)
	}
	_, err := io.WriteString(w, text)
	return err
}

// answerText has the cause in the first line, and what to do below it.
func answerText(a explain.Answer) string {
	var s screen
	about := ""
	if !a.At.IsZero() && a.ID != 0 {
		about = stamp(a.At) + "  " + heading(a)
	}
	writeAnswer(&s, "", about, a)
	return s.String()
}

func stamp(at time.Time) string { return at.UTC().Format(time.DateTime + " UTC") }

func writeAnswer(s *screen, indent, about string, a explain.Answer) {
	s.line("%s%s: %s", indent, a.Cause, a.Text)
	lines := slices.Concat([]string{about}, moment("delivered", a.DeliveredAt), moment("read", a.ReadAt),
		a.Channels.Lines(), messageID(a), attachmentLines(a.Attachments), []string{a.Note})
	for _, line := range lines {
		if line != "" {
			s.line("%s  %s", indent, line)
		}
	}
	if a.Advice != "" {
		s.line("%s  → %s", indent, a.Advice)
	}
}

// messageID returns a line with the Message-ID of a notification's e-mail, or none.
func messageID(a explain.Answer) []string {
	if a.Channels == nil || (*a.Channels)["email"].MessageID == "" {
		return nil
	}

	return []string{"Message-ID: " + (*a.Channels)["email"].MessageID}
}

// attachmentLines returns a line for each file of a notification's email. files may be nil.
func attachmentLines(files *[]explain.Attachment) (lines []string) {
	if files == nil {
		return nil
	}

	for _, file := range *files {
		lines = append(lines, "attachment: "+joined(file.Name, fmt.Sprint(file.Bytes, " bytes")))
	}

	return lines
}

// writeEarlierEvents folds the other rows of a group into a line, and the messages that were attempted for them.
func writeEarlierEvents(s *screen, events []explain.Answer) {
	if len(events) == 0 {
		return
	}

	s.line("  earlier events of its group on this page: %d", len(events))

	var lines []string
	for _, a := range events {
		attempted := maps.Clone(*cmp.Or(a.Channels, &explain.Steps{}))
		maps.DeleteFunc(attempted, func(_ string, step explain.Step) bool {
			return step.State != explain.Sent && step.State != explain.Failed
		})

		for _, line := range slices.Concat(attempted.Lines(), messageID(a)) {
			if !slices.Contains(lines, line) {
				lines = append(lines, line)
				s.line("    %d, %s", a.ID, line)
			}
		}
	}
}

// moment returns a line about a time in Unix ms, or none for nil.
func moment(what string, at *int64) []string {
	if at == nil {
		return nil
	}
	return []string{what + " at " + stamp(time.UnixMilli(*at))}
}

func heading(a explain.Answer) string {
	id := "not stored"
	if a.ID != 0 {
		id = fmt.Sprint(a.ID)
	}

	return joined(id, a.Kind, labelsText(named(a.Workspace, a.WorkspaceName), a.About, a.Ref), a.Title)
}

// named returns a workspace's name with its id, which requests need.
func named(workspace, name string) string {
	if name == "" {
		return workspace
	}

	return name + " (" + workspace + ")"
}

func labelsText(workspace, about, ref string) string {
	var parts []string
	for _, label := range [][2]string{{"workspace", workspace}, {"about", about}, {"ref", ref}} {
		if label[1] != "" {
			parts = append(parts, label[0]+" "+label[1])
		}
	}

	return joined(parts...)
}

func compactJSON(document any) []byte {
	text, _ := json.Marshal(document) // it was decoded from JSON

	return text
}

// joined leaves out the empty parts.
func joined(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ")
}

// userText begins with the summary. It lists the scheduled and recent notifications, the newest first,
// and then repairs and what happened to connections.
func userText(u explain.User) string {
	var s screen
	event := func(at time.Time, text string) {
		s.line("")
		s.line("%s  %s", stamp(at), text)
	}
	scheduled := func(at time.Time, text string) {
		s.line("")
		s.line("scheduled for %s  %s", stamp(at), text)
	}
	advised := func(text, advice string) {
		s.line("%s", text)
		if advice != "" {
			s.line("  → %s", advice)
		}
	}

	if u.Summary != nil && u.Known {
		advised(u.Summary.Email.Text, u.Summary.Email.Advice)
	}
	s.line("%s", u.Text)
	if u.Lead != nil {
		advised("The newest failure: "+u.Lead.Text, u.Lead.Advice)
	}

	if u.Contact != nil {
		s.line("Email: %s", u.Contact.Email)
		if b := u.Contact.Bounced; b != nil {
			s.line("  %s", joined("bounced and suppressed since "+stamp(time.UnixMilli(b.At)), b.Detail))
		}
	}
	if u.Stored != nil {
		s.line("Preferences: %s", compactJSON(u.Stored))
	}
	for _, id := range slices.Sorted(maps.Keys(u.Workspaces)) {
		s.line("Preferences in the workspace %s: %s", named(id, u.WorkspaceNames[id]), compactJSON(u.Workspaces[id]))
	}
	if u.MoreWorkspaces {
		s.line("The user has preferences in further workspaces.")
	}
	for _, thing := range u.Mutes {
		s.line("Muted: %s", labelsText(named(thing.Workspace, u.WorkspaceNames[thing.Workspace]), thing.About, ""))
	}
	if u.MoreMutes {
		s.line("GET /users/<id>/inbox/mutes lists the older mutes.")
	}
	if u.Note != "" {
		s.line("%s", u.Note)
	}
	for _, later := range slices.Backward(u.Scheduled) {
		scheduled(later.At, joined(later.ID, later.Kind, labelsText(named(later.Workspace, later.WorkspaceName), later.About, later.Ref), later.Title))
		s.line("  %s: It is not due yet, and will be published at %s.", explain.Scheduled, stamp(later.At))

		for _, line := range attachmentLines(later.Attachments) {
			s.line("    %s", line)
		}
	}

	groups := map[notify.ID][]explain.Answer{}
	for _, a := range u.Notifications {
		groups[a.Group] = append(groups[a.Group], a)
	}

	for _, a := range u.Notifications {
		if a.Group != 0 && groups[a.Group][0].ID != a.ID {
			continue
		}

		if a.Cause == explain.Scheduled {
			scheduled(a.At, heading(a))
		} else {
			event(a.At, heading(a))
		}
		writeAnswer(&s, "  ", "", a)
		if a.Group != 0 {
			writeEarlierEvents(&s, groups[a.Group][1:])
		}
	}
	if u.Next != nil {
		s.line("")
		s.line("For older ones add --before %d", *u.Next)
	}
	for _, c := range slices.Concat(u.Repairs, u.Connections) {
		event(c.At, c.Text)
	}
	return s.String()
}
