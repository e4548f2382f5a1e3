package app

import (
	"os"

	"herald/internal/membership"
	"herald/internal/module"
)

// nodes makes this node known to the others, and wakes the modules when one of them signals.
func nodes(g *Gateway) module.Module {
	host, _ := os.Hostname() // without a name the address tells enough
	g.members = membership.New(g.commands, g.node, membership.Options{
		Keys: g.keys, Budget: g.budget, Log: g.log,
		Signalled: func() { g.notify(func(m module.Module) func() { return m.Wake }) },
		About:     membership.About{Host: host, Listen: g.publicText(), Version: g.o.Version, Format: membership.Format},
	})
	return module.Module{Run: g.members.Run, Channels: g.members.Channels()}
}
