package release

import (
	"fmt"
	"net/http"
	"regexp"
	"time"
)

// readerScenes are stored scenes about a reader's e-mail: when it comes, how it is stopped, and what is left of it.
var readerScenes = []scene{
	{"daily", func(p *player) func() {
		p.contact()
		p.scheduleDailyDigest(3 * time.Hour)

		const fallback = `"fallback":{"after":"1s","via":["email"]}`
		first := p.publish("first", fallback)
		second := p.publish("second", fallback)
		p.awaitDigested(2)
		p.awaitKey(p.redis, "digests1:*:due")

		return func() {
			p.record("pending", p.channelSteps(first))

			// Six hours further east, the digest's hour has passed.
			p.call("move", "PUT /users/$user/contact", `{"email":"$user@example.com","timezone":"Asia/Dhaka"}`, key)
			p.email("digest")
			p.awaitSent(first, "email")
			p.awaitSent(second, "email")
			p.call("receipt", "GET /users/$user/notifications/"+first, "", key)
		}
	}},
	{"compact", func(p *player) func() {
		id := p.sendEmail("mailed")

		return func() {
			p.await("receipt", "/users/$user/notifications/"+id, `"host":"127.0.0.1"`)
			p.call("another address", "PUT /users/$user/contact", `{"email":"other@example.com"}`, key)
			p.timeline("timeline", id, "It went to another address")
		}
	}},
	{"doubtful", func(p *player) func() {
		const bounce = `{"email":"$user@example.com","type":"bounce"}` // without a cause, it takes two
		p.sendEmail("first")
		p.call("first bounce", "POST /email/events", bounce, key)
		p.awaitKey(p.redis, "user:{doubtful}:strike1")

		return func() {
			p.call("not suppressed", "GET /users/$user/contact", "", key)

			second := p.publish("second", `"fallback":{"after":"1s","via":["email"]}`)
			p.awaitSent(second, "email")
			p.call("second bounce", "POST /email/events", bounce, key)
			p.await("suppressed", "/users/$user/contact", `"bounced":`)
		}
	}},
	{"narrow", func(p *player) func() {
		p.contact()
		p.call("register", "PUT /workspaces/globex", `{"name":"Globex"}`, key)
		id := p.publish("mailed", `"kind":"comment","about":"issue:7","workspace":"globex"`, `"fallback":{"after":"1s","via":["email"]}`)
		link := p.email("e-mail")
		p.awaitSent(id, "email")

		choices := []string{"only=about", "only=kind", "List-Unsubscribe=One-Click"}
		undo := map[string]string{}
		for _, choice := range choices {
			undo[choice] = p.submit(choice, link, choice)
		}

		// The next gateway must know that this token was used.
		used := p.submit("only=workspace", link, "only=workspace")
		p.submit("undo at once", link, "undo="+used)

		state := func(when string) {
			for _, part := range []string{"inbox/mutes", "preferences", "preferences/workspaces/globex"} {
				p.call(part+" "+when, "GET /users/$user/"+part, "", key)
			}
		}

		return func() {
			p.call("replace the preferences", "PUT /users/$user/preferences", `{"muted":["tips"]}`, key)
			state("after a replacement")

			for _, choice := range choices {
				p.submit("undo "+choice, link, "undo="+undo[choice])
			}
			state("after the undo")
			p.submit("undo again", link, "undo="+used)
			p.submit("undo with an unknown token", link, "undo=UNKNOWN")

			var offered []string
			for _, m := range offeredChoice.FindAllStringSubmatch(p.send("GET "+link, "").Body, -1) {
				offered = append(offered, m[1])
			}
			p.record("choices", set(offered...))

			p.submit("unknown choice", link, "only=nonsense")
			p.submit("choice in the link", link+"&only=workspace", "")
			state("in the end")
		}
	}},
}

var (
	offeredChoice = regexp.MustCompile(`name="only" value="(\w+)"`)
	undoToken     = regexp.MustCompile(`name="undo" value="(\w+)"`)
)

// submit posts a form to an unsubscribe link, and returns the token that undoes it, if any.
func (p *player) submit(step, link, form string) (undo string) {
	p.t.Helper()

	a := p.send("POST "+link, form, "Content-Type: application/x-www-form-urlencoded")
	if m := undoToken.FindStringSubmatch(a.Body); m != nil {
		undo = m[1]
	}
	p.record(step, map[string]any{"status": a.Status, "can be undone": undo != ""})

	return undo
}

// scheduleDailyDigest records nothing, because the hour depends on the time of day.
func (p *player) scheduleDailyDigest(in time.Duration) {
	p.t.Helper()

	body := fmt.Sprintf(`{"emailSchedule":{"*":"daily"},"digestAt":%q}`, time.Now().UTC().Add(in).Format("15:04"))
	if a := p.send("PUT /users/$user/preferences", body, key); a.Status != http.StatusOK {
		p.t.Fatalf("%s > daily digest: %d %s", p.user, a.Status, a.Body)
	}
}
