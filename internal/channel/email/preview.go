package email

import (
	"cmp"
	"context"
	"net/url"

	"herald/internal/delivery"
)

// Preview is an e-mail that is not sent.
type Preview struct {
	From string // as a mail program shows it
	Rendered
}

// Preview returns what the user would get for a message, with links that lead to app. It sends nothing, needs no
// address or Server, and has no link to unsubscribe. It reads no stored Content, which no route may show, but takes
// that of the caller.
func (c *Channel) Preview(ctx context.Context, m delivery.Message, contents map[string]Content, app *url.URL) (Preview, error) {
	to, err := c.contacts(ctx, m.UserID)
	if err != nil {
		return Preview{}, err
	}

	l := c.letter(ctx, m, to)
	l.AppURL = app
	l.Contents = contents

	workspaces, workspace, err := c.readWorkspaces(ctx, l.Frames)
	if err != nil {
		return Preview{}, err
	}

	l.Workspaces = workspaces
	l.applyWorkspace(workspace)
	l.SettingsURL = settingsURL(AppURL(workspace, cmp.Or(c.o.ConfiguredAppURL, app)))

	from, _ := c.senders(workspace, l.fields())
	r, err := c.render(l)

	return Preview{From: from.Name + " <" + cmp.Or(from.Address, "notify@example.com") + ">", Rendered: r}, err
}
