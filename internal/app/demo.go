package app

import "herald/internal/store/workspaces"

// demoWorkspaces are those of web/switcher.js. They are built in, because the demo may run on a deployment's Redis,
// where it must not register or replace a workspace.
var demoWorkspaces = map[string]workspaces.Workspace{
	"demo-acme":   {Name: "Acme", Accent: "#c2410c"},
	"demo-globex": {Name: "Globex", Accent: "#0f766e"},
}

func (g *Gateway) newWorkspaceStore() *workspaces.Store {
	store := workspaces.New(g.commands, g.keys, g.budget)
	if g.cfg.demo {
		store.Builtin = demoWorkspaces
	}

	return store
}
