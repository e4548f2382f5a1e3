package simulation

import (
	"cmp"
	"net/mail"
	"slices"
	"strings"
)

// This file judges who an email comes from (docs/senders.md, docs/email-threads.md).

const (
	ownDomain  = "example.com"
	ownAddress = "notify@" + ownDomain

	// Only the first workspace has these.
	workspaceAddress      = "hello@acme.example"
	workspaceReplyAddress = "office@acme.example"
)

func hasOwnSender(workspace string) bool { return workspace == workspaces[0] && isCurrent() }

func registrationOf(workspace string) object {
	if !hasOwnSender(workspace) {
		return object{"name": workspace}
	}

	return object{"name": workspace, "from": workspaceAddress, "replyTo": workspaceReplyAddress}
}

// judgeSender checks the address and the name in an email's From header, and its workspace's reply address.
func (j *judge) judgeSender(index int) {
	m := j.Messages[index]
	events := slices.Concat(j.items[index]...)

	if m.From == "" || len(events) == 0 { // not an email, or one that is written by hand
		return
	}

	n := events[0]
	workspace := j.window(n, m.Channel)

	wantAddress := ownAddress
	if hasOwnSender(workspace) {
		wantAddress = workspaceAddress
	}

	from, err := mail.ParseAddress(m.From)
	if err != nil || from.Address != wantAddress || !slices.Contains(j.senderNames(index, events), from.Name) {
		j.blame("wrong sender", n, "came at %s from %s", clock(m.At), m.From)
	}

	repliesToWorkspace := hasOwnSender(workspace) && !replyTrace.MatchString(m.ReplyTo)
	if strings.Contains(m.ReplyTo, workspaceReplyAddress) != repliesToWorkspace {
		j.blame("wrong reply addresses", n, "came at %s with %q", clock(m.At), m.ReplyTo)
	}
}

// senderNames returns the names that an email may come from. It names an author only if she wrote all of its events.
func (j *judge) senderNames(index int, events []*notice) []string {
	m := j.Messages[index]
	n := events[0]

	withoutAuthor := j.window(n, m.Channel)
	withAuthor := authorOf(n.id) + " (" + cmp.Or(withoutAuthor, ownDomain) + ")"

	switch {
	case len(events) > 1 || !n.Email:
		return []string{withoutAuthor}
	case m.Counted+m.Follows > 0 || j.mayBeDeleted(index, n):
		return []string{withoutAuthor, withAuthor}
	default:
		return []string{withAuthor}
	}
}
