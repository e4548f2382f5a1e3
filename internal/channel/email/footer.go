package email

import (
	"slices"
	"strings"

	"herald/internal/delivery/display"
	"herald/internal/notify"
)

// maxLabels is how many kinds a footer can name. If there are more, it names none.
const maxLabels = 3

// labelsOf returns the human-readable labels of the notification kinds in an email, for its footer. It returns nil if
// it cannot find a label for every notification, or if there are more than maxLabels.
func (c *Channel) labelsOf(l Letter) []string {
	if c.o.KindLabel == nil || l.Count > len(l.Frames) {
		return nil
	}

	var labels []string
	for _, frame := range l.allFrames() {
		label := display.OneLine(c.o.KindLabel(notify.LabelsOf(frame).Kind, l.Locale), maxName)
		if label == "" {
			return nil
		}
		if !slices.Contains(labels, label) {
			labels = append(labels, label)
		}
	}
	if len(labels) > maxLabels {
		return nil
	}

	slices.Sort(labels) // sort, because allFrames has no fixed order

	return labels
}

// footerReason returns the sentence in the footer that says why the user gets this email.
func (l Letter) footerReason(words *Words) string {
	if l.Test {
		return testReason
	}

	w := words.Email
	plain, labelled := w.TurnedOn, w.TurnedOnFor
	if l.Essential {
		plain, labelled = w.Locked, w.LockedFor
	}

	var quoted []notify.Actor // labels are joined in the same way as actors' names
	for _, label := range l.KindLabels {
		quoted = append(quoted, notify.Actor{Name: strings.Replace(w.Quote, "#", label, 1)})
	}

	reason := plain
	if len(quoted) > 0 {
		list := w.Names.Actors(quoted, len(quoted), strings.TrimSpace)
		reason = strings.Replace(labelled, "#", list, 1)
	}

	if !strings.HasSuffix(reason, "。") { // the CJK full stop includes its own spacing
		reason += " "
	}

	return strings.TrimSpace(reason + w.schedule(l.Schedule).Reason)
}
