package email

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/mail"
	"net/url"
	"regexp"
	"strings"

	"herald/internal/delivery/display"
	"herald/internal/notify"
)

// Workspace holds the name and branding of a workspace (a tenant of the app), which the app's customer may have chosen.
// A workspace that is not registered has no Name. If a value is empty or unusable, the deployment-wide setting applies
// instead.
type Workspace struct {
	Name, LogoURL, Accent, ReplyTo, AppURL, From string
}

// Workspaces looks up a workspace by its ID.
type Workspaces func(ctx context.Context, id string) (Workspace, error)

// errUnavailable means that a workspace or a stored email body could not be read. The email must be retried, because
// sending it now might give it the wrong branding or leave out its body.
var errUnavailable = errors.New("a workspace or a body cannot be read")

// DisplayName returns the workspace's name on one line, without control characters that would affect the text around
// it.
func (w Workspace) DisplayName() string { return display.OneLine(w.Name, maxWorkspaceName) }

// Brand returns the workspace's logo and accent, or else those of the deployment.
func (w Workspace) Brand(deployment Brand) Brand {
	logo, _ := ParseLogo(w.LogoURL)
	accent, _ := ParseColor(w.Accent)

	return Brand{Logo: cmp.Or(logo, deployment.Logo), Accent: cmp.Or(accent, deployment.Accent)}
}

// readWorkspaces looks up the workspaces of the notifications in frames, and returns them by ID. If all the
// notifications belong to the same registered workspace, the second result is that workspace.
//
// A digest may include notifications that it only counts, and that are not in frames. The second result applies to
// those notifications too, because a registered workspace never shares a digest with another workspace.
func (c *Channel) readWorkspaces(ctx context.Context, frames []string) (all map[string]Workspace, only Workspace, _ error) {
	all = map[string]Workspace{}
	for _, frame := range frames {
		id := notify.LabelsOf(frame).Workspace
		if _, known := all[id]; known {
			continue
		}

		all[id] = Workspace{}
		if id == "" || c.o.Workspaces == nil {
			continue
		}

		w, err := c.o.Workspaces(ctx, id)
		if err != nil {
			return nil, Workspace{}, fmt.Errorf("%w: %w", errUnavailable, err)
		}
		all[id] = w
		only = w
	}

	if len(all) > 1 {
		return all, Workspace{}, nil
	}

	return all, only, nil
}

// applyWorkspace gives a letter the name and branding of a workspace.
func (l *Letter) applyWorkspace(w Workspace) {
	l.WorkspaceName = w.DisplayName()
	l.Sender = cmp.Or(l.WorkspaceName, l.Sender)
	l.Brand = w.Brand(l.Brand)
	l.SharedLogo = l.WorkspaceName != "" && w.LogoURL == ""

	app, err := url.Parse(display.URL(w.AppURL, nil))
	if err == nil && app.Host != "" {
		l.AppURL = app
	}
}

const (
	maxWorkspaceName = 256 // in characters
	// maxNamedAddress limits an encoded display name and address, in bytes. It stays below 1,000 because package bounce
	// ignores a longer sender in a provider's report.
	maxNamedAddress = 900
)

// beforeDomain matches the @ in text that looks like an address, including the full-width and small forms of @.
var beforeDomain = regexp.MustCompile(`[@＠﹫]([^\s@＠﹫]+[.．。]\S)`)

// namedAddress returns an address with a display name that a customer has chosen. Mail programs often show only the
// name, so the name is altered if it looks like an address or could be decoded into one.
func namedAddress(name, address string) *mail.Address {
	name = asText(beforeDomain.ReplaceAllString(name, " at $1"))
	if !isASCII(name) { // net/mail would leave a backslash in an encoded word, where it is not allowed
		name = strings.ReplaceAll(name, `\`, "＼")
	}

	for length := maxWorkspaceName; ; length-- {
		named := &mail.Address{Name: display.OneLine(name, length), Address: address}
		if len(named.String()) <= maxNamedAddress || length == 1 {
			return named
		}
	}
}

// asText inserts a word joiner into "=?", so that mail programs do not decode the text as an encoded word (RFC 2047).
func asText(s string) string { return strings.ReplaceAll(s, "=?", "=\u2060?") }
