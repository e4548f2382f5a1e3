package email

import (
	"cmp"
	"context"
	"net/url"

	"herald/internal/delivery"
)

// Preview returns the HTML that the user would get for a message, with links that lead to app. It sends nothing, needs
// no address or Server, and has no link to unsubscribe.
func (c *Channel) Preview(ctx context.Context, m delivery.Message, app *url.URL) (string, error) {
	to, err := c.contacts(ctx, m.UserID)
	if err != nil {
		return "", err
	}

	l := c.letter(ctx, m, to)
	l.AppURL = app

	workspaces, workspace, err := c.readWorkspaces(ctx, l.Frames)
	if err != nil {
		return "", err
	}

	l.Workspaces = workspaces
	l.applyWorkspace(workspace)
	l.SettingsURL = settingsURL(AppURL(workspace, cmp.Or(c.o.ConfiguredAppURL, app)))

	r, err := c.render(l)

	return r.HTML, err
}
