package pushtext

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/pushjson"
)

const family = "👨‍👩‍👧‍👦"

// frameOf returns a notification that links to its ID. With a name, it is a group of 40 actors.
func frameOf(id int, title, text, name string) string {
	message := pushjson.Marshal(map[string]string{"title": title, "text": text, "url": fmt.Sprint("/", id)})
	frame := fmt.Sprintf(`%s%d%s0%s1,"message":%s`, notify.StoredHead, id, notify.StoredPrev, notify.StoredTS, message)
	if name == "" {
		return frame + "}"
	}

	group := pushjson.Marshal(Group{Count: 40, ActorCount: 40, Actors: []notify.Actor{{Name: name}, {Name: name}}})

	return fmt.Sprintf(`%s,"group":%s}`, frame, group)
}

func digestOf(items ...delivery.DigestItem) *Message {
	digest, _ := delivery.NewDigest(items)

	return Of(delivery.Message{Frame: items[0].Frame, Digest: digest})
}

func TestASingleTextIsCutWithAMark(t *testing.T) {
	repeat := strings.Repeat

	for _, c := range []struct{ title, text, name, want string }{
		{"Hi", repeat("x", 67), "", "Hi|" + repeat("x", 67)},
		{"Hi", repeat("x", 68), "", "Hi|" + repeat("x", 64) + "..."},
		{"Hi", repeat("Pay 1,000,000. ", 9), "", "Hi|" + repeat("Pay 1,000,000. ", 4) + "Pay..."},
		{"Hi", repeat("日", 67), "", "Hi|" + repeat("日", 67)},
		{"Hi!", repeat("😀", 34), "", "Hi!|" + repeat("😀", 31) + "..."},
		{"Hi", repeat(family, 9), "", "Hi|" + repeat(family, 5) + "..."},
		{"Hi!", repeat("🇨🇿", 20), "", "Hi!|" + repeat("🇨🇿", 15) + "..."},
		{"Hi!", repeat("e\u0301", 40), "", "Hi!|" + repeat("e\u0301", 31) + "..."},
		{"Hi", "a\u2067" + repeat("ש", 90), "", "Hi|a\u2067" + repeat("ש", 61) + "\u2069..."},
		{repeat("x", 300), "More", "", repeat("x", 66) + "...|"},
		{repeat("x", 68), "More", "", repeat("x", 66) + "...|"},
		{"liked your photo", "", "Bo", "Bo, Bo and 38 others|liked your photo"},
		{"liked your photo", "", repeat("N", 60), repeat("N", 13) + "..., " + repeat("N", 13) + "... and 38 others|liked your photo"},
	} {
		got, _ := Of(delivery.Message{Frame: frameOf(1, c.title, c.text, c.name)}).ForCustomChannel("", 70)
		if got.Title+"|"+got.Body != c.want {
			t.Errorf("got  %s|%s\nwant %s", got.Title, got.Body, c.want)
		}
	}
}

func TestAShortDigestShowsTheUrgentNotificationFirst(t *testing.T) {
	m := digestOf(
		delivery.DigestItem{Frame: frameOf(3, "Bo has commented on the plan", "", "")},
		delivery.DigestItem{Frame: frameOf(2, "Cy has commented on the plan", "", "")},
		delivery.DigestItem{Frame: frameOf(1, "Outage", "The checkout has failed in all regions since five past noon", ""), Important: true},
	)

	const outage = "Outage: The checkout has failed in all regions since five past noon"

	for maxLength, want := range map[int]string{
		70:  "Outage: The checkout has failed in all regions since five... (+2)||/1|[1]",
		80:  outage + " (+2)||/1|[1]",
		110: "Bo has commented on the plan (+2)|" + outage + "|/3|[1]",
		130: "Bo has commented on the plan (+2)|" + outage + "\nBo has commented on the plan|/3|[1 3]",
		159: "Bo has commented on the plan (+2)|Bo has commented on the plan\nCy has commented on the plan\n" + outage + "|/3|[1 2 3]",
	} {
		text, listing := m.ForCustomChannel("", maxLength)
		listed := slices.DeleteFunc([]notify.ID{1, 2, 3}, listing.OmitsItem)

		if got := fmt.Sprintf("%s|%s|%s|%d", text.Title, text.Body, text.URL, listed); got != want {
			t.Errorf("%d: got %q, want %q", maxLength, got, want)
		}
	}
}

func TestOnlyACustomChannelGetsASCIIMarks(t *testing.T) {
	long := strings.Repeat("x", 300)

	for _, m := range []*Message{
		Of(delivery.Message{Frame: frameOf(1, long, long, long)}),
		digestOf(delivery.DigestItem{Frame: frameOf(2, long, long, "")}, delivery.DigestItem{Frame: frameOf(1, "Hi", long, long)}),
	} {
		push := m.In("de")
		custom, _ := m.ForCustomChannel("de", 0)

		pushed := push.Title + "\n" + push.Body
		if got := custom.Title + "\n" + custom.Body; !strings.Contains(pushed, "…") || got != strings.ReplaceAll(pushed, "…", "...") {
			t.Errorf("a push has %s\nand a custom channel %s", pushed, got)
		}
	}
}

func FuzzCustomTextIsWithinMaxLength(f *testing.F) {
	locales := []string{"", "fr", "ar", "ja"}

	for i, piece := range []string{"a", "word ", "日本語", family, "Bo כתב\n", "\u2067", "\u0301", `"`, " "} {
		for _, extra := range []uint16{0, 230} {
			f.Add(strings.Repeat(piece, 9), strings.Repeat(piece, 200), "", locales[i%len(locales)], extra)
			f.Add(strings.Repeat(piece, 300), piece, strings.Repeat(piece, 80), locales[i%len(locales)], extra)
		}
	}

	f.Fuzz(func(t *testing.T, title, text, name, locale string, extra uint16) {
		maxLength := 70 + int(extra)

		var items []delivery.DigestItem
		for id := 11; id > 0; id-- {
			items = append(items, delivery.DigestItem{Frame: frameOf(id, title, text, name)})
		}

		for _, m := range []*Message{digestOf(items[0]), digestOf(items...)} {
			got, _ := m.ForCustomChannel(locale, maxLength)
			whole := got.Title + "\n" + got.Body

			if len(utf16.Encode([]rune(whole))) > maxLength || !utf8.ValidString(whole) || got.Title == "" {
				t.Errorf("%d: %q", maxLength, whole)
			}
			if m.count > 0 && !strings.HasSuffix(got.Title, fmt.Sprintf(" (+%d)", m.count-1)) {
				t.Errorf("%q does not count %d notifications", got.Title, m.count)
			}
		}
	})
}
