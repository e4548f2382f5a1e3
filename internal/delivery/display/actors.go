package display

import (
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"

	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/notify/translation/direction"
)

const maxActors = 1000 // a group of notifications counts at most this many actors

// PluralForms holds a phrase for each plural category of a language. A missing category uses plural.Other. In a phrase,
// '#' stands for the number.
type PluralForms map[plural.Form]string

// Count returns the phrase for a number in a language.
func (f PluralForms) Count(lang string, n int) string {
	phrase, ok := f[plural.Cardinal.MatchPlural(language.Make(lang), n, 0, 0, 0, 0)]
	if !ok {
		phrase = f[plural.Other]
	}

	return strings.Replace(phrase, "#", strconv.Itoa(n), 1)
}

// UnmarshalJSON replaces all phrases with those in a JSON object, whose keys are CLDR's category names, such as "one"
// and "few".
func (f *PluralForms) UnmarshalJSON(text []byte) error {
	var named struct{ Zero, One, Two, Few, Many, Other string }
	err := json.Unmarshal(text, &named)

	*f = PluralForms{plural.Zero: named.Zero, plural.One: named.One, plural.Two: named.Two, plural.Few: named.Few, plural.Many: named.Many, plural.Other: named.Other}
	maps.DeleteFunc(*f, func(_ plural.Form, phrase string) bool { return phrase == "" })

	return err
}

// NameList has the words that join a list of names in one language.
type NameList struct {
	Lang, Comma, And string
	Others           PluralForms
}

// lists holds a NameList for each supported language, with the same words as the files in web/inbox/lang. All but
// English were translated by a language model.
var lists = []NameList{
	{"en", ", ", " and ", PluralForms{plural.One: "# other", plural.Other: "# others"}},
	{"de", ", ", " und ", PluralForms{plural.One: "# weitere Person", plural.Other: "# weitere"}},
	{"fr", ", ", " et ", PluralForms{plural.One: "# autre personne", plural.Other: "# autres personnes"}},
	{"es", ", ", " y ", PluralForms{plural.One: "# persona más", plural.Other: "# personas más"}},
	{"pt", ", ", " e ", PluralForms{plural.One: "mais # pessoa", plural.Other: "mais # pessoas"}},
	{"ja", "、", "、", PluralForms{plural.Other: "他#人"}},
	{"zh", "、", "和", PluralForms{plural.Other: "其他 # 人"}},
	{"zh-Hant", "、", "和", PluralForms{plural.Other: "其他 # 人"}},
	{"ar", "، ", " و", PluralForms{plural.One: "شخص آخر", plural.Two: "شخصان آخران", plural.Few: "# أشخاص آخرين", plural.Many: "# شخصًا آخر", plural.Other: "# شخص آخر"}},
}

func listWordsFor(locale string) NameList {
	var tags []string
	for _, w := range lists {
		tags = append(tags, w.Lang)
	}

	return lists[translation.Closest(locale, tags)]
}

// Actors returns a phrase such as "Ana, Bo and 3 others" in the locale's language, or else in English. It names up to
// three actors; if there are more, it names two and counts the rest. Actors without a name count among the others, and
// if none has a name, the result is "". shorten must turn a name into one safe line.
func Actors(actors []notify.Actor, total int, locale string, shorten func(name string) string) string {
	return listWordsFor(locale).Actors(actors, total, shorten)
}

// Actors works like the function Actors, but uses this list's words.
func (w NameList) Actors(actors []notify.Actor, total int, shorten func(name string) string) string {
	var names []string
	for _, actor := range actors {
		if name := shorten(actor.Name); name != "" {
			names = append(names, direction.Isolate(name, direction.Of("", w.Lang)))
		}
	}
	if len(names) == 0 {
		return ""
	}

	if total > len(names) {
		names = names[:min(len(names), 2)]
		rest := total - len(names)
		others := w.Others.Count(w.Lang, rest)
		if total >= maxActors {
			others = strings.Replace(others, strconv.Itoa(rest), strconv.Itoa(rest)+"+", 1)
		}
		names = append(names, others)
	}

	last := len(names) - 1
	if last == 0 {
		return names[0]
	}

	return strings.Join(names[:last], w.Comma) + w.And + names[last]
}
