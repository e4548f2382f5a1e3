package email

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func groupFrame(text string) string {
	return fmt.Sprintf(`{"group":{"count":6},"message":{"title":"Title","text":%q}}`, text)
}

func TestSingleNotificationHasItsWholeText(t *testing.T) {
	const line = "A line of a long report, which matters."
	title := strings.Repeat("t", 300)

	for _, lineBreak := range []string{"\n", "\r\n", "\r", "\u2028"} {
		frame := fmt.Sprintf(`{"message":{"title":%q,"text":%q}}`, title, strings.Repeat(line+lineBreak, 40)+"  End")
		r := mustRender(t, Letter{Frames: []string{frame}})

		if !strings.Contains(r.Text, title+"\n"+strings.Repeat(line+"\n", 40)+"  End") {
			t.Errorf("%q: %s", lineBreak, r.Text)
		}
		if !strings.Contains(r.HTML, `pre-wrap">`+strings.Repeat(line+"<br>", 40)+"  End") {
			t.Errorf("%q: the HTML lacks lines", lineBreak)
		}
	}
}

func TestLongTextsFillTheSizeLimit(t *testing.T) {
	for _, unit := range []string{"word ", "語", "<\n"} {
		text := strings.Repeat(unit, 15_000)
		for _, events := range []int{0, 5} {
			earlier := slices.Repeat([]GroupEvent{{Frame: groupFrame("Before " + text)}}, events)
			r := mustRender(t, Letter{Frames: []string{groupFrame(text)}, Earlier: map[int][]GroupEvent{0: earlier}})

			if r.size() > maxBody || r.size() < maxBody*85/100 || strings.Count(r.Text, "…") != events+1 {
				t.Errorf("%q with %d events: %d bytes", unit, events, r.size())
			}
		}
	}
}

func TestFullDigestDropsEventsBeforeItems(t *testing.T) {
	l := Letter{Earlier: map[int][]GroupEvent{}}
	for i := range 30 {
		l.Frames = append(l.Frames, groupFrame("Newest"))
		l.Earlier[i] = slices.Repeat([]GroupEvent{{Frame: groupFrame(strings.Repeat("語", 600))}}, 5)
	}

	r := mustRender(t, l)
	if strings.Count(r.Text, "Newest\n\nand 5 more") != 30 {
		t.Error(r.Text)
	}
}

func TestIdenticalEventsAreNotListed(t *testing.T) {
	like := groupFrame("liked your post")

	r := mustRender(t, Letter{Frames: []string{like}, Earlier: map[int][]GroupEvent{0: {{Frame: like}}}})
	if strings.Count(r.Text, "liked") != 1 {
		t.Error(r.Text)
	}
}
