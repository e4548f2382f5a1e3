package release

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// scene is what one user and the backend do. It states almost no expectation: the release's own
// responses are the expectation. The function that play returns, if any, runs after the gateway has
// been replaced.
type scene struct {
	name string // also the user's id
	play func(*player) (later func())
}

// stage is what the scenes of one play share.
type stage struct {
	release  gatewaytest.Release // whose features and settings are used
	program  string
	settings []string
	g        *gatewaytest.Gateway
	other    *gatewaytest.Gateway // if it runs beside g, it has the WebSockets
	users    []string             // of all scenes
	redis    redis.UniversalClient
	ownRedis []redis.UniversalClient // of the scenes that need one
	backend  *backend
	served   []string // method and path of each request that succeeded
	extras   *extras  // nil: requests are sent as the scenes write them
}

// player records one scene.
type player struct {
	*stage
	t     *testing.T
	user  string
	steps map[string]any
	names map[string]string // stand for ids and secrets, which differ from play to play
}

// recording is the outcome of a play.
type recording struct {
	scenes map[string]any // scene → step → JSON value
	served []string
}

// play runs the scenes with one gateway, replaces it with another one on the same data, and runs
// their later parts.
func play(t *testing.T, r gatewaytest.Release, topology redistest.Topology, run run) recording {
	s := &stage{release: r, backend: startBackend(t)}
	scenes := run.scenes()
	for _, scene := range scenes {
		s.users = append(s.users, scene.name)
	}

	if run.all {
		s.extras = newExtras(t)
	}

	// A new deployment's retention differs between releases. The second gateway must remember this one.
	firstSettings := []string{"HERALD_LOG_RETENTION=7d"}
	if run.storage == sharedRedis {
		s.startRedis(t, topology)
	} else {
		s.useNewDataDirectory(t)
	}

	if run.beside {
		s.start(t, run.second, firstSettings...)
	}
	other := s.g
	s.start(t, run.first, firstSettings...)
	s.other = other

	var players []*player
	var later []func()
	for _, scene := range scenes {
		p := &player{stage: s, t: t, user: scene.name, steps: map[string]any{}, names: map[string]string{}}
		players = append(players, p)
		if f := scene.play(p); f != nil {
			later = append(later, f)
		}
	}

	if !run.beside {
		s.g.CloseIdleConnections()
		s.g.Stop()
	}

	all := map[string]any{}
	switch run.storage {
	case sharedRedis:
		keys := map[string]any{}
		for _, rdb := range append(s.ownRedis, s.redis) {
			maps.Copy(keys, documentedKeys(t, r, rdb))
		}
		all["Redis keys"] = keys
	case backupFile:
		s.backUpAndRestore(t, run.first, run.second)
	}

	s.backend.replaced.Store(true)
	if run.beside {
		s.program = run.second
		s.g, s.other = s.other, s.g
	} else {
		s.start(t, run.second)
	}

	for _, f := range later {
		f()
	}
	for _, p := range players {
		all[p.user] = p.generalize("", p.steps)
	}
	if s.extras != nil {
		all["extras"] = s.extras.accepted()
	}

	return recording{all, s.served}
}

// scenes returns those that the run can play.
func (run run) scenes() []scene {
	scenes := slices.Concat(historyScenes, repairScenes, audienceScenes, outcomeScenes, deliveryScenes, thingScenes, readerScenes,
		supportScenes, floodScenes, emailScenes(), stepScenes(), bookingScenes(), logoutScenes, fairnessScenes, orderScenes,
		liveScenes, countingScenes, storedScenes)
	if run.all {
		scenes = slices.Concat(wireScenes, operatingScenes, programScenes, scenes)
	}

	if run.storage != sharedRedis {
		scenes = slices.DeleteFunc(scenes, func(s scene) bool { return slices.Contains(scenesWithMoreNodes, s.name) })
	}

	if run.storage == backupFile {
		scenes = slices.DeleteFunc(scenes, func(s scene) bool { return slices.Contains(removedByARestore, s.name) })
	}

	return scenes
}

// startRedis starts the Redis that the gateways of a play share.
func (s *stage) startRedis(t *testing.T, topology redistest.Topology) {
	var url string
	if topology == redistest.Sharded {
		c := redistest.StartCluster(t, 3, false, noSlowLog...)
		url, s.redis = c.URL(), c.Client()
	} else {
		server := redistest.StartAlone(t, noSlowLog...)
		url, s.redis = server.URL(), server.Client()
	}

	s.settings = settings(s.release, url, s.backend)
}

// noSlowLog keeps chance out of the reports on Redis: on a busy machine any command can be slow.
var noSlowLog = []string{"--slowlog-log-slower-than", "-1"}

const (
	limitedKey  = "0123456789abcdef-limited"
	presenceKey = "0123456789abcdef-presence"
	supportKey  = "0123456789abcdef-support"
	sendingKey  = "0123456789abcdef-sending"
	loopKey     = "0123456789abcdef-loop"
	noExitDelay = "GORACE=atexit_sleep_ms=0"
	bulkKey     = "0123456789abcdef-bulk"
	otherSite   = "https://app.example.com"
	publicURL   = "https://herald.example.com"
	fromSite    = "Origin: " + otherSite
)

// settings returns those that a deployment of the release might have. Today's gateway gets the same, also when
// it opens the recorded data of an older release.
func settings(r gatewaytest.Release, redisURL string, b *backend) []string {
	keys := "backend:" + gatewaytest.Key + ",limited:" + limitedKey + ",asking:" + presenceKey + ":presence"
	if !r.Before("0.8.0") {
		keys += ",maria:" + supportKey + ":support"
	}
	if !r.Before("0.9.0") {
		keys += ",oncall:" + sendingKey + ":sending"
	}

	if !r.Before("0.10.0") {
		keys += ",loop:" + loopKey
	}
	if !r.Before("0.14.0") {
		keys += ",bulk:" + bulkKey
	}

	list := []string{
		"REDIS_URL=" + redisURL,
		"HERALD_API_KEYS=" + keys,
		"HERALD_JWT_KEYS=" + gatewaytest.JWTKeyID + "=HS256:" + gatewaytest.JWTSecret,
		"HERALD_PUBLISH_LIMIT=290/1h", "HERALD_CONNECT_LIMIT=100000/1m", "HERALD_LOG_LENGTH=10", "HERALD_PING=5m",
		"HERALD_ALLOWED_ORIGINS=" + otherSite, "HERALD_DEMO=on", "HERALD_JANITOR=off", noExitDelay,
		"HERALD_RECIPIENTS_URL=" + b.URL + "/users/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s",
	}
	if r.Before("0.2.0") {
		return list
	}
	events := "notification.unacked,notification.read,notification.expired,user.online,user.offline"
	if !r.Before("0.3.0") {
		events += ",notification.action"
		list = append(list, "HERALD_SMTP_URL="+b.mail.URL, "HERALD_EMAIL_FROM=Acme <notify@example.com>", "HERALD_PUBLIC_URL="+publicURL)
	}
	if !r.Before("0.4.0") {
		list = append(list, b.phones.setting)
	}
	if !r.Before("0.6.0") {
		events += ",contact.bounced"
		list = append(list, "HERALD_EMAIL_EVENTS_SECRET="+providerSecret)
	}
	if !r.Before("0.9.0") {
		kinds, _ := filepath.Abs("testdata/kinds.json") // a gateway names a file that it cannot find
		list = append(list, "HERALD_KINDS_FILE="+kinds, fmt.Sprintf("HERALD_FLOOD_LIMIT=%d/1h", floodLimit), "HERALD_REBALANCE=on")
	}
	if !r.Before("0.10.0") {
		kinds, _ := filepath.Abs("testdata/kinds-0.10.0.json")
		templates, _ := filepath.Abs("testdata/templates")
		list = append(list, "HERALD_KINDS_FILE="+kinds, "HERALD_EMAIL_TEMPLATES="+templates,
			"HERALD_EMAIL_HEADER_PREFIXES=X-App-", "HERALD_EMAIL_AUTHOR_NAMES=on")
	}
	rules := "order.*=2s:acked:webhook"
	if !r.Before("0.11.0") {
		kinds, _ := filepath.Abs("testdata/kinds-0.11.0.json")
		templates, _ := filepath.Abs("testdata/templates-0.11.0")
		list = append(list, "HERALD_KINDS_FILE="+kinds, "HERALD_EMAIL_TEMPLATES="+templates, b.channelSetting, "HERALD_QUIET_SUMMARY=off")
		rules += ",stepped=1s:never:sms/2s:never:email"
	}
	if !r.Before("0.12.0") {
		list = append(list, b.pagerSetting)
	}
	return append(list, "HERALD_USER_CONNECT_LIMIT=off", "HERALD_USER_REQUEST_LIMIT=off",
		"HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_VAPID_SUBJECT=mailto:ops@example.com", "HERALD_FALLBACK="+rules,
		"HERALD_WEBHOOK_URL="+b.URL+"/events", "HERALD_WEBHOOK_SECRET="+webhookSecret,
		"HERALD_WEBHOOK_EVENTS="+events)
}

// start makes a program, with further settings, the gateway of the scenes.
func (s *stage) start(t *testing.T, program string, more ...string) {
	s.program = program
	s.g = s.launch(t, more...)

	// The key of tickets is loaded in the background.
	p := &player{stage: s, t: t, user: "first"}
	await.True(t, "a ticket in hello", func() bool {
		c := p.dial("", p.token())
		defer c.close()
		return c.next("hello")["ticket"] != nil
	})
}

// launch starts a gateway with further settings.
func (s *stage) launch(t *testing.T, more ...string) *gatewaytest.Gateway {
	own := []string{
		"HERALD_REDIS_TIMEOUT=5s",      // for a busy machine
		"HERALD_JWT_BACKENDS=job,desk", // the scenes' tokens with scopes
	}
	g := gatewaytest.Launch(t, s.program, slices.Concat(s.settings, own, more)...)
	g.AwaitReady()
	return g
}

// startOwnRedis starts a Redis for one scene, and returns its client and the setting that names it.
func (p *player) startOwnRedis() (_ *redis.Client, setting string) {
	server := redistest.StartAlone(p.t, noSlowLog...)
	rdb := server.Client()
	p.ownRedis = append(p.ownRedis, rdb)
	return rdb, "REDIS_URL=" + server.URL()
}

func (p *player) token() string { return "Authorization: Bearer " + gatewaytest.UserToken(p.user) }

func (p *player) record(step string, value any) {
	p.t.Helper()
	if _, ok := p.steps[step]; ok {
		p.t.Fatalf("%s has two steps named %q", p.user, step)
	}
	p.steps[step] = value
}

// name replaces a value with a name wherever the scene records it, and returns the value as a string.
func (p *player) name(value any, name string) string {
	p.t.Helper()
	if value == nil {
		p.t.Fatalf("%s: no %s", p.user, name)
	}
	p.names[fmt.Sprint(value)] = "the " + name
	return fmt.Sprint(value)
}

// relativeID describes a numeric id by its distance from another.
func (p *player) relativeID(value any, other string) string {
	p.t.Helper()

	var id, base int64
	if _, err := fmt.Sscan(fmt.Sprintf("%v %s", value, other), &id, &base); err != nil {
		p.t.Fatalf("%s: the ids %v and %s: %v", p.user, value, other, err)
	}

	return fmt.Sprintf("%s %+d (%T)", p.names[other], id-base, value)
}

// send sends a request such as "GET /inbox". In it and in the body, $user is the user's id.
func (p *player) send(request, body string, header ...string) (a gatewaytest.Answer) {
	p.t.Helper()
	method, path, _ := strings.Cut(strings.ReplaceAll(request, "$user", p.user), " ")
	a = p.extras.send(method, path, strings.ReplaceAll(body, "$user", p.user), func(path, body string) (a gatewaytest.Answer) {
		await.True(p.t, "another response than 503 to "+request, func() bool { // 0.1.0 has fixed, short timeouts
			a = p.g.Do(method, path, body, header...)
			return a.Status != http.StatusServiceUnavailable
		})
		return a
	})
	if a.Status < 300 {
		p.served = append(p.served, method+" "+path)
	}
	return a
}

// call sends a request that must succeed, records the response and returns its fields.
func (p *player) call(step, request, body string, header ...string) map[string]any {
	p.t.Helper()
	a := p.send(request, body, header...)
	if a.Status >= 300 {
		p.t.Fatalf("%s > %s: %s: %d %s", p.user, step, request, a.Status, a.Body)
	}
	p.record(step, response(a))
	fields, _ := decode(a.Body).(map[string]any)
	return fields
}

// rejected records the response to a request that must fail.
func (p *player) rejected(step, request, body string, header ...string) {
	p.t.Helper()
	a := p.send(request, body, header...)
	if a.Status < 400 {
		p.t.Errorf("%s > %s: %s: %d %s", p.user, step, request, a.Status, a.Body)
	}
	p.record(step, response(a))
}

// await repeats a GET of the backend until its body has a text, and records that response.
func (p *player) await(step, path, text string) {
	p.t.Helper()
	await.True(p.t, p.user+" > "+step+": "+text, func() bool {
		a := p.send("GET "+path, "", gatewaytest.BearerKey)
		p.steps[step] = response(a)
		if strings.Contains(a.Body, text) {
			return true
		}
		time.Sleep(20 * time.Millisecond) // many plays poll at once
		return false
	})
}

// publish sends the user a message with further fields, and returns its id.
func (p *player) publish(message string, fields ...string) string {
	p.t.Helper()
	body := strings.Join(append([]string{`"userId":"$user"`, `"message":{"text":"` + message + `"}`}, fields...), ",")
	return p.name(p.call("publish "+message, "POST /notify", "{"+body+"}", gatewaytest.BearerKey)["id"], "id of "+message)
}

// session creates a session, and returns its cookie and handle.
func (p *player) session(name string) (cookie, handle string) {
	p.t.Helper()
	s := p.call("log in "+name, "POST /sessions", `{"userId":"$user","data":{"device":"`+name+`"}}`, gatewaytest.BearerKey)
	return "Cookie: sid=" + p.name(s["sessionId"], "secret of "+name), p.name(s["handle"], "handle of "+name)
}

func response(a gatewaytest.Answer) map[string]any {
	return map[string]any{"status": json.Number(fmt.Sprint(a.Status)), "headers": headers(a.Header), "body": decode(a.Body)}
}

var (
	framingHeader = regexp.MustCompile(`^(Date|Connection|Content-Length|Accept-Encoding|User-Agent)$`)
	varyingHeader = regexp.MustCompile(`^(X-Ratelimit-Re.*|Ratelimit|Retry-After|Etag|Set-Cookie|Www-Authenticate|Content-Security-Policy|` +
		`Sec-Websocket-Accept|Webhook-.*|Authorization|Topic|Ttl)$`)
)

// headers returns each header with the elements of its list. Of some, only their presence matters.
func headers(h http.Header) map[string]any {
	all := map[string]any{}
	for name, values := range h {
		if varyingHeader.MatchString(name) {
			all[name] = true
		} else if !framingHeader.MatchString(name) {
			all[name] = set(strings.Split(strings.Join(values, ","), ",")...)
		}
	}
	return all
}

// varyingField matches fields whose value depends on chance or timing, or is prose.
var varyingField = regexp.MustCompile(`^(ts|at|timestamp|.*At|changed|expiresIn|retryIn|completeSince|connectionId|ticket|subscription|retryAfter(Ms)?|nodes|online|detail|plainDetail|linkKey|window|messageId)$`)

// generalize removes from a value what differs between two plays with the same gateway.
func (p *player) generalize(field string, value any) any {
	switch v := value.(type) {
	case map[string]any:
		all := map[string]any{}
		for name, one := range v {
			all[cmp.Or(p.names[name], name)] = p.generalize(name, one) // the timeline has ids as field names
		}
		return all
	case []any:
		all := []any{}
		for _, one := range v {
			all = append(all, p.generalize(field, one))
		}
		return all
	case json.Number, string, bool:
		number, _ := v.(json.Number)
		name, named := p.names[fmt.Sprint(v)]
		switch {
		case varyingField.MatchString(field), !named && len(number) >= 13:
			return shape{v}
		case named:
			return fmt.Sprintf("%s (%T)", name, v)
		}
	}
	return value
}
