package email

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/notify"
)

func storedFrame(id int, kind, message string) string {
	return fmt.Sprintf(`%s%d,"prev":0,"ts":1798000000000,"kind":%q,"message":%s}`, notify.StoredHead, id, kind, message)
}

// jobItems returns items with the ids from 100 on, which replace # in message.
func jobItems(count int, message string) (items []delivery.DigestItem) {
	for id := 100; id < 100+count; id++ {
		frame := storedFrame(id, "job", strings.ReplaceAll(message, "#", fmt.Sprint(id)))
		items = append(items, delivery.DigestItem{Frame: frame})
	}

	return items
}

func letterOfItems(items []delivery.DigestItem) Letter {
	digest, groups := delivery.NewDigest(items)

	return Letter{Frames: digest.Frames, Count: digest.Count, Items: digest.Items, Earlier: groups.Earlier}
}

var (
	longJob      = `{"title":"Job #.","url":"https://example.com/#","text":"` + strings.Repeat("語", 600) + `"}`
	mentionFrame = storedFrame(2, "mention", `"Mentioned"`)
	lockedFrame  = storedFrame(1, "job", `"Locked"`)
)

func TestIdenticalItemsShareARow(t *testing.T) {
	items := jobItems(55, `{"title":"Failed","run":#}`)
	for i, field := range []string{`"text":"a"`, `"url":"/a"`, `"actions":[{"label":"a"}]`} {
		items = append(items, delivery.DigestItem{Frame: storedFrame(i+1, "job", `{"title":"Failed",`+field+`}`)})
	}

	for _, words := range languages {
		locale := words.Lang
		l := letterOfItems(items)
		l.Locale = locale
		r := mustRender(t, l)

		want := words.Email.Notifications.Count(locale, 55)
		if strings.Count(r.Text, "Failed") != 4 || !strings.Contains(r.Text, want) || !strings.Contains(r.HTML, want) || omitsAny(r, l) {
			t.Errorf("%s: %s", locale, r.Text)
		}
	}
}

func TestDigestShortensTextsBeforeItDropsItems(t *testing.T) {
	items := append(jobItems(12, longJob), delivery.DigestItem{Frame: lockedFrame, Important: true})
	r := mustRender(t, letterOfItems(items))

	before, _, found := strings.Cut(r.Text, "Locked")
	if !found || strings.Count(before, "Job ") != 12 || r.size() > maxBody || omitsAny(r, letterOfItems(items)) {
		t.Errorf("%d bytes: %s", r.size(), r.Text)
	}
}

func TestFullDigestKeepsImportantItemsAndEveryKind(t *testing.T) {
	own, err := templateOf(customSources(t))
	if err != nil {
		t.Fatal(err)
	}

	comment := storedFrame(3, "job", `"Comment"`)
	for name, oldest := range map[string][]delivery.DigestItem{
		"items": {{Frame: mentionFrame}, {Frame: lockedFrame, Important: true}},
		"groups": {
			{Frame: storedFrame(4, "job", `"Reply"`), Earlier: []GroupEvent{{Frame: mentionFrame}}},
			{Frame: comment, Earlier: []GroupEvent{{Frame: lockedFrame, Important: true}}},
		},
	} {
		for _, count := range []int{48, 70} {
			for _, template := range []*Template{standard, own} {
				r, err := template.Render(letterOfItems(append(jobItems(count, longJob), oldest...)))
				if err != nil || r.size() > maxBody {
					t.Fatal(r.size(), err)
				}

				top, _, _ := strings.Cut(r.Text, "Job ")
				more := fmt.Sprintf("and %d more", count-strings.Count(r.Text, "Job "))
				if !strings.Contains(top, "Locked") || !strings.Contains(r.Text, "Mentioned") || !strings.Contains(r.Text, more) {
					t.Errorf("%s after %d: %.400s", name, count, r.Text)
				}

				expectListedJobs(t, r, count)
			}
		}
	}
}

func expectListedJobs(t *testing.T, r Rendered, count int) {
	t.Helper()

	for id := 100; id < 100+count; id++ {
		if r.listing.OmitsItem(notify.ID(id)) == strings.Contains(r.Text, fmt.Sprint("Job ", id)) {
			t.Errorf("the listing is wrong about %d", id)
		}
	}
}

func TestOwnTemplateWithoutRepeatsIsNotFolded(t *testing.T) {
	own, err := templateOf(map[string]string{"body.txt": "{{.Subject}}: {{len .Items}} {{.More}}"})
	if err != nil {
		t.Fatal(err)
	}

	r, err := own.Render(letterOfItems(jobItems(55, `"Failed"`)))
	if err != nil || !strings.HasSuffix(r.Text, ": 50 and 5 more") || !r.listing.OmitsItem(154) {
		t.Error(r.Text, err)
	}
}

func TestLongGroupKeepsImportantEventsAndEveryKind(t *testing.T) {
	var events []GroupEvent
	for _, it := range jobItems(90, longJob) {
		events = append(events, GroupEvent{Frame: it.Frame})
	}

	events = append(events, GroupEvent{Frame: mentionFrame}, GroupEvent{Frame: lockedFrame, Important: true})
	r := mustRender(t, Letter{Frames: []string{storedFrame(200, "job", `"Newest"`)}, Earlier: map[int][]GroupEvent{0: events}})

	if r.size() > maxBody || !strings.Contains(r.Text, "Mentioned") || !strings.Contains(r.Text, "Locked") {
		t.Errorf("%d bytes: %s", r.size(), r.Text)
	}

	if r.listing.OmitsItem(200) || r.listing.OmitsEvent(lockedFrame) || !r.listing.OmitsEvent(events[89].Frame) {
		t.Errorf("%+v", r.listing)
	}
}

func omitsAny(r Rendered, l Letter) bool {
	return slices.ContainsFunc(l.itemFrames(), func(frame string) bool {
		id, _, _ := notify.ParseStored(frame)

		return r.listing.OmitsItem(id)
	})
}
