package email

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/mail"
	"slices"

	gomail "github.com/wneessen/go-mail"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// compose makes the message. Its Message-ID is the same in every attempt, on every node.
func (c *Channel) compose(ctx context.Context, m delivery.Message, to Contact) (envelope, error) {
	return c.composeWith(ctx, m, to, fullBranding)
}

func (c *Channel) composeWith(ctx context.Context, m delivery.Message, to Contact, b brandingLevel) (e envelope, err error) {
	e.id, e.from = m.EventID(), c.o.From.Address
	if e.to, err = punycode(to.Email); err != nil {
		return e, errors.New("the domain of the address is not a valid international name")
	}

	l := c.letter(ctx, m, to)
	workspaces, workspace, err := c.readWorkspaces(ctx, l.Frames)
	if err != nil {
		return e, err
	}

	l.Contents, err = c.readContents(ctx, m.UserID, l)
	if err != nil {
		return e, fmt.Errorf("%w: %w", errUnavailable, err)
	}

	for _, content := range l.Contents {
		if content.BeingEdited {
			return e, delivery.ErrBeingEdited
		}
	}

	e.files, err = l.attachments()
	if err != nil {
		return e, err
	}

	e.app = l.fields()
	e.private = l.privateValues(e.from, e.to)
	e.missing = l.missingBodies()

	app := b.applyToFields(e.app)
	if b >= onlyMessages {
		l.Contents = nil
	}

	e.workspaces = brandedIDs(workspaces)
	for id, w := range workspaces {
		workspaces[id] = b.apply(w)
	}

	l.Workspaces = workspaces
	l.applyWorkspace(b.apply(workspace))
	l.SettingsURL = settingsURL(AppURL(workspace, c.o.ConfiguredAppURL))
	if workspace.AppURL == "" {
		c.warnOfRelativeURLs(l.Frames)
	}

	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	if c.o.PublicURL != nil && to.LinkKey != "" && !l.Essential {
		l.UnsubscribeURL = c.unsubscribeLink(m, to, l, workspace.Name != "")
		msg.SetGenHeaderPreformatted(gomail.HeaderListUnsubscribe, "<"+l.UnsubscribeURL+">") // some providers miss a folded one
		msg.SetGenHeader(gomail.HeaderListUnsubscribePost, "List-Unsubscribe=One-Click")
	}

	listID := ""
	if workspace.Name != "" {
		listID = c.listID(notify.LabelsOf(l.Frames[0]).Workspace, workspace, b)
	}

	headers := c.extraHeaders(app.Headers, listID, l.Essential)
	if len(e.private) > 0 {
		l.reserved = len(headers) + maxNamedAddress*(1+max(1, len(app.ReplyAddresses())))
	}

	r, err := c.render(l)
	if err != nil {
		return e, err
	}

	e.listing = r.listing

	c.setThread(msg, m.UserID, l)
	from, replyTo := c.senders(b.applyToHeaders(workspace), app)
	e.names = []string{r.Subject, from.Name, l.WorkspaceName}
	if from.Address != e.from {
		_, domain := splitAddress(from.Address)
		e.sender = from.Address
		e.names = append(e.names, domain)
	}

	for _, address := range replyTo {
		e.names = append(e.names, address.Name)
	}

	msg.SetAddrHeaderFromMailAddress(gomail.HeaderReplyTo, replyTo...)
	msg.FromMailAddress(from)
	msg.ToMailAddress(&mail.Address{Address: e.to})
	msg.SetMessageIDWithValue(c.MessageID(m))
	msg.Subject(asText(r.Subject))
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no out-of-office replies
	msg.SetGenHeader(gomail.HeaderContentLang, r.Language)
	msg.SetBodyString(gomail.TypeTextPlain, r.Text)
	msg.AddAlternativeString(gomail.TypeTextHTML, r.HTML)
	attach(msg, e.files)

	var content bytes.Buffer
	content.WriteString(headers)
	_, err = msg.WriteTo(&content)
	e.content = content.Bytes()
	return e, err
}

// letter returns what the e-mail for a message is about, with the deployment's look.
func (c *Channel) letter(ctx context.Context, m delivery.Message, to Contact) Letter {
	l := Letter{Frames: []string{m.Frame}, Locale: to.Locale, Zone: to.Zone, Sender: c.o.From.Name, Brand: c.o.Brand, AppURL: c.o.AppURL}
	if l.Zone == nil && c.o.Zone != nil {
		l.Zone = c.o.Zone(ctx, m.UserID)
	}
	if d := m.Digest; d != nil {
		l.Frames, l.Count = d.Frames, d.Count
		l.Items = d.Items
		l.OneThing, l.Schedule = d.OneThing, d.Schedule
		l.Continued = d.Continued
		l.MayContinue = d.MayContinue
		l.Pause = d.Pause

		l.Complete = map[string]bool{}
		for _, it := range d.Items {
			l.Complete[it.Frame] = it.Complete
		}
	}
	if m.Groups != nil {
		l.Earlier, l.NoActor = m.Groups.Earlier, m.Groups.NoActor
	}

	l.Essential = c.locked(l)
	l.KindLabels = c.labelsOf(l)
	l.Test = m.Frame == testFrame

	return l
}

// render uses the default if the operator's template fails on a message that its author did not expect.
func (c *Channel) render(l Letter) (Rendered, error) {
	r, err := c.template.Load().Render(l)
	if err == nil {
		return r, nil
	}

	if c.broken.Allow() {
		c.o.Log.Warn("the email template failed, so the default is used", "error", err)
	}

	plain := *standard
	plain.languages = c.template.Load().languages

	return plain.Render(l)
}

// MessageID returns the Message-ID without its angle brackets.
func (c *Channel) MessageID(m delivery.Message) string {
	about := fmt.Sprint("notification ", m.About())
	if m.Resend != 0 {
		about = fmt.Sprint("resend ", m.Resend, " of ", about)
	}
	if m.Digest != nil {
		about = fmt.Sprint("digest ", m.Digest.Window)
	}

	sum := sha256.Sum256([]byte(about + " " + m.UserID))
	_, domain := splitAddress(c.o.From.Address)

	return hex.EncodeToString(sum[:16]) + "@" + domain
}

// locked reports whether an unsubscribe would stop nothing of a letter. That includes what a digest only counts.
func (c *Channel) locked(l Letter) bool {
	if c.o.Locked == nil || l.Count > max(len(l.Frames), len(l.Items)) {
		return false
	}

	return !slices.ContainsFunc(l.countedFrames(), func(frame string) bool {
		content, err := delivery.Message{Frame: frame}.Content()
		return err != nil || !c.o.Locked(content.Kind)
	})
}

// sentAnyway reports whether the reader may have read some of a letter, or could not.
func (l Letter) sentAnyway() bool {
	return slices.ContainsFunc(l.countedFrames(), func(frame string) bool { return notify.SentAnywayVia(frame, Via.Name) })
}

// countedFrames is allFrames with what a digest only counts. It may repeat some.
func (l Letter) countedFrames() []string {
	frames := l.allFrames()
	for _, it := range l.Items {
		frames = append(frames, it.Frame)
		for _, event := range it.Earlier {
			frames = append(frames, event.Frame)
		}
	}

	return frames
}

// itemFrames returns the frame of each item, also of those that a digest does not list.
func (l Letter) itemFrames() []string {
	frames := slices.Clone(l.Frames)
	for _, it := range l.Items[min(len(frames), len(l.Items)):] {
		frames = append(frames, it.Frame)
	}

	return frames
}

// allFrames returns those of the items, and of their groups' earlier events.
func (l Letter) allFrames() []string {
	frames := slices.Clone(l.Frames)
	for _, events := range l.Earlier {
		for _, event := range events {
			frames = append(frames, event.Frame)
		}
	}

	return frames
}
