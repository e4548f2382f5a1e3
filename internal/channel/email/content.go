package email

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"

	"herald/internal/channel/email/body"
	"herald/internal/delivery"
	"herald/internal/delivery/display"
	"herald/internal/notify"
	"herald/internal/notify/translation"
)

// Content is the "email" field of a publish request (subject, body, headers and so on), resolved for one recipient.
type Content = delivery.EmailContent

// Contents loads a recipient's Content for each frame (a stored notification's JSON) that has an emailId, and returns
// the results keyed by that ID. The caller passes the frames that the email lists before any others, ordered from
// newest to oldest. The function may stop early, once it has loaded more content than fits into one email.
type Contents func(ctx context.Context, userID string, frames []string) (map[string]Content, error)

// readContents loads the value for Letter.Contents. For a digest about several resources, it loads content only for
// the notifications that must arrive complete.
func (c *Channel) readContents(ctx context.Context, userID string, l Letter) (map[string]Content, error) {
	mixed := l.mixed()
	frames := slices.DeleteFunc(l.allFrames(), func(frame string) bool {
		id, _ := notify.EmailOf(frame)

		return id == "" || (mixed && !l.isComplete(frame))
	})

	if len(frames) == 0 || c.o.Contents == nil {
		return nil, nil
	}

	slices.SortFunc(frames, func(a, b string) int { return compareAge(b, a) })

	return c.o.Contents(ctx, userID, append(frames, l.unlistedDuplicates()...))
}

// unlistedDuplicates returns the frames of the complete notifications that a digest has no room to list, but that
// look the same as a listed one. Their content must be loaded too: if the bodies also match, both notifications share
// one row of the email.
func (l Letter) unlistedDuplicates() (frames []string) {
	if len(l.Items) <= len(l.Frames) {
		return nil
	}

	for i, original := range delivery.Originals(l.Items) {
		frame := l.Items[i].Frame
		id, _ := notify.EmailOf(frame)

		if i >= len(l.Frames) && original < len(l.Frames) && id != "" && l.isComplete(frame) {
			frames = append(frames, frame)
		}
	}

	return frames
}

// isNotLoaded reports whether a notification has stored email content that was not loaded, because the content loaded
// before it already fills the email.
func (l Letter) isNotLoaded(frame string) bool {
	id, _ := notify.EmailOf(frame)
	_, isRead := l.Contents[id]

	return id != "" && !isRead
}

// isComplete reports whether the email must show a notification's whole text and body, or else leave the notification
// to a further email.
func (l Letter) isComplete(frame string) bool { return l.Complete[frame] || notify.NoBell(frame) }

// noteOmissions records in a digest's listing what the digest lacks of each row's own email.
func (l Letter) noteOmissions(listing *delivery.Listing, rows []row) {
	mixed := l.mixed()
	used := l.fields()

	for _, r := range rows {
		for _, frame := range r.frames {
			content := l.contentOf(frame)
			isReplaced := cmp.Or(content.Subject, used.Subject) != used.Subject || cmp.Or(content.ReplyTo, used.ReplyTo) != used.ReplyTo

			switch {
			case l.isNotLoaded(frame) && !r.item.complete:
				listing.NoteOmission(frame, "the digest showed only its message, and left out any body, subject and reply address")
			case content.HasBody() && r.item.Body == nil:
				listing.NoteOmission(frame, "the digest showed only its message, and left out its body")
			case isReplaced && (mixed || r.item.complete):
				listing.NoteOmission(frame, "the digest left out its own subject and reply address")
			}
		}
	}
}

// mixed reports whether the letter is a digest about several resources.
func (l Letter) mixed() bool { return l.Count > 1 && !l.aboutOneResource() }

func (l Letter) contentOf(frame string) Content {
	id, _ := notify.EmailOf(frame)

	return l.Contents[id]
}

// compareAge orders notification frames, oldest first. It compares publish times before IDs, because IDs do not give
// the order within a notification group: the frame of an earlier event may carry the ID of a later event.
func compareAge(a, b string) int {
	timeA, _ := notify.PublishedAt(a)
	timeB, _ := notify.PublishedAt(b)
	idA, _, _ := notify.ParseStored(a)
	idB, _, _ := notify.ParseStored(b)

	return cmp.Or(cmp.Compare(timeA, timeB), cmp.Compare(idA, idB))
}

// fields returns the subject, sender name, reply address and headers that the app has set, combined for the whole
// email.
func (l Letter) fields() notify.EmailFields {
	if len(l.Contents) == 0 || l.mixed() {
		return notify.EmailFields{}
	}

	frames := l.allFrames()
	slices.SortFunc(frames, compareAge)

	oneResource := l.aboutOneResource()
	all := l.contentOf(frames[0]).EmailFields
	all.Headers = maps.Clone(all.Headers)

	for _, frame := range frames[1:] {
		newer := l.contentOf(frame)
		all.FromName = agreed(all.FromName, newer.FromName)

		// The notifications are not about one resource, so keep only the values that all of them share. Otherwise a
		// reply might go to the wrong address.
		if !oneResource {
			all.Subject = agreed(all.Subject, newer.Subject)
			all.ReplyTo = agreed(all.ReplyTo, newer.ReplyTo)
			maps.DeleteFunc(all.Headers, func(name, value string) bool { return newer.Headers[name] != value })

			continue
		}

		all.Subject = cmp.Or(newer.Subject, all.Subject)
		all.ReplyTo = cmp.Or(newer.ReplyTo, all.ReplyTo)
		if len(newer.Headers) > 0 {
			all.Headers = newer.Headers
		}
	}

	return all
}

func agreed(a, b string) string {
	if a != b {
		return ""
	}

	return a
}

// missingBodies returns an explanation for the email's delivery receipt if one of the app's bodies could not be used.
// Otherwise it returns "".
func (l Letter) missingBodies() string {
	contents := slices.Collect(maps.Values(l.Contents))

	switch {
	case slices.ContainsFunc(contents, func(c Content) bool { return c.Gone }):
		return "a body was no longer stored, so the email showed the notification's message instead"
	case slices.ContainsFunc(contents, func(c Content) bool { return c.Stale }):
		return "a message had been edited without its body, so the email showed that message instead"
	default:
		return ""
	}
}

// parseBody parses a body. It resolves relative URLs against the notification's link, or else against app, which may be
// nil.
func parseBody(html, text, link string, app *url.URL, w *Words) *body.Body {
	base, err := url.Parse(display.URL(link, app))
	if err != nil || base.Host == "" {
		base = app
	}

	return body.Parse(html, text, base, w.Email.ViewMedia)
}

// BodyWarnings returns a warning for each part of a body that the sent email will lack. app may be nil.
func BodyWarnings(html, text string, message []byte, app *url.URL) []string {
	if html == "" && text == "" {
		return nil
	}

	return parseBody(html, text, translation.Parse(message).In("").URL, app, english).Warnings()
}
