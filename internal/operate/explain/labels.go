package explain

import (
	"context"
	"net/url"

	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/recipients"
)

// Limit: The timeline cannot show the labels (kind, workspace, resource and ref) of a notification that was trimmed
// from the log, or replaced through its collapse key. The exception is a notification with a failed message. Keeping
// all labels would add a write to each publish.

func (a Answer) labels() notify.Labels {
	return notify.Labels{Kind: a.Kind, Workspace: a.Workspace, About: a.About, Ref: a.Ref}
}

func (a Answer) labelled(l notify.Labels) Answer {
	a.Kind, a.Workspace = l.Kind, l.Workspace
	a.About, a.Ref = l.About, l.Ref

	return a
}

func labelsOf(fate broadcast.Fate) notify.Labels {
	return notify.Labels{Kind: fate.Kind, Workspace: fate.Workspace, About: fate.About, Ref: fate.Ref}
}

// readChoice loads the preferences that choiceFor returns for these labels. It takes a round trip for each resource and
// workspace.
func (e *Explainer) readChoice(ctx context.Context, f *facts, l notify.Labels) error {
	if l.Thing() == (notify.Thing{}) || f.choices[l.Thing()] != nil {
		return nil
	}

	choice, _, err := e.Broker.Preferences().ReadUser(ctx, f.userID, false, l)
	if err != nil {
		return err
	}
	f.choices[l.Thing()] = &choice

	return nil
}

// readName returns the name of a workspace, or "" if it is not registered.
func (e *Explainer) readName(ctx context.Context, f *facts, workspace string) (string, error) {
	name, known := f.names[workspace]
	if known || e.Workspaces == nil {
		return name, nil
	}

	w, err := e.Workspaces.Get(ctx, workspace)
	if err != nil {
		return "", err
	}
	f.names[workspace] = w.Name

	return w.Name, nil
}

// choiceFor returns the user's current preferences for a notification with these labels.
func (f *facts) choiceFor(l notify.Labels) *recipients.Choice {
	if choice := f.choices[l.Thing()]; choice != nil {
		return choice
	}

	return &f.choice
}

// howToUnmute returns the advice for unmuting a resource.
func howToUnmute(userID string, resource notify.Thing) string {
	path := "/users/" + url.PathEscape(userID) + "/inbox/mutes?about=" + url.QueryEscape(resource.About)
	if resource.Workspace != "" {
		path += "&workspace=" + url.QueryEscape(resource.Workspace)
	}

	return "The user can unmute " + resource.About + " in the preferences panel, or your backend can send DELETE " + path + " for the user."
}
