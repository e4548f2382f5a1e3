package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"herald/internal/channel/email"
	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/recipients"
)

// Mutable reports whether the unsubscribe page may offer to mute a notification's resource.
func Mutable(kinds *recipients.Catalogue, l notify.Labels) bool {
	return kinds.ObeysMutes(l) && !kinds.Locks(l.Kind, email.Via.Name)
}

// entriesOf finds the entry of the kinds file for each notification kind in the email that contained the link. It skips
// a kind if users may not turn off its email. The result labels holds the labels of those entries, or is nil if any
// entry has no label. The result prefixes holds those of the entries' patterns that end with a wildcard.
func entriesOf(link email.Link, kinds *recipients.Catalogue) (labels, prefixes []string) {
	for _, kind := range link.Kinds() {
		if kinds.Locks(kind, email.Via.Name) {
			continue
		}

		entry := kinds.EntryOf(kind)
		labels = append(labels, labelIn(entry.Label, link.Locale))
		if entry.IsPrefix() {
			prefixes = append(prefixes, entry.Kind)
		}
	}

	if slices.Contains(labels, "") {
		labels = nil
	}
	slices.Sort(labels)
	slices.Sort(prefixes)

	return slices.Compact(labels), slices.Compact(prefixes)
}

// offers returns the choices that apply to a link's email, in the page's order. It uses the current kinds file, which
// may have changed since the email was sent. prefixes comes from entriesOf.
func offers(link email.Link, kinds *recipients.Catalogue, prefixes []string) (choices []email.UnsubscribeChoice) {
	ignoresMutes := slices.ContainsFunc(link.Kinds(), func(kind string) bool {
		return kind != "" && !Mutable(kinds, notify.Labels{Kind: kind, About: link.About})
	})

	inOneEntry := len(prefixes) == 1 && !slices.ContainsFunc(link.Kinds(), func(kind string) bool {
		return kinds.EntryOf(kind).Kind != prefixes[0]
	})

	if !link.Urgent && len(prefixes) > 0 {
		choices = append(choices, email.DailyEntries)
	}
	if !link.Urgent {
		choices = append(choices, email.Daily)
	}
	if link.About != "" && !ignoresMutes {
		choices = append(choices, email.OnlyResource)
	}
	if inOneEntry {
		choices = append(choices, email.OnlyEntry)
	}
	if kinds.CanUnsubscribe(link.Kind) {
		choices = append(choices, email.OnlyKind)
	}
	if link.Workspace != "" {
		choices = append(choices, email.OnlyWorkspace)
	}

	return append(choices, email.Everything)
}

func sentEmailOf(link email.Link, registered bool) recipients.SentEmail {
	return recipients.SentEmail{
		Kinds: link.Kinds(), About: link.About, Workspace: link.Workspace, Registered: registered, LongDigest: link.LongDigest,
	}
}

// describe adds the resource's title and the user's current settings to a view, and removes from view.Offers the
// unsubscribe choices that would change nothing.
func (a unsubscribeAPI) describe(ctx context.Context, link email.Link, view *email.UnsubscribeView) error {
	optOuts, err := a.Store.OptOutsFor(ctx, link.UserID, sentEmailOf(link, view.Registered), a.Boxes.Retention())
	if err != nil {
		return err
	}

	if slices.Contains(view.Offers, email.OnlyResource) {
		view.Title = a.title(ctx, link)
	}
	view.Off = optOuts.Off
	view.Nested = labelsOf(optOuts.Nested, link.Locale)
	view.Weekly = optOuts.Schedule == recipients.Weekly && !link.Urgent

	if optOuts.FromAll {
		view.Already = []email.UnsubscribeChoice{email.Everything}
		view.Offers = nil

		return nil
	}

	made := map[email.UnsubscribeChoice]bool{
		email.OnlyResource:  optOuts.Muted,
		email.Daily:         optOuts.Schedule == recipients.Daily,
		email.OnlyEntry:     optOuts.FromEntry,
		email.OnlyKind:      optOuts.FromKind && !optOuts.FromEntry,
		email.OnlyWorkspace: optOuts.FromWorkspace,
	}

	// An entry of the kinds file can cover many kinds with a wildcard. If the page offers a choice for the whole entry,
	// it does not also offer that choice for the single kind.
	needless := map[email.UnsubscribeChoice]bool{
		email.DailyEntries: !optOuts.CanDaily,
		email.Daily:        !optOuts.CanDaily || slices.Contains(view.Offers, email.DailyEntries),
		email.OnlyKind:     slices.Contains(view.Offers, email.OnlyEntry),
	}

	var open []email.UnsubscribeChoice
	for _, choice := range view.Offers {
		if made[choice] {
			view.Already = append(view.Already, choice)
		} else if !needless[choice] {
			open = append(open, choice)
		}
	}
	view.Offers = open

	return nil
}

// title returns the notification title that the link's email showed, or "" if the notification is gone or cannot be
// read. The unsubscribe page also works without a title.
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

// KindLabel returns a kind's label from the kinds file. If the kind has no label of its own, it uses the label of the
// longest wildcard pattern that matches, other than "*". It returns "" if there is none. See email.Options.KindLabel.
func KindLabel(kinds *recipients.Catalogue, kind, locale string) (label string) {
	longest := 0
	for _, k := range kinds.Kinds() {
		prefix, open := strings.CutSuffix(k.Kind, "*")

		switch {
		case k.Label == nil:
		case k.Kind == kind:
			return labelIn(k.Label, locale)
		case open && len(prefix) > longest && strings.HasPrefix(kind, prefix):
			longest = len(prefix)
			label = labelIn(k.Label, locale)
		}
	}

	return label
}

// unmutableLabels returns the labels of the kinds that are still sent after the link's resource is muted.
func unmutableLabels(kinds *recipients.Catalogue, link email.Link) []string {
	if link.About == "" {
		return nil
	}

	unmutable := slices.DeleteFunc(slices.Clone(kinds.Kinds()), func(k recipients.Kind) bool {
		return kinds.ObeysMutes(notify.Labels{Kind: k.Kind, About: link.About})
	})

	return labelsOf(unmutable, link.Locale)
}

// labelsOf returns the labels of entries of the kinds file, as the preferences panel shows them, without duplicates.
func labelsOf(entries []recipients.Kind, locale string) (labels []string) {
	for _, k := range entries {
		label := cmp.Or(labelIn(k.Label, locale), k.Kind)
		if !slices.Contains(labels, label) {
			labels = append(labels, label)
		}
	}

	return labels
}

// labelIn returns a recipients.Kind's label in the closest language, or else in English, or else in any language.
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
