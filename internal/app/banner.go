package app

import (
	"fmt"
	"strings"

	"herald/internal/net/listen"
)

// Banner tells a user the addresses of the demo and the dashboard, and commands that publish. program is
// how the user runs the gateway. The only secret in it is the demo's generated key.
func (g *Gateway) Banner(program string) string {
	cfg, addr := g.cfg, g.listeners[0].Addr()
	base, socket := "http://"+listen.Dialable(addr.String()), ""
	switch {
	case addr.Network() == "unix":
		base, socket = "http://localhost", addr.String()
	case cfg.certificate != nil:
		base = "https://" + listen.Dialable(addr.String())
	}
	var b strings.Builder
	if cfg.embedded {
		b.WriteString("Herald is running with an embedded Redis: its data is lost on exit.\nSet REDIS_URL to keep the data and to run several nodes, or use --data DIR on one server.\n\n")
	} else {
		fmt.Fprintf(&b, "Herald is listening on %s.\n\n", g.publicText())
	}
	if g.dataLock != nil {
		fmt.Fprintf(&b, "  Data       %s\n", g.dataLock.Path)
	}
	if cfg.demo && socket == "" {
		fmt.Fprintf(&b, "  Demo       %s/   (a sample app with alice's inbox)\n", base)
	}
	if url := g.dashboardURL(); url != "" {
		fmt.Fprintf(&b, "  Dashboard  %s\n", url)
	}
	if len(cfg.APIKeys) > 0 {
		b.WriteString(publishCommands(program, base, socket, cfg.demoKey))
	}
	return b.String() + "\n"
}

// publishCommands returns two commands that notify alice. socket is the path of a Unix socket, or "".
func publishCommands(program, base, socket, key string) string {
	url, option, where := base, "", ""
	if socket != "" {
		url, option = "unix:"+socket, "--unix-socket "+socket+" "
	}
	if key == "" {
		key, where = "$SECRET", "    (set SECRET to a secret of HERALD_API_KEYS first)"
	}
	return fmt.Sprintf("  Publish%s\n"+
		"    %s send alice \"Hello, Alice\" \\\n      --url %s --api-key %s\n"+
		"  or\n"+
		"    curl -sS %s-X POST %s/notify \\\n      -H \"Authorization: Bearer %[4]s\" \\\n      -H 'Content-Type: application/json' \\\n"+
		"      -d '{\"userId\":\"alice\",\"message\":{\"text\":\"Hello, Alice\"}}'\n", where, program, url, key, option, base)
}
