package simulation

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Texts and bodies are padded with different words, so that neither can stand in for the other.
const (
	textWord = " lorem"
	bodyWord = " ipsum"
)

func paddedText(id, version int, e event) string { return padded(id, version, e, textWord) }
func paddedBody(id, version int, e event) string { return padded(id, version, e, bodyWord) }

func padded(id, version int, e event, word string) string {
	if e.Padding == 0 {
		return textOf(id, version)
	}

	return textOf(id, version) + strings.Repeat(word, e.Padding/len(word)) + " end."
}

var paddingRun = regexp.MustCompile(`(` + textWord + `|` + bodyWord + `){2,}`)

// abridged returns a request without its padding, for a person to read.
func abridged(request string) string { return paddingRun.ReplaceAllString(request, "$1 […]") }

// A layout is what an email says in its two parts. It is empty for the other channels.
type layout struct {
	Parts []string // the words of the text and of the HTML, each after a single space
	Size  int      // of both parts, in bytes

	Counted   int  // the sum of every "and 5 more"
	Follows   int  // how many email-only notifications it leaves for further emails
	Continues bool // it says that it is such a further email
	Paused    bool // it says that a pause has held its notifications
}

var (
	htmlTag       = regexp.MustCompile(`<[^>]*>`)
	moreLine      = regexp.MustCompile(`(?m)^and (\d+) more\b`)
	pauseSentence = regexp.MustCompile(`notifications\s+(are|were)\s+paused`)
	followsLine   = regexp.MustCompile(`(?m)^(\d+) more notifications? follows? in another email`)
)

func layoutOf(plain, html string) layout {
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }

	return layout{
		Parts:     []string{words(plain), words(htmlTag.ReplaceAllString(html, " "))},
		Size:      len(plain) + len(html),
		Counted:   sumOf(moreLine, plain),
		Follows:   sumOf(followsLine, plain),
		Continues: strings.Contains(plain, "continues an earlier one"),
		Paused:    pauseSentence.MatchString(plain),
	}
}

func sumOf(line *regexp.Regexp, text string) int {
	sum := 0

	for _, match := range line.FindAllStringSubmatch(text, -1) {
		count, _ := strconv.Atoi(match[1]) // the pattern has only digits there
		sum += count
	}

	return sum
}

// has reports whether both parts contain some words.
func (l layout) has(words string) bool {
	return !slices.ContainsFunc(l.Parts, func(part string) bool { return !strings.Contains(part, words) })
}

// large reports whether an email may have had no room for another of the longest events. It can have 96 KB once it is encoded.
func (l layout) large() bool { return l.Size > 64_000 }

// judgeLayout checks that an email shows each of its events in both parts, with all that belongs to it.
func (j *judge) judgeLayout(index int) {
	m := j.Messages[index]
	if m.Channel != "email" {
		return
	}

	for _, n := range slices.Concat(j.items[index]...) {
		if !m.Traces.shows(n.id) {
			continue
		}

		if !m.has(textOf(n.id, m.Traces[n.id][0])) {
			j.blame("not in the text", n, "is missing from a part of the email at %s", clock(m.At))
			continue
		}

		j.judgeBody(index, n)

		if n.NoBell || (n.mustBeComplete() && len(j.items[index]) > 1) {
			j.judgeComplete(index, n)
		}
	}
}

// judgeComplete checks that nothing is cut from a notification that must be complete. Its body replaces its text, except in a
// digest about several things (docs/digests.md).
func (j *judge) judgeComplete(index int, n *notice) {
	m := j.Messages[index]
	version := m.Traces[n.id][0]
	withBody := m.has(bodyMark + " " + textOf(n.id, version))

	if withBody && !m.has(bodyMark+" "+paddedBody(n.id, version, n.event)) {
		j.blame("incomplete", n, "must be complete, but came at %s without the end of its body", clock(m.At))
	}

	needsText := !withBody || j.aboutOneThing(index) == no
	if needsText && !m.has(paddedText(n.id, version, n.event)) {
		j.blame("incomplete", n, "must be complete, but came at %s without the end of its text", clock(m.At))
	}
}

// emailsFor returns the emails by the end of r that show n, and those that may count it instead.
func (j *judge) emailsFor(n *notice, r *rest) (showing, counting []int) {
	for i, m := range j.Messages {
		if m.User != n.user || m.Channel != "email" || m.At.After(r.Looked.To) {
			continue
		}

		if m.Traces.shows(n.id) {
			showing = append(showing, i)
		} else if j.carries(i, n) || j.mayCount(i, n) {
			counting = append(counting, i)
		}
	}

	return showing, counting
}

// judgeSent checks that the timeline says whether an email has shown n or only counted it.
func (j *judge) judgeSent(n *notice, o outcome, r *rest) {
	showing, counting := j.emailsFor(n, r)
	saysCounted := strings.Contains(o.Detail, "only counted")

	switch {
	case saysCounted && len(counting) == 0:
		j.blame("timeline (counted)", n, "was counted by no email, but has at %s: %s", clock(r.Looked.To), o.Detail)
	case !saysCounted && len(showing) == 0:
		j.blame("timeline (shown)", n, "was shown by no email, but has at %s: %s", clock(r.Looked.To), o.Detail)
	}

	j.requireCount(n, r)
}

// requireCount notes which email must have counted n, which was sent by the end of r, if no other email can have.
func (j *judge) requireCount(n *notice, r *rest) {
	showing, counting := j.emailsFor(n, r)
	if len(showing) > 0 || len(counting) != 1 {
		return
	}

	// A digest counts a whole group as one.
	index := counting[0]
	same := func(o *notice) bool { return o.id == n.id || (!j.carries(index, n) && slices.Contains(n.peers, o)) }

	if !slices.ContainsFunc(j.counted[index], same) {
		j.counted[index] = append(j.counted[index], n)
	}
}

// judgeCounts checks that each email's numbers cover all that it has sent without showing it.
func (j *judge) judgeCounts() {
	for i, m := range j.Messages {
		if counted := j.counted[i]; len(counted) > m.Counted {
			j.blame("miscounted", counted[0], "is one of %d that the email at %s does not show, but it counts %d", len(counted), clock(m.At), m.Counted)
		}
	}
}

// judgePushedOut checks that skipped events have not taken the place of n, which was owed by r. A group keeps the
// oldest waiting event, and its email has room for heldEvents (docs/groups.md).
func (j *judge) judgePushedOut(n *notice, r *rest) {
	showing, counting := j.emailsFor(n, r)
	older := func(o *notice) bool { return o.before(n) != no }

	if len(showing) > 0 || len(counting) == 0 || n.isResend() || slices.ContainsFunc(n.peers, older) {
		return
	}

	crowded := func(index int) bool {
		shown := func(o *notice) bool { return j.Messages[index].Traces.shows(o.id) }
		others := slices.DeleteFunc(slices.Clone(n.peers), func(o *notice) bool { return !shown(o) })

		return len(others) >= heldEvents || j.full(index)
	}

	if !slices.ContainsFunc(counting, crowded) {
		j.blame("pushed out", n, "was only counted at %s, although the email had room for it", clock(j.Messages[counting[0]].At))
	}
}
