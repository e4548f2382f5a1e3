package email

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"herald/internal/channel/email/bounce"
	"herald/internal/delivery"
)

// A server rejects a workspace's name or reply address with the same replies as a bad sender of the deployment, which
// must pause the channel. Only another attempt without them tells the two apart. Nothing is remembered, so a
// corrected workspace has its look in the next e-mail.

// branding is how much of its workspaces an e-mail shows.
type branding int

const (
	fullBranding branding = iota
	bodyBranding          // From and Reply-To are the deployment's
	noBranding            // so are the name, logo and accent in the subject and body; links keep the workspace's appUrl
)

// apply returns what is shown of a workspace in the subject and body.
func (b branding) apply(w Workspace) Workspace {
	if b == noBranding {
		return Workspace{AppURL: w.AppURL}
	}

	return w
}

// brandedIDs returns the ids of the workspaces that add a name or a look to an e-mail.
func brandedIDs(workspaces map[string]Workspace) []string {
	var ids []string
	for id, w := range workspaces {
		if w != noBranding.apply(w) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)

	return ids
}

var (
	quotaSigns  = regexp.MustCompile(`quota|throttl|\brate\b|daily|monthly|sending limit|mailbox (is )?full`)
	sizeSigns   = regexp.MustCompile(`\b5\.(3\.4|2\.3)\b|too (large|big|long)|\bsize\b`)
	spamSigns   = regexp.MustCompile(`spam|content|block|policy`)
	headerSigns = regexp.MustCompile(`\b4\.1\.[78]\b|\bheaders?\b|reply.?to\b|display name|\bfrom\W+(field|address|name)|invalid\W+(from|sender)`)
)

// mayBeBranding reports whether a workspace's name or look can have caused the failure. A server sees neither before
// the content.
func (f *Failure) mayBeBranding() bool {
	reply := names.ReplaceAllString(strings.ToLower(f.text), "")

	switch {
	case f.step != sendingContent, quotaSigns.MatchString(reply):
		return false
	case headerSigns.MatchString(reply):
		return true
	case sizeSigns.MatchString(reply), f.Status == statusTooLarge && !spamSigns.MatchString(reply):
		return false
	case f.quotesRecipient && f.cause == bounce.Address: // any other bad address may be that of Reply-To
		return false
	default:
		return f.Status >= 500
	}
}

// attempt sends an e-mail, with less branding if the server rejects it. known is the refusal from before the attempt
// began.
func (c *Channel) attempt(ctx context.Context, m delivery.Message, to Contact, known *Failure) delivery.Outcome {
	var rejection *Failure // of the attempt before
	for b := fullBranding; ; b++ {
		if ctx.Err() != nil {
			return interrupted
		}

		if rejection != nil && m.AwaitRate(ctx) != nil {
			return interrupted
		}

		e, err := c.composeWith(ctx, m, to, b)
		if err != nil {
			return c.notComposed(m, to, err)
		}

		f, untried := c.transmit(ctx, e, known)
		if f != nil && f.mayBeBranding() && len(e.workspaces) > 0 && b != noBranding {
			rejection = f
			continue
		}

		o := c.outcome(ctx, m, f)
		o.Untried = untried
		o.Listing = e.listing
		if f == nil && rejection != nil {
			o.Detail = c.reportDebranding(e, b, rejection)
		}

		return o
	}
}

// reportDebranding logs that an e-mail was accepted only with less branding, and returns that for its receipt.
func (c *Channel) reportDebranding(e envelope, b branding, rejection *Failure) string {
	part := "name or replyTo"
	if b == noBranding {
		part = "name or logoUrl"
	}

	text := "the mail server rejects the workspace's " + part + ", so the deployment's name was used; change that with PUT /workspaces/<id>"
	if c.debranded.Allow() {
		c.o.Log.Warn(text, "workspace", strings.Join(e.workspaces, ", "), "status", rejection.Status, "error", rejection.text)
	}

	return text + " (" + rejection.text + ")"
}
