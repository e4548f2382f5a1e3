package email

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"herald/internal/delivery/display"
	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/notify/translation/direction"
)

// Item is a notification as a template sees it. Its URLs are absolute and safe, or empty.
type Item struct {
	Kind, Workspace string
	WorkspaceName   string // if it is registered
	About, Ref      string
	Title, Text     string // at least one is set
	URL, Avatar     string
	Link            string    // URL, or else the app's
	Severity        string    // info, success, warning, error or empty
	SeverityLabel   string    // in the user's language
	Actors          string    // "Ana, Bo and 3 others"
	Progress        string    // "62%"
	Time            string    // SentAt as the user writes it: "19 Dec 2026, 20:30 CET"
	Sent            string    // Time with a label: "Sent 19 Dec 2026, 20:30 CET"
	SentAt          time.Time // in the user's time zone; zero in a test message
	Actions         []Action
	Message         map[string]any // if it is an object: as published, but translated and without null fields

	TitleLanguage, TextLanguage Language

	Earlier     []Item // a group's events before this one, newest first, each with only its own actor
	MoreEarlier string // "and 5 more", if the group has further events

	Author       string // whose words Title and Text are: the event's actor, or Actors if all events say the same
	AuthorAvatar string // Avatar, unless that is another actor's

	Repeats string // "55 notifications", if it stands for several identical ones

	Body *Body // with Page.Conversation; Text is then empty

	frame      string
	complete   bool // see Letter.isComplete
	fromName   string
	events     int    // of its group
	alike      []Item // its group's earlier events, if they all say what it says
	actorCount int
	ownAvatar  string // the message's, whoever its actor is
}

// Preview returns the beginning of Text, for the line that mail programs show beside the subject.
func (it Item) Preview() string {
	if it.Body != nil {
		return display.OneLine(it.Body.preview, maxTitle)
	}

	return display.OneLine(it.Text, maxTitle)
}

// FitsOneLine reports whether a compact page can show the item with only its title, its text, its link and its time.
func (it Item) FitsOneLine() bool {
	return !it.complete && it.Body == nil && len(it.Earlier)+len(it.Actions) == 0 && it.MoreEarlier == ""
}

// TimeDir returns the direction of Time, which is that of its first letter. A month's name may come before the time zone's.
func (it Item) TimeDir() string { return cmp.Or(direction.FirstLetter(it.Time), "ltr") }

// SentDir returns the direction of Sent, whose label may be written in another direction than Time.
func (it Item) SentDir() string { return cmp.Or(direction.FirstLetter(it.Sent), "ltr") }

// Indented reports whether Text has spaces that HTML would collapse.
func (it Item) Indented() bool {
	return strings.Contains(it.Text, "  ") || strings.Contains(it.Text, "\n ")
}

// Language is that of a string, and its direction. Each is empty if it is unknown.
type Language struct{ Lang, Dir string }

// Mark returns the string for a subject or plain text, which have no other way to state a direction.
func (l Language) Mark(s string) string { return direction.Mark(s, l.Dir) }

// Action is a link. Opening it completes nothing.
type Action struct{ Label, URL string }

// Dir returns the label's direction for HTML.
func (a Action) Dir() string { return cmp.Or(direction.Of(a.Label, ""), "auto") }

// What is longer is cut, in characters. Titles and texts are cut only in digests, or to
// fit into maxBody.
const (
	maxTitle, maxText, maxName = 200, 600, 60

	maxActions = 2
)

// item reads a frame. A message is any JSON, so a field of another type counts as absent.
func item(frame string, l Letter, w *Words) (Item, error) {
	base := l.AppURL
	var f struct {
		Kind, Workspace string
		About, Ref      string
		SentAt, TS      int64
		Message         json.RawMessage
		Group           struct {
			Count      int
			ActorCount int
			Actors     []notify.Actor
		}
	}
	if err := json.Unmarshal([]byte(frame), &f); err != nil {
		return Item{}, fmt.Errorf("a frame of the notification history: %w", err)
	}
	message := translation.Parse(f.Message)
	found, m := message.In(l.Locale), localize(f.Message, message, l.Locale)
	it := Item{
		Kind: f.Kind, Workspace: f.Workspace, About: f.About, Ref: f.Ref, Message: m, events: f.Group.Count, actorCount: f.Group.ActorCount,
		Title: display.OneLine(found.Title, maxBody), Text: display.Clean(found.Text, maxBody),
		URL: display.URL(found.URL, base, "mailto"),
	}
	it.WorkspaceName = l.Workspaces[f.Workspace].DisplayName()
	it.TitleLanguage = Language{found.TitleLang, direction.Of(it.Title, found.TitleLang)}
	it.TextLanguage = Language{found.TextLang, direction.Of(it.Text, found.TextLang)}
	if it.Title == "" && it.Text == "" {
		it.Title = w.Untitled
	}
	if it.Link = it.URL; it.Link == "" && base != nil {
		it.Link = base.String()
	}
	if at := cmp.Or(f.SentAt, f.TS); at > 0 { // a broadcast's copy may be stored long after it was sent
		it.SentAt = time.UnixMilli(at).In(cmp.Or(l.Zone, time.UTC))
		it.Time = w.time(it.SentAt, l.Locale)
		it.Sent = strings.Replace(w.Email.Sent, "#", it.Time, 1)
	}
	if severity := stringIn(m["severity"]); w.Email.Severities[severity] != "" {
		it.Severity, it.SeverityLabel = severity, w.Email.Severities[severity]
	}
	if number, ok := m["progress"].(json.Number); ok {
		done, _ := number.Float64()
		if done < 1 {
			done = min(done, 0.99) // what is unfinished is not rounded up to 100%
		}
		it.Progress = fmt.Sprintf("%.0f%%", 100*min(max(done, 0), 1))
	}
	actions, _ := m["actions"].([]any)
	for _, action := range actions {
		a, _ := action.(map[string]any)
		label := display.OneLine(stringIn(a["label"]), maxName)
		// Without a URL of its own it leads to the notification's page or the app, where the user can take it.
		if link := cmp.Or(display.URL(stringIn(a["url"]), base, "mailto"), it.Link); label != "" && link != "" && len(it.Actions) < maxActions {
			it.Actions = append(it.Actions, Action{label, link})
		}
	}
	it.Avatar = display.Picture(stringIn(m["avatar"]), stringIn(m["icon"]), f.Group.Actors, base)
	it.ownAvatar = display.Picture(stringIn(m["avatar"]), stringIn(m["icon"]), nil, base)
	it.AuthorAvatar = it.ownAvatar
	if len(f.Group.Actors) > 0 {
		it.AuthorAvatar = cmp.Or(it.ownAvatar, display.URL(f.Group.Actors[0].Avatar, base))
		it.Author = direction.Isolate(display.OneLine(f.Group.Actors[0].Name, maxName), w.Dir)
	}
	it.Actors = w.Email.Names.Actors(f.Group.Actors, f.Group.ActorCount, func(name string) string { return display.OneLine(name, maxName) })

	it.frame = frame
	it.fromName = direction.Isolate(display.OneLine(l.contentOf(frame).FromName, maxName), w.Dir)
	it.Author = cmp.Or(it.fromName, it.Author)

	return it, nil
}

// localize decodes a message that is an object, in a locale's language. It keeps the field translations, which may
// be the app's own and be used by its templates.
func localize(published json.RawMessage, parsed *translation.Message, locale string) map[string]any {
	m, _ := decode(published).(map[string]any)
	if m["translations"] != nil {
		fields, _ := decode(parsed.JSON(locale)).(map[string]any)
		maps.Copy(m, fields)
	}
	return m
}

func decode(data json.RawMessage) (value any) {
	numbers := json.NewDecoder(bytes.NewReader(data))
	numbers.UseNumber() // so that a template prints an order number as it was sent
	_ = numbers.Decode(&value)
	dropNulls(value)
	return value
}

// dropNulls removes null fields, because a template can look into a missing field but fails on a null one.
func dropNulls(value any) {
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			if dropNulls(field); field == nil {
				delete(v, name)
			}
		}
	case []any:
		for _, element := range v {
			dropNulls(element)
		}
	}
}

func stringIn(v any) string {
	s, _ := v.(string)
	return s
}
