package app

import (
	"fmt"
	"strings"

	"herald/internal/listen"
)

// Banner tells a new user the demo's address and a command that publishes. It is empty unless the embedded
// Redis is used.
func (g *Gateway) Banner() string {
	cfg, addr := g.cfg, g.listeners[0].Addr()
	if !cfg.embedded {
		return ""
	}
	base, option := "http://"+listen.Dialable(addr.String()), ""
	switch {
	case addr.Network() == "unix":
		base, option = "http://localhost", "--unix-socket "+addr.String()+" "
	case cfg.certificate != nil:
		base = "https://" + listen.Dialable(addr.String())
	}
	var b strings.Builder
	b.WriteString("Herald is running with an embedded Redis: its data is lost on exit.\nSet REDIS_URL to keep the data and to run several nodes.\n\n")
	if cfg.demo && option == "" {
		fmt.Fprintf(&b, "  Demo     %s/   (a sample app with alice's bell, and buttons that notify her)\n", base)
	}
	key, where := cfg.demoKey, ""
	if key == "" {
		key, where = "$SECRET", "   (set SECRET to a secret of HERALD_API_KEYS first)"
	}
	fmt.Fprintf(&b, "  Publish%s\n", where)
	fmt.Fprintf(&b, "    curl -sS %s-X POST %s/notify -H \"Authorization: Bearer %s\" -H 'Content-Type: application/json' \\\n"+
		"      -d '{\"userId\":\"alice\",\"message\":{\"text\":\"Hello, Alice\"}}'\n\n", option, base, key)
	return b.String()
}
