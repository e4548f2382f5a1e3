package email

import (
	"cmp"
	"context"
	"net/url"

	"herald/internal/delivery"
)

// Preview returns the email that a user would get for a message. It sends nothing, needs no address or Server, and
// includes no unsubscribe link. It uses the contents argument instead of loading stored Content, because no API route
// may reveal stored email content. The argument app, which may be nil, stands in for a missing Options.AppURL.
func (c *Channel) Preview(ctx context.Context, m delivery.Message, contents map[string]Content, app *url.URL) (delivery.EmailPreview, error) {
	to, err := c.contacts(ctx, m.UserID)
	if err != nil {
		return delivery.EmailPreview{}, err
	}

	l := c.letter(ctx, m, to)
	l.AppURL = cmp.Or(l.AppURL, app)
	l.Contents = contents

	workspaces, workspace, err := c.readWorkspaces(ctx, l.Frames)
	if err != nil {
		return delivery.EmailPreview{}, err
	}

	l.Workspaces = workspaces
	l.applyWorkspace(workspace)
	l.SettingsURL = settingsURL(AppURL(workspace, cmp.Or(c.o.ConfiguredAppURL, app)))

	from, _ := c.senders(workspace, l.fields())
	r, err := c.render(l)

	preview := r.Preview(from.Name + " <" + cmp.Or(from.Address, "notify@example.com") + ">")
	preview.AppURL = l.AppURL

	return preview, err
}

// Preview returns the rendered email together with its sender.
func (r Rendered) Preview(from string) delivery.EmailPreview {
	return delivery.EmailPreview{From: from, Subject: r.Subject, Text: r.Text, HTML: r.HTML}
}
