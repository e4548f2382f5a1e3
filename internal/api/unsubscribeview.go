package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"herald/internal/channel/email"
	"herald/internal/message/translation"
	"herald/internal/store/recipients"
	"herald/notify"
)

// Mutable reports whether the unsubscribe page may offer to mute a notification's thing.
func Mutable(kinds *recipients.Catalogue, l notify.Labels) bool {
	return kinds.ObeysMutes(l) && !kinds.Locks(l.Kind, email.Via.Name)
}

// offers returns the choices that fit a link's e-mail, the mildest first. The catalogue may have changed since.
func offers(link email.Link, kinds *recipients.Catalogue) (choices []email.Choice) {
	ignoresMutes := slices.ContainsFunc(link.Kinds(), func(kind string) bool {
		return kind != "" && !Mutable(kinds, notify.Labels{Kind: kind, About: link.About})
	})

	if link.About != "" && !ignoresMutes {
		choices = append(choices, email.OnlyThing)
	}
	if !link.Urgent {
		choices = append(choices, email.Daily)
	}
	if kinds.CanUnsubscribe(link.Kind) {
		choices = append(choices, email.OnlyKind)
	}
	if link.Workspace != "" {
		choices = append(choices, email.OnlyWorkspace)
	}

	return append(choices, email.Everything)
}

func mailingOf(link email.Link, registered bool) recipients.Mailing {
	return recipients.Mailing{
		Kinds: link.Kinds(), About: link.About, Workspace: link.Workspace, Registered: registered, LongDigest: link.LongDigest,
	}
}

// describe adds the thing's title and what is set already to a view, and removes the offers that would change nothing.
func (a unsubscribeAPI) describe(ctx context.Context, link email.Link, view *email.UnsubscribeView) error {
	standing, err := a.Store.StandingOf(ctx, link.UserID, mailingOf(link, view.Registered), a.Boxes.Retention())
	if err != nil {
		return err
	}

	if slices.Contains(view.Offers, email.OnlyThing) {
		view.Title = a.title(ctx, link)
	}
	view.Off = standing.Off
	view.Weekly = standing.Schedule == recipients.Weekly && !link.Urgent

	if standing.FromAll {
		view.Already = []email.Choice{email.Everything}
		view.Offers = nil

		return nil
	}

	made := map[email.Choice]bool{
		email.OnlyThing:     standing.Muted,
		email.Daily:         standing.Schedule == recipients.Daily,
		email.OnlyKind:      standing.FromKind,
		email.OnlyWorkspace: standing.FromWorkspace,
	}

	var open []email.Choice
	for _, choice := range view.Offers {
		if made[choice] {
			view.Already = append(view.Already, choice)
		} else if choice != email.Daily || standing.CanDaily {
			open = append(open, choice)
		}
	}
	view.Offers = open

	return nil
}

// title returns the title that the e-mail had, while its notification is stored. The page also works without it.
func (a unsubscribeAPI) title(ctx context.Context, link email.Link) string {
	if link.Titled == 0 {
		return ""
	}

	group, err := a.Boxes.Group(ctx, link.UserID, link.Titled)
	if err != nil {
		return ""
	}

	for _, event := range group.Events {
		title := link.TitleIn(event.JSON)
		if title != "" && !event.Gone {
			return title
		}
	}

	return ""
}

// kindLabel returns the label of the kind's entry, or else of the closest wider one except "*".
func kindLabel(kinds *recipients.Catalogue, kind, locale string) (label string, wider bool) {
	longest := 0
	for _, k := range kinds.Kinds() {
		prefix, open := strings.CutSuffix(k.Kind, "*")

		switch {
		case k.Label == nil:
		case k.Kind == kind:
			return labelIn(k.Label, locale), false
		case open && len(prefix) > longest && strings.HasPrefix(kind, prefix):
			longest = len(prefix)
			label = labelIn(k.Label, locale)
		}
	}

	return label, true
}

// unmutableLabels names the kinds that still arrive once the link's thing is muted.
func unmutableLabels(kinds *recipients.Catalogue, link email.Link) (labels []string) {
	if link.About == "" {
		return nil
	}

	for _, k := range kinds.Kinds() {
		label := cmp.Or(labelIn(k.Label, link.Locale), k.Kind)
		obeys := kinds.ObeysMutes(notify.Labels{Kind: k.Kind, About: link.About})
		if !obeys && !slices.Contains(labels, label) {
			labels = append(labels, label)
		}
	}

	return labels
}

// labelIn returns a recipients.Kind's label in the closest language, else in English, else in any.
func labelIn(label any, locale string) string {
	byLanguage, _ := label.(map[string]string)
	if len(byLanguage) == 0 {
		text, _ := label.(string)
		return text
	}

	tags := slices.Sorted(maps.Keys(byLanguage))
	tags = slices.Insert(tags, 0, tags[translation.Closest("en", tags)])

	return byLanguage[tags[translation.Closest(locale, tags)]]
}
