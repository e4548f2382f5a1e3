package login

import (
	"log/slog"
	"sync"
	"time"
)

// A node warns that the route "admits nobody" after its first three lookups, or later 100 in a row, found no user.
// It warns about a cookie when three connections have closed for the same reason within the TTL plus five minutes
// and few get older, and by default repeats that about every half hour.
//
// Limit: A short-lived cookie causes reconnects, because an open connection cannot get a new cookie. The log warns
// that "logins keep ending within minutes of connecting". If the cookie has a JWT with exp, connections close with
// 4001, and push subscriptions and phones stay. The expiry of any other cookie also suspends them until a page renews
// them. Use JWTs for such an app.

// A warning explains why young connections keep closing.
type warning struct{ message, advice string }

var (
	keepsReplacing = warning{"a cookie that HERALD_AUTH_URL replaces keeps closing connections",
		"if its old values stay valid, name it in HERALD_AUTH_ROLLING_COOKIES, but never one with a refresh token that rotates: see docs/login-cookies.md"}
	endedYoung = warning{"logins keep ending within minutes of connecting",
		"if the page renews a short-lived cookie, as Clerk does, use JWTs in place of HERALD_AUTH_URL: see docs/login.md#jwts"}
)

// ending is why a check has closed a connection.
type ending struct {
	warning
	cookie string // names, never values; "" if unknown
}

const (
	youngFor      = 5 * time.Minute // beyond its first check
	tallyPeriods  = 5               // a tally lasts so many times as long as a connection is young
	fewestEndings = 3
	checksPerEnd  = 10 // with more passed checks for each ending, these are ordinary logouts and rotations
	maxEndings    = 64 // kinds in one tally
)

// closings warns, once in each tally, if young connections keep closing for one reason and few grow
// older. It is safe for concurrent use.
type closings struct {
	// Static after construction.
	log   *slog.Logger
	young time.Duration

	// Guarded by mu.
	mu      sync.Mutex
	began   time.Time
	passed  int // checks of connections that are no longer young
	endings map[ending]int
	warned  map[ending]bool
}

func (c *closings) notePassed(age time.Duration) {
	if age > c.young {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.restartLocked()
		c.passed++
	}
}

func (c *closings) note(age time.Duration, e ending) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.restartLocked()
	if age > c.young || c.endings[e] == 0 && len(c.endings) == maxEndings {
		return
	}
	c.endings[e]++
	n := c.endings[e]
	if n < fewestEndings || n*checksPerEnd < c.passed || c.warned[e] {
		return
	}
	c.warned[e] = true
	log := c.log
	if e.cookie != "" {
		log = log.With("cookie", e.cookie)
	}
	log.Warn(e.message, "connections", n, "age", age.Round(time.Second), "advice", e.advice)
}

func (c *closings) restartLocked() {
	if time.Since(c.began) > tallyPeriods*c.young {
		c.began, c.passed, c.endings, c.warned = time.Now(), 0, map[ending]int{}, map[ending]bool{}
	}
}
