package email

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"herald/internal/channel/email/bounce"
	"herald/internal/delivery"
	"herald/internal/notify"
)

// A mail server may reject values that come from a workspace or a publish request, such as a name or a reply address.
// Its reply then looks the same as when the deployment's own sender is misconfigured, which must pause all email. The
// only way to tell the two cases apart is to send the email again without those values. Only a rejected address is
// remembered between emails (see rejectedSenders), so a corrected workspace gets its branding back at once.

// brandingLevel says which values from the workspace and the publish request are left out of an email. Each level also
// leaves out what the earlier levels do, with one exception: the app's Reply-To and headers, which noAppHeaders
// removes, are sent again at the levels noBranding and onlyMessages. That is because it matters more than branding that
// the user's replies reach the right address.
type brandingLevel int

const (
	fullBranding brandingLevel = iota
	noSender                   // From has the deployment's address
	noAuthor                   // From lacks the author's name
	bodyBranding               // From and Reply-To have nothing from the workspace
	noAppHeaders               // the app's Reply-To and headers are left out too
	noBranding                 // the subject and body use the deployment's name, logo and accent; links keep the workspace's appUrl
	onlyMessages               // the app's subject and bodies are left out
	bare                       // the app's Reply-To and headers are left out again
)

const changeWorkspace = ", so the deployment's name was used; change that with PUT /workspaces/<id>"

// senderSkipped explains an email that did not try its workspace's address.
var senderSkipped = "the mail server rejects " + rejectedParts[noSender] +
	"; Herald tries that address again every five minutes, or at once after POST /sending/resume"

// rejectedParts says, for each level, what the server must have rejected if it accepts the email only at that level.
var rejectedParts = map[brandingLevel]string{
	noSender:     "the workspace's from, so the email had the deployment's address; verify the sender with your email provider, or change it with PUT /workspaces/<id>",
	noAuthor:     "the author's name, so From did not have it; if it rejects every name, set HERALD_EMAIL_AUTHOR_NAMES=off",
	bodyBranding: "the workspace's name or replyTo" + changeWorkspace,
	noAppHeaders: "the replyTo or headers of the request, so the email went without that Reply-To, those headers and the author's name",
	noBranding:   "the workspace's name or logoUrl" + changeWorkspace,
	onlyMessages: "the subject or body of the request, so the email showed the notification's message, under the deployment's name",
	bare:         "the values of the request, so the email showed the notification's message, without its Reply-To and headers",
}

// nextBranding returns the next level that changes the email in a way that could fix the failure. ok is false if there
// is none.
func (c *Channel) nextBranding(b brandingLevel, e envelope, f *Failure) (_ brandingLevel, ok bool) {
	if f.defers && !f.final {
		return b, false
	}

	branded := f.mayBeBranding()
	mayDropContent := len(e.files) == 0 // an email with attachments fails instead
	hasHeaders := e.app.ReplyTo != "" || len(e.app.Headers) > 0

	helps := map[brandingLevel]bool{
		noSender:     (branded || f.blamesSender) && e.sender != "",
		noAuthor:     branded && e.app.FromName != "" && !c.o.NoAuthorNames,
		bodyBranding: branded && len(e.workspaces) > 0,
		noAppHeaders: branded && hasHeaders,
		noBranding:   branded && len(e.workspaces) > 0,
		onlyMessages: (branded || f.isTooLarge()) && len(e.private) > 0 && mayDropContent,
		bare:         branded && hasHeaders && mayDropContent,
	}

	for next := b + 1; next <= bare; next++ {
		if helps[next] {
			return next, true
		}
	}

	return b, false
}

func (f *Failure) isTooLarge() bool {
	return f.step == sendingContent && f.Status >= 500 && sizeSigns.MatchString(strings.ToLower(f.reply))
}

// applyToFields returns the app's header values that remain at this level.
func (b brandingLevel) applyToFields(app notify.EmailFields) notify.EmailFields {
	if b == noAppHeaders || b == bare {
		return notify.EmailFields{}
	}

	if b >= noAuthor {
		app.FromName = ""
	}

	return app
}

// apply returns the part of a workspace's branding that the subject and body show at this level.
func (b brandingLevel) apply(w Workspace) Workspace {
	if b >= noBranding {
		return Workspace{AppURL: w.AppURL}
	}

	return w
}

// applyToHeaders returns the part of a workspace that From and Reply-To show at this level.
func (b brandingLevel) applyToHeaders(w Workspace) Workspace {
	if b >= bodyBranding {
		return Workspace{}
	}

	if b >= noSender {
		w.From = ""
	}

	return w
}

// brandedIDs returns the IDs of the workspaces that add a name, a logo or other branding to an email.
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

// mayBeBranding reports whether values from a workspace or a publish request could have caused the failure. They cannot
// have caused a failure before the email's content is sent, because the server has not seen them yet.
func (f *Failure) mayBeBranding() bool {
	reply := names.ReplaceAllString(strings.ToLower(f.reply), "")

	switch {
	case f.step != sendingContent, f.blamesFiles, quotaSigns.MatchString(reply):
		return false
	case headerSigns.MatchString(reply):
		return true
	case sizeSigns.MatchString(reply), f.Status == statusTooLarge && !spamSigns.MatchString(reply):
		return false
	case f.quotesRecipient && f.cause == bounce.Address:
		// The server's reply quotes the recipient's address and calls it bad, so branding is not the cause. If the
		// reply does not quote the recipient, the bad address could be the Reply-To, and the default case applies.
		return false
	default:
		return f.Status >= 500
	}
}

// attempt sends an email, and retries with less branding if the server rejects it. The argument known is the channel's
// latest failure to connect or log in, as of the start of this attempt, or nil. If a concurrent attempt has failed to
// connect or log in since then, attempt reports that newer failure instead of dialing again.
func (c *Channel) attempt(ctx context.Context, m delivery.Message, to Contact, known *Failure) delivery.Outcome {
	var (
		rejection *Failure // the failure of the previous try
		sender    string   // the workspace's address, if a try with that address has failed
		denied    bool     // the server has said that sender is unverified or not authorized
		skipped   string   // senderSkipped, if the workspace's address was not tried
	)

	for b := fullBranding; ; {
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

		admitted, isProbe := c.rejected.admit(e.sender)
		if !admitted {
			b, skipped = noSender, senderSkipped

			continue
		}

		c.trackSender(ctx, e.sender)

		f, untried := c.transmit(ctx, e, known)
		c.rejected.observe(e.sender, isProbe, f)

		if f != nil {
			if e.sender != "" {
				sender, denied = e.sender, f.deniesSender
			}

			if next, ok := c.nextBranding(b, e, f); ok {
				b = next
				rejection = f

				continue
			}
		}

		o := c.outcome(ctx, m, f)
		o.Untried = untried
		o.Listing = e.listing
		if f != nil {
			return o
		}

		if len(e.files) > 0 && c.o.Sent != nil && m.Resend == 0 { // a resend may overtake the original, which needs the files too
			_ = c.o.Sent(ctx, m.UserID, m.Frame) // if this fails, the files stay as long as a body
		}

		// If more than the address had to be left out, only the server's words can show that the address was a cause.
		if b == noSender || denied {
			c.rejected.countRejection(sender)
		}

		remarks := []string{e.missing, skipped}
		if rejection != nil {
			remarks = append(remarks, c.reportReducedBranding(e, b, rejection))
		}

		o.Detail = strings.Join(slices.DeleteFunc(remarks, func(remark string) bool { return remark == "" }), "; ")

		return o
	}
}

// reportReducedBranding logs that an email was accepted only with less branding. It returns an explanation to store in
// the email's delivery receipt.
func (c *Channel) reportReducedBranding(e envelope, b brandingLevel, rejection *Failure) string {
	text := "the mail server rejects " + rejectedParts[b]
	if c.debranded.Allow() {
		c.o.Log.Warn(text, "workspace", strings.Join(e.workspaces, ", "), "status", rejection.Status, "error", rejection.text)
	}

	return text + " (" + rejection.text + ")"
}
