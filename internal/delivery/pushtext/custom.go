package pushtext

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/clipperhouse/uax29/v3/graphemes"

	"herald/internal/delivery"
	"herald/internal/notify/pushjson"
	"herald/internal/notify/translation/direction"
)

// asciiMark is appended to a text that was cut. Three dots are used instead of "…", because a single "…" makes a whole
// SMS use UTF-16, which doubles its price.
const asciiMark = "..."

// minName is the shortest length, in bytes, to which an actor's name is cut to make room for the message.
const minName = 12

// ForCustomChannel returns the text of a custom channel's message. If the message is a digest that had to be shortened,
// it also returns which notifications the text still lists. The title, a line break and the body together have at most
// maxLength UTF-16 units. maxLength must be at least 70, or 0 for no limit.
func (m *Message) ForCustomChannel(locale string, maxLength int) (Text, *delivery.Listing) {
	l := layout{cut: cutBytes, maxName: maxName}
	fits := func(title, body string) bool {
		return maxLength == 0 || units(title)+len("\n")+units(body) <= maxLength
	}

	t := m.plain(locale, l)
	if t.digest != nil {
		return m.fitDigest(t, locale, maxLength, fits)
	}

	// A group's title names its actors. Shorten their names until there is room for the rest of the message.
	for len(m.newest.group.Actors) > 0 && !fits(t.Title, t.Body) && units(t.Title) > maxLength/2 && l.maxName > minName {
		l.maxName -= 4
		t = m.plain(locale, l)
	}

	switch {
	case fits(t.Title, t.Body):
	case fits(t.Title, asciiMark):
		t.Body = cutUnits(t.Body, maxLength-units(t.Title+"\n"))
	default:
		t.Title = cutUnits(t.Title, maxLength-len("\n"))
		t.Body = ""
	}

	return t, nil
}

// plain lays out the text and inserts its direction marks, so that they count toward the length.
func (m *Message) plain(locale string, l layout) Text {
	t := m.layOut(locale, l)
	t.Title, t.Body = t.Plain()
	t.titleDir, t.bodyDir = "", ""

	return t
}

// fitDigest shortens a digest by leaving out whole lines. Its title still counts all notifications, including the
// omitted ones.
func (m *Message) fitDigest(t Text, locale string, maxLength int, fits func(title, body string) bool) (Text, *delivery.Listing) {
	body, listing := t.FitBody(func(body string) bool { return fits(t.Title, body) })
	if fits(t.Title, body) {
		t.Body = body
		return t, listing
	}

	// No line fits below the title, so the first line takes the title's place.
	more := m.more()
	body, listing = t.FitBody(func(body string) bool {
		first, rest, _ := strings.Cut(body, "\n")
		return fits(first+more, rest)
	})

	first, rest, _ := strings.Cut(body, "\n")
	index := slices.Index(strings.Split(t.Body, "\n"), first)

	if !fits(first+more, rest) {
		first = cutUnits(first, maxLength-len(more+"\n"))
	}

	return Text{Title: first + more, Body: rest, URL: m.listed[index].text(locale).URL}, listing
}

// units returns the length of s in UTF-16 code units.
func units(s string) int {
	n := 0
	for _, r := range s {
		n += utf16.RuneLen(r)
	}

	return n
}

// cutBytes is like pushjson.Cut, but it keeps composed characters whole, and ASCII text stays ASCII.
func cutBytes(s string, maxBytes int) string {
	short := pushjson.Cut(s, maxBytes)
	if short == s {
		return s
	}

	size := len(strings.TrimSuffix(short, "…"))
	kept := wholeCharacters(s, size, func(character string) int { return len(character) })

	if strings.ContainsFunc(kept, func(r rune) bool { return r > unicode.MaxASCII }) {
		return kept + "…"
	}

	return kept + asciiMark
}

// cutUnits shortens s and appends asciiMark, so that the result has at most maxUnits UTF-16 units. It cuts after a word
// if that wastes little room.
func cutUnits(s string, maxUnits int) string {
	const longestWord = 20 // in UTF-16 units

	for room := maxUnits - len(asciiMark); ; {
		kept := wholeCharacters(s, room, units)

		end := strings.LastIndexAny(s[:min(len(s), len(kept)+1)], " \n")
		if end > 0 && units(kept[end:]) <= longestWord {
			kept = strings.TrimRight(kept[:end], " \n")
		}

		// If the cut left a Unicode directional isolate open, it would change the direction of any text that the app
		// appends. So Balance closes it, and the closing character counts toward the limit.
		cut := direction.Balance(kept) + asciiMark

		excess := units(cut) - maxUnits
		if excess <= 0 {
			return cut
		}

		// Reduce the room by only half of the excess. Cutting off the character that opens a directional isolate saves
		// two units, because Balance then no longer adds a closing character.
		room -= (excess + 1) / 2
	}
}

// wholeCharacters returns the longest prefix of s whose size is within limit. It never separates the code points that a
// person sees as one character, such as a flag or a letter with an accent.
func wholeCharacters(s string, limit int, size func(character string) int) string {
	characters := graphemes.FromString(s)

	for characters.Next() {
		limit -= size(characters.Value())
		if limit < 0 {
			return s[:characters.Start()]
		}
	}

	return s
}
