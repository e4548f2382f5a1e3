package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/openapi"
	"herald/internal/testing/redistest"
)

// documented returns docs/openapi.yaml. All tests of this package check against it the answers
// that they get.
var documented = sync.OnceValue(func() *openapi.Document {
	d, err := openapi.Load("../../docs/openapi.yaml")
	if err != nil {
		panic(err)
	}
	return d
})

// frameSchemas returns the schemas of frames by type.
var frameSchemas = sync.OnceValue(func() map[string]openapi.Node {
	schemas := map[string]openapi.Node{}
	mapping := documented().Root.Child("components", "schemas", "Frame", "discriminator", "mapping")
	for _, typ := range mapping.Names() {
		schemas[typ] = documented().Find(mapping.Child(typ).Text())
	}
	return schemas
})

// checkFrame checks a frame that a client gets.
func checkFrame(typ, text string) error {
	schema := frameSchemas()[typ]
	if schema.Value == nil {
		return fmt.Errorf("no frame is documented as %.500s", text)
	}
	if err := schema.ValidateJSON(text); err != nil {
		return fmt.Errorf("%.500s is not as documented: %w", text, err)
	}
	return nil
}

// TestOpenAPIIsValid lints the document, and checks its examples against its schemas.
func TestOpenAPIIsValid(t *testing.T) {
	t.Parallel()
	installNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "node", "node/node_modules/@redocly/cli/bin/cli.js", "lint", "../../docs/openapi.yaml",
		"--extends=recommended-strict", "--skip-rule=operation-4xx-response") // a request for /health cannot be wrong
	cmd.Env = append(cmd.Environ(), "REDOCLY_TELEMETRY=off", "REDOCLY_SUPPRESS_UPDATE_NOTICE=true")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// TestOpenAPIExamples sends each request of the document's examples, once with each kind of
// credentials. The answer must have the form of the example.
func TestOpenAPIExamples(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t).URL(), patientWithRedis, "HERALD_JWT_BACKENDS=*", "HERALD_PUBLISH_LIMIT=10000/1m", "HERALD_EMAIL_EVENTS_SECRET="+emailEventsSecret)...)
	apps := mobiletest.AppsFile(t, map[string]map[string]any{"expo": mobiletest.NewExpo(t).App()})
	withApps := gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t).URL(), patientWithRedis, "HERALD_JWT_BACKENDS=*", "HERALD_MOBILE_APPS_FILE="+apps)...)
	users := 0
	for _, o := range operations() {
		g := g
		if strings.Contains(o.path, "/devices") {
			g = withApps
		} else if o.path == "/failures" {
			g, _ = rejectingRelay(t, redistest.StartAlone(t), "ana")
		}
		list := o.examples()
		if len(list) == 0 {
			t.Errorf("%s %s has no example", o.method, o.path)
		}
		for _, e := range list {
			for _, scheme := range o.schemes() {
				t.Run(o.Child("operationId").Text()+"/"+e.name+"/"+scheme, func(t *testing.T) {
					users++
					e.run(newCast(t, g.For(t), fmt.Sprint("user", users)), scheme)
				})
			}
		}
	}
}

// operation is a method of a path.
type operation struct {
	openapi.Node
	method, path string
	parameters   []openapi.Node
}

func operations() (list []operation) {
	paths := documented().Root.Child("paths")
	for _, path := range paths.Names() {
		item := paths.Child(path)
		for _, method := range item.Names() {
			if method != "parameters" {
				o := operation{Node: item.Child(method), method: strings.ToUpper(method), path: path}
				o.parameters = slices.Concat(item.Child("parameters").Elements(), o.Child("parameters").Elements())
				list = append(list, o)
			}
		}
	}
	return list
}

// schemes are the kinds of credentials that an operation takes, "none" if it needs none.
func (o operation) schemes() (names []string) {
	for _, alternative := range o.Child("security").Elements() {
		names = append(names, alternative.Names()...)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 0 {
		return []string{"none"}
	}
	return names
}

// example is one request, and the response that it must get. Its parameters, its body and the
// response have examples of one name.
type example struct {
	operation
	name     string
	status   string
	response openapi.Node
}

// examples returns those of the operation's own errors and of all its other responses.
// TestOpenAPIErrors has the errors that operations share.
func (o operation) examples() (list []example) {
	asked := o.Child("requestBody", "content", "application/json", "examples").Names()
	for _, p := range o.parameters {
		asked = append(asked, p.Child("examples").Names()...)
	}
	responses := o.Child("responses")
	for _, status := range responses.Names() {
		response := responses.Child(status)
		names := namesOf(response)
		switch {
		case response.Shared() && status >= "400":
			continue
		case response.Shared() && len(asked) > 0: // it has examples of other operations too
			names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(asked, name) })
		}
		for _, name := range names {
			list = append(list, example{o, name, status, response})
		}
	}
	return append(list, o.withoutBody(asked, list)...)
}

// withoutBody returns the examples whose response cannot show them, because it has no body.
func (o operation) withoutBody(asked []string, others []example) (list []example) {
	responses := o.Child("responses")
	statuses := responses.Names()
	i := slices.IndexFunc(statuses, func(status string) bool { return responses.Child(status, "content").Value == nil })
	slices.Sort(asked)
	for _, name := range slices.Compact(asked) {
		if i >= 0 && !slices.ContainsFunc(others, func(e example) bool { return e.name == name }) {
			list = append(list, example{o, name, statuses[i], responses.Child(statuses[i])})
		}
	}
	return list
}

func namesOf(response openapi.Node) (names []string) {
	content := response.Child("content")
	for _, mediaType := range content.Names() {
		names = append(names, content.Child(mediaType, "examples").Names()...)
	}
	return names
}

// cast are the things that the examples name: user 42 with two notifications, a scheduled one and
// a session.
type cast struct {
	t       *testing.T
	g       *gatewaytest.Gateway
	user    string
	session gatewaytest.Session
	names   *strings.Replacer // from what the document writes
}

func newCast(t *testing.T, g *gatewaytest.Gateway, user string) *cast {
	first := g.Publish(user, "1").ID
	second := g.PublishBody(fmt.Sprintf(`{"userId":%q,"message":{"text":"Your parcel is on its way"},"kind":"order.shipped"}`, user)).ID
	scheduled := later(t, g, "/notify", fmt.Sprintf(`{"userId":%q,"message":{"text":"Your table is ready"},"delay":3600}`, user)).Scheduled
	session := g.CreateSession(user)
	g.Backend("POST", "/topics/project:"+user+"/members", fmt.Sprintf(`{"add":[%q,"7"]}`, user))
	var job struct{ Broadcast string }
	g.Backend("POST", "/notify", `{"topics":["project:7"],"message":1,"delay":3600}`).Decode(t, &job)
	return &cast{t, g, user, session, strings.NewReplacer(
		"06445a3c2f1e40a1b2c3d4", job.Broadcast, "project:7", "project:"+user,
		"1769852100000-1764000000017123456-42", scheduled, "1764000000017", itoa(first), "1764000000018", itoa(second),
		"6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c", session.Handle,
		`"42"`, `"`+user+`"`, "/42", "/"+user,
	)}
}

// handshakes are the headers of examples for /ws, which are no parameters of the document.
var handshakes = map[string][]string{
	"resumed":          append([]string{"Sec-WebSocket-Protocol: herald.v1"}, upgrading...),
	"bad_handshake":    append([]string{"Sec-WebSocket-Version: 12"}, upgrading[:2]...),
	"upgrade_required": nil,
}

func (e example) run(c *cast, scheme string) {
	c.t.Helper()
	path, header := e.path, []string(nil)
	query := url.Values{}
	if e.path == "/ws" {
		header = slices.Clone(handshakes[e.name])
	}
	if strings.HasPrefix(e.path, "/users/{user}/push/") { // only here: other examples have fallbacks
		body := documented().Root.Child("paths", "/push/subscriptions", "post", "requestBody", "content", "application/json", "examples", "subscription", "value")
		c.g.Do("POST", "/push/subscriptions", encode(c.t, body.Value), c.session.Cookie(), c.g.Origin())
	}
	if strings.Contains(e.path, "/devices") {
		body := documented().Root.Child("paths", "/devices", "post", "requestBody", "content", "application/json", "examples", "device", "value")
		c.g.Do("POST", "/devices", encode(c.t, body.Value), bearer(c.user))
	}
	if e.path == "/inbox/action" {
		c.g.Backend("PATCH", c.names.Replace("/users/42/notifications/1764000000018"), `{"message":{"actions":[{"id":"accept"},{"id":"decline"}]}}`)
		if e.name == "action_taken" {
			c.g.Do("POST", e.path, c.names.Replace(`{"id":1764000000018,"action":"accept"}`), bearer(c.user))
		}
	}
	if e.path == "/workspaces/{workspace}" {
		c.g.Backend("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	}
	if e.path == "/users/{user}/contact" {
		c.g.Backend("PUT", "/users/"+c.user+"/contact", anaContact)
	}
	if e.path == "/contacts/search" {
		c.g.Backend("PUT", "/users/"+c.user+"/contact", `{"email":"ana@example.com"}`)
		awaitAddressIndex(c.t, c.g)
	}
	if strings.HasSuffix(e.path, "/resubscribe") {
		c.g.Do("PATCH", "/preferences", `{"channels":{"*":{"email":false}}}`, bearer(c.user))
	}
	for _, p := range e.parameters {
		value := p.Child("examples", e.name, "value").Value
		name := p.Child("name").Text()
		switch in := p.Child("in").Text(); {
		case in == "path":
			path = strings.Replace(path, "{"+name+"}", fmt.Sprint(p.Child("example").Value), 1)
		case value == nil && p.Child("required").Value == true && p.Child("example").Value != nil:
			query.Set(name, fmt.Sprint(p.Child("example").Value))
		case value == nil:
		case in == "query":
			query.Set(name, fmt.Sprint(value))
		default:
			header = append(header, name+": "+fmt.Sprint(value))
		}
	}
	header = append(header, c.credentials(e.operation, scheme, query)...)
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	if body := e.Child("requestBody", "content", "application/json", "examples", e.name, "value").Value; body != nil {
		e.check(c, c.names.Replace(path), c.names.Replace(encode(c.t, body)), header)
		return
	}
	e.check(c, c.names.Replace(path), "", header)
}

func encode(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// credentials returns the headers for a security scheme, or adds to the query.
func (c *cast) credentials(o operation, scheme string, query url.Values) []string {
	token := gatewaytest.Token(gatewaytest.Claims{"sub": c.user, "exp": time.Now().Add(time.Hour).Unix(), "scope": o.scope(scheme)})
	switch scheme {
	case "none":
	case "apiKey":
		return []string{gatewaytest.BearerKey}
	case "jwt":
		return []string{"Authorization: Bearer " + token}
	case "session":
		return []string{c.session.Cookie(), c.g.Origin()}
	case "emailEventsSecret":
		return []string{emailEventsLogin}
	case "tokenInUrl":
		query.Set("token", token)
	case "ticketInUrl":
		query.Set("ticket", poll(c.t, c.g, "?wait=0", bearer(c.user)).Hello.Ticket)
	case "subprotocol":
		return []string{"Sec-WebSocket-Protocol: bearer." + token}
	default:
		c.t.Fatalf("no credentials for %s", scheme)
	}
	return nil
}

// scope returns what a scheme must allow.
func (o operation) scope(scheme string) (scope string) {
	for _, alternative := range o.Child("security").Elements() {
		for _, one := range alternative.Child(scheme).Elements() {
			scope = strings.TrimSpace(scope + " " + one.Text())
		}
	}
	return scope
}

func (e example) check(c *cast, path, body string, header []string) {
	c.t.Helper()
	if e.response.Child("content", "text/event-stream").Value != nil {
		e.checkStream(c, path, body, header)
		return
	}
	a := c.g.Do(e.method, path, body, header...)
	if slices.ContainsFunc(header, func(line string) bool { return strings.HasPrefix(line, "Idempotency-Key:") }) {
		if a = c.g.Do(e.method, path, body, header...); a.Header.Get("Idempotency-Replay") == "" {
			c.t.Error("the repetition is no replay")
		}
	}
	if fmt.Sprint(a.Status) != e.status {
		c.t.Errorf("%s %s %s: %d %s, want %s", e.method, path, body, a.Status, a.Body, e.status)
		return
	}
	checkExample(c.t, e.response, e.name, a)
}

// checkExample compares an answer with the example in a response. gatewaytest.Inspect has checked
// it against the schema.
func checkExample(t *testing.T, response openapi.Node, name string, a gatewaytest.Answer) {
	t.Helper()
	mediaType := a.Header.Get("Content-Type")
	want := response.Child("content", mediaType, "examples", name, "value").Value
	if want == nil {
		return
	}
	var got, shown any
	a.Decode(t, &got)
	if err := json.Unmarshal([]byte(encode(t, want)), &shown); err != nil {
		t.Fatal(err)
	}
	if difference := differs(shown, got); difference != "" {
		t.Errorf("the answer %s is not like the example %s: %s", a.Body, encode(t, want), difference)
	}
}

// differs says how a value differs in form from the one shown. Texts and numbers may be others.
func differs(shown, got any) string {
	switch s := shown.(type) {
	case map[string]any:
		g, _ := got.(map[string]any)
		for name, value := range s {
			if d := differs(value, g[name]); d != "" {
				return name + ": " + d
			}
		}
	case []any:
		g, _ := got.([]any)
		if len(g) < len(s) {
			return fmt.Sprintf("%d elements", len(g))
		}
		for i, value := range s {
			if d := differs(value, g[i]); d != "" {
				return d
			}
		}
	case bool:
		if s != got {
			return fmt.Sprint(got)
		}
	}
	if fmt.Sprintf("%T", shown) != fmt.Sprintf("%T", got) {
		return fmt.Sprintf("%T", got)
	}
	return ""
}

// checkStream reads an event stream up to a notification, or up to the answer if the body watches a resource.
func (e example) checkStream(c *cast, path, body string, header []string) {
	c.t.Helper()

	last := "notification"
	if body != "" {
		last = "live"
		header = append(header, "Content-Type: application/json")
	}

	s := openEvents(c.t, c.g, e.method, path, body, header...)
	if err := openapi.CheckHeader(e.response, s.resp.Header); err != nil {
		c.t.Error(err)
	}
	for name := ""; name != last; {
		got, err := s.next()
		if err != nil {
			c.t.Fatal(err)
		}
		name = got.name
	}
}
