package app

import (
	"context"
	"fmt"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/operate/explain"
	"herald/internal/recipients/workspaces"
)

// demoWorkspaces are the workspaces that web/demo/switcher.js offers. They are built in, because the demo may run on a real
// deployment's Redis, where it must not register or replace a workspace.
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

// stepOutcomes implements server.Deps.StepOutcomes. It returns only a state or a reason code for each channel, because
// the explanatory text in the user's timeline can quote an email address.
func (g *Gateway) stepOutcomes(ctx context.Context, userID string, id notify.ID) (map[string]string, error) {
	outcomes := map[string]string{}

	entry, err := g.explainer.Explain(ctx, userID, fmt.Sprint(int64(id)))
	if err != nil || entry.Channels == nil {
		return outcomes, err
	}

	for channel, step := range *entry.Channels {
		switch {
		case step.State == explain.Pending, step.State == explain.Sent:
			outcomes[channel] = string(step.State)

		// The timeline reports a channel that is not set up as skipped, even before its fallback is due. The demo
		// simulates sending on such a channel, so report it as pending.
		case step.Reason == delivery.Unserved && step.At == nil:
			outcomes[channel] = string(explain.Pending)

		default:
			outcomes[channel] = step.Reason
		}
	}

	return outcomes, nil
}
