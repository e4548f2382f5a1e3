package server

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"

	"herald/internal/channel/email"
	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/net/listen"
	"herald/internal/notify"
)

// proxyHeaders begin the names, in lower case, of the headers that proxies and tunnels add.
var proxyHeaders = []string{
	"forwarded", "x-forwarded", "x-original-", "x-real-ip", "via", "cdn-loop", "x-client-ip", "x-cluster-client-ip",
	"true-client-ip", "cf-connecting-ip", "fastly-client-ip", "fly-client-ip", "x-envoy-", "x-amzn-trace-id",
}

// localOnly rejects a request that did not come directly from this machine.
func localOnly(c *fiber.Ctx) error {
	if sign := signOfProxy(c); sign != "" {
		return &problem{status: 403, code: "origin_not_allowed", detail: "the demo accepts only direct requests from this machine, and this one has " +
			sign + ": open it on localhost without a proxy, or set HERALD_DEMO=on, which lets anyone log in as any user"}
	}
	return c.Next()
}

// signOfProxy returns what shows that a request was forwarded, or "". The check of Host also stops a
// site that rebinds its name to this machine.
func signOfProxy(c *fiber.Ctx) string {
	h := &c.Request().Header
	for key := range h.All() {
		name := strings.ToLower(string(key))
		if slices.ContainsFunc(proxyHeaders, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			return "the header " + string(key)
		}
	}
	switch {
	case !listen.IsLocal((&url.URL{Host: string(h.Host())}).Hostname()):
		return "a Host that is not localhost or a loopback address"
	case !h.IsHTTP11(): // with only proxy_pass, nginx adds no header and replaces Host
		return "the version HTTP/1.0, which proxies use and browsers do not"
	case !peer(c).IsLoopback():
		return "a client address that is not a loopback address"
	}
	return ""
}

// demoNotification is the backend's path of a notification, below that of the demo user who calls it.
const demoNotification = "/demo/as/:caller/users/:user/notifications/:id"

// demoKinds is the catalogue of what the demo page publishes. It has no defaults and no locks, because
// publishes do not consult it.
const demoKinds = `[{"kind":"mention","label":"Mentions","ignoreMutes":true},{"kind":"comment","label":"Comments"},` +
	`{"kind":"task","label":"Assigned tasks"},{"kind":"invitation","label":"Invitations"},` +
	`{"kind":"export","label":"Exports"},{"kind":"announcement","label":"Announcements"},` +
	`{"kind":"account","label":"Your account"}]`

// demoCatalogue adds demoKinds to a response that has no catalogue. Only the demo's own path gets them, so
// an app that is developed against the same gateway does not show the demo's kinds.
func demoCatalogue(c *fiber.Ctx) error {
	if err := c.Next(); err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(c.Response().Body(), &fields); err != nil || fields["kinds"] != nil {
		return err
	}
	fields["kinds"] = json.RawMessage(demoKinds)
	return answerJSON(c, fiber.StatusOK, fields)
}

// demoSteps says what has become of each channel of one of the user's notifications.
func (s *Server) demoSteps(c *fiber.Ctx, r reader) error {
	_, id, err := notificationParams(c)
	if err != nil {
		return err
	}

	if s.StepOutcomes == nil {
		return errNoNotification
	}

	outcomes, err := s.StepOutcomes(s.ctx, r.userID, id)
	if err != nil {
		return err
	}

	return answerJSON(c, fiber.StatusOK, outcomes)
}

// digestCSP lets the demo page frame an e-mail, whose styles must be inline and whose logo is elsewhere.
// No script runs in it.
const digestCSP = "default-src 'none'; img-src 'self' https: data:; style-src 'unsafe-inline'; base-uri 'none'; " +
	"frame-ancestors 'self'; form-action 'none'"

// demoDigest shows the user's unread notifications as an e-mail, with ?workspace= only that workspace's own.
// It sends nothing.
func (s *Server) demoDigest(c *fiber.Ctx, r reader) error {
	sel, err := notify.ParseSelection(queryValues(c, "workspace"), nil)
	if err != nil {
		return err
	}
	if sel != nil {
		sel.Exact = true
	}

	if err := s.openInbox(c, r); err != nil {
		return err
	}

	unread, archived := true, false
	q := inbox.Query{From: notify.MaxID, NewestFirst: true, Limit: delivery.MaxDigest}
	q.Unread, q.Archived = &unread, &archived
	q.Selection = sel
	page, err := s.Broker.Boxes().List(s.ctx, r.userID, q)
	s.chargeRead(r.userID, page.Entries, page.Bytes)
	if err != nil {
		return err
	}
	c.Set("Content-Security-Policy", digestCSP)
	c.Set("Referrer-Policy", "no-referrer")
	c.Set("Cache-Control", "no-store")
	if len(page.Items) == 0 {
		return c.SendString("Nothing is unread, so no email would be sent.")
	}

	counts, err := s.Broker.Boxes().CountThings(s.ctx, r.userID, sel, nil)
	if err != nil {
		return err
	}

	m, err := s.demoMessage(r.userID, page, counts.Unread)
	if err != nil {
		return err
	}

	app, _ := url.Parse(c.BaseURL() + "/") // nil, and so no default link, if Host is malformed
	mail, err := s.previewEmail(m, nil, app)
	if err != nil {
		return err
	}

	c.Set("Content-Type", "text/html; charset=utf-8")
	return c.SendString(mail.HTML)
}

// demoMessage returns a digest of a page of unread notifications, with the recent events of their groups.
func (s *Server) demoMessage(userID string, page inbox.Listing, count int) (delivery.Message, error) {
	digest := &delivery.Digest{Count: max(count, len(page.Items))}
	groups := &delivery.Groups{Earlier: map[int][]delivery.GroupEvent{}, NoActor: map[int]bool{}}

	for i, item := range page.Items {
		digest.Frames = append(digest.Frames, item.JSON)
		if !strings.Contains(item.JSON, `"group":{`) {
			continue
		}

		g, err := s.Broker.Boxes().Group(s.ctx, userID, item.ID)
		if err != nil {
			return delivery.Message{}, err
		}

		for n, e := range slices.Backward(g.Events) {
			if n == len(g.Events)-1 {
				groups.NoActor[i] = !e.HasActor
			} else if e.Recent && !e.Gone {
				groups.Earlier[i] = append(groups.Earlier[i], delivery.GroupEvent{Frame: e.JSON, HasActor: e.HasActor})
			}
		}
	}

	return delivery.Message{UserID: userID, Digest: digest, Groups: groups}, nil
}

// previewEmail uses the deployment's templates and look, or the defaults if no module has them.
func (s *Server) previewEmail(m delivery.Message, contents map[string]email.Content, app *url.URL) (delivery.EmailPreview, error) {
	for _, feature := range s.Modules {
		if feature.PreviewEmail != nil {
			return feature.PreviewEmail(s.ctx, m, contents, app)
		}
	}

	mail, err := email.Render(email.Letter{
		Frames: m.Digest.Frames, Count: m.Digest.Count, Earlier: m.Groups.Earlier, NoActor: m.Groups.NoActor,
		Sender: "Example Team", AppURL: app, Contents: contents,
	})

	return mail.Preview("Example Team"), err
}
