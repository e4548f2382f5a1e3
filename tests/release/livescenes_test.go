package release

import "net/http"

// liveScenes are stored scenes about live resources.
var liveScenes = []scene{
	liveSample.scene(),
	{"watching", playWatching},
}

// removedByARestore names the scenes and samples whose data `gateway restore` removes on purpose.
var removedByARestore = []string{"live", "watching"}

// liveSample leaves an update with a version, and a grant. Another resource of the user has been denied.
var liveSample = sample{"live", "0.14.0", func(p *player, _ map[string]string) {
	p.updateLive("stored", `"about":"$user:1","workspace":"acme","message":{"status":"open"},"version":7,"ttl":7200`)
	p.call("grant", "POST /live/access", `{"about":"$user:1","workspace":"acme","allow":["$user"],"viewers":true,"ttl":"2h"}`, key)

	p.call("another grant", "POST /live/access", `{"about":"$user:2","allow":["$user"],"ttl":"2h"}`, key)
	p.call("deny", "POST /live/access", `{"about":"$user:2","deny":["$user"]}`, key)
}, func(p *player, _ map[string]string) {
	p.call("read", "GET /live?about=$user:1&workspace=acme", "", key)
	p.call("older version", "POST /live", `{"about":"$user:1","workspace":"acme","message":0,"version":6}`, key)

	c := p.dial("", p.token())
	defer c.close()

	c.send(`{"type":"watch","about":"` + p.user + `:2"}`)
	c.expect("denied", "live")

	c.send(`{"type":"watch","about":"` + p.user + `:1","workspace":"acme"}`)
	c.expect("granted", "live")
	p.await("viewing", "/live?about=$user:1&workspace=acme", `"count":1`)

	p.updateLive("next", `"about":"$user:1","workspace":"acme","message":{"status":"closed"},"version":8`)
	c.expect("next frame", "live")

	// This finds the grant through the user's list of resources.
	p.call("revoke", "DELETE /users/$user/live", "", key)
	c.expect("revoked", "live")
}}

// playWatching watches a resource over each transport. If two gateways run, the WebSocket is on the one that does not
// get the backend's requests.
func playWatching(p *player) func() {
	p.call("grant", "POST /live/access", `{"about":"$user:1","allow":["$user"]}`, key)
	p.updateLive("first", `"about":"$user:1","message":1`)

	return func() {
		watch := `{"watch":[{"about":"` + p.user + `:1"}]}`
		p.eventsWithBody("events", http.MethodPost, "", watch, 2, p.token(), "Content-Type: application/json")
		p.call("poll", "POST /poll?since=0", watch, p.token())

		p.call("grant with viewers", "POST /live/access", `{"about":"$user:2","allow":["$user"],"viewers":true}`, key)

		c := p.dial("", p.token())
		defer c.close()

		c.send(`{"type":"watch","about":"` + p.user + `:2"}`)
		c.expect("nothing stored", "live")
		p.record("viewers", shape{c.next("viewers")})

		p.updateLive("second", `"about":"$user:2","message":2`)
		c.expect("update", "live")

		p.call("delete", "DELETE /live?about=$user:2", "", key)
		c.expect("deleted", "live")
	}
}

// updateLive sends a live update with the given fields, and names its seq.
func (p *player) updateLive(name, fields string) {
	p.t.Helper()

	response := p.call("update "+name, "POST /live", "{"+fields+"}", key)
	p.name(response["seq"], "seq of "+name)
}
