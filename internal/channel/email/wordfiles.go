package email

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/language"

	"herald/internal/base/input"
	"herald/internal/delivery/display"
	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/notify/translation/direction"
)

// WordFiles is the glob pattern for the JSON files that add a language to the emails, or change a language's texts.
const WordFiles = "words.*.json"

const maxWordBytes = 1000 // the maximum length of one text in a words file

// languageSet holds the words of each language. English comes first.
type languageSet []*Words

// languages are the built-in languages. All but English were translated by a language model.
var languages = func() languageSet {
	dir, _ := fs.Sub(files, "template") // cannot fail for these constant arguments
	names, _ := fs.Glob(dir, WordFiles)

	set, err := languageSet{{Lang: "en"}}.with(names, func(name string) ([]byte, error) { return fs.ReadFile(dir, name) })
	if err != nil {
		panic(err)
	}

	return set
}()

var english = languages[0]

// closest returns the words of the language that best matches a locale, or else the English words.
func (set languageSet) closest(locale string) *Words {
	tags := make([]string, len(set))
	for i, w := range set {
		tags[i] = w.Lang
	}

	return set[translation.Closest(language.Make(locale).String(), tags)]
}

// with returns a copy of the set with the named words files added. If a file lacks a text, the text is taken from the
// closest language that is already in the set.
func (set languageSet) with(names []string, read func(name string) ([]byte, error)) (languageSet, error) {
	byTag := map[string]string{}

	for _, name := range names {
		tag, err := language.Parse(strings.TrimSuffix(strings.TrimPrefix(name, "words."), ".json"))
		if err != nil || tag.IsRoot() {
			return nil, fmt.Errorf("%s needs a language tag in its name, as words.pl.json and words.pt-BR.json have", name)
		}
		if other := byTag[tag.String()]; other != "" {
			return nil, fmt.Errorf("%s and %s are for the same language", other, name)
		}

		byTag[tag.String()] = name
	}

	set = slices.Clone(set)

	for _, tag := range slices.SortedFunc(maps.Keys(byTag), parentsFirst) {
		text, err := read(byTag[tag])
		if err != nil {
			return nil, err
		}

		nearest := set.closest(tag)

		w, err := nearest.changedBy(input.Text(text), tag)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", byTag[tag], err)
		}

		if nearest.Lang == tag {
			set[slices.Index(set, nearest)] = w
		} else {
			set = append(set, w)
		}
	}

	return set, nil
}

// parentsFirst orders tags so that English comes first, and pt before pt-BR.
func parentsFirst(a, b string) int {
	key := func(tag string) string {
		if tag == "en" {
			return ""
		}

		return tag
	}

	return cmp.Compare(key(a), key(b))
}

// unlabelledTimes is the default for an added language. Files written for 0.11.0 have no label for times, and would
// otherwise put an English word into every email.
const unlabelledTimes = `{"email":{"sent":"#"}}`

// sameLanguage reports whether two tags differ only in their script or region.
func sameLanguage(a, b string) bool {
	baseA, _, _ := strings.Cut(a, "-")
	baseB, _, _ := strings.Cut(b, "-")

	return baseA == baseB
}

// changedBy parses text, which is the content of a words file for the language tag. It returns a copy of w in which the
// file's texts replace those of w.
func (w *Words) changedBy(text []byte, tag string) (*Words, error) {
	if !utf8.Valid(text) {
		return nil, errors.New("the file is not UTF-8")
	}
	if err := notify.CheckJSON(text); err != nil {
		return nil, fmt.Errorf("the file %w", err)
	}

	sources := slices.Clip(w.sources)
	if !sameLanguage(tag, w.Lang) {
		sources = append(sources, []byte(unlabelledTimes))
	}

	changed := &Words{Lang: tag, Dir: direction.Of("", tag), sources: append(sources, text)}

	var model any
	_ = json.Unmarshal(changed.sources[0], &model) // cannot fail: this is the built-in English file

	if err := checkWords(text, model, "", tag); err != nil {
		return nil, err
	}

	for _, source := range changed.sources {
		if err := json.Unmarshal(source, changed); err != nil {
			return nil, err
		}
	}

	changed.Email.Names.Lang = tag

	return changed, nil
}

// checkWords checks that the value of a key has the same structure as model, which is the English value.
func checkWords(value []byte, model any, key, tag string) error {
	members, isObject := model.(map[string]any)
	if !isObject {
		return checkText(value, model, key)
	}

	isPlural := members["other"] != nil
	if isPlural {
		members = map[string]any{"zero": nil, "one": nil, "two": nil, "few": nil, "many": nil, "other": nil}
	}

	known := strings.Join(slices.Sorted(maps.Keys(members)), ", ")
	if !strings.HasPrefix(strings.TrimSpace(string(value)), "{") {
		return fmt.Errorf("%s must be an object with some of these keys: %s", cmp.Or(key, "the file"), known)
	}

	seen := map[string]bool{}

	err := notify.Members(value, func(name string, value []byte) error {
		inner := strings.TrimPrefix(key+"."+name, ".")
		if inner == "inbox" || inner == "preferences" {
			return nil // these sections are for Herald's browser components, which read the same file
		}
		if _, ok := members[name]; !ok {
			return fmt.Errorf("%.80q is not a known key (known: %s)", inner, known)
		}
		if seen[name] {
			return fmt.Errorf("%s appears twice", inner)
		}
		seen[name] = true

		return checkWords(value, members[name], inner, tag)
	})
	if err != nil || !isPlural {
		return err
	}

	return checkForms(value, key, tag)
}

func checkForms(value []byte, key, tag string) error {
	var forms display.PluralForms
	_ = json.Unmarshal(value, &forms) // cannot fail, because checkWords has accepted it

	for n := 1; n <= 200; n++ { // higher whole numbers add no further plural categories
		if forms.Count(tag, n) == "" {
			return fmt.Errorf(`%s has no form for the number %d: add its category, or "other"`, key, n)
		}
	}

	return nil
}

// checkText checks a single translated text against model, the English text. In a text, # is the placeholder for a
// value. model is nil for a plural form, which may spell its number out instead of using #.
func checkText(value []byte, model any, key string) error {
	var text string
	if json.Unmarshal(value, &text) != nil || text == "" || len(text) > maxWordBytes || strings.ContainsFunc(text, unicode.IsControl) {
		return fmt.Errorf("%s must be a text of 1 to %d bytes on one line, without tabs or control characters; leave out what is not translated", key, maxWordBytes)
	}

	original, isFixed := model.(string)
	marks := strings.Count(text, "#")

	if isFixed && marks != strings.Count(original, "#") {
		return fmt.Errorf("%s must have # as often as the English text: %q", key, original)
	}
	if marks > 1 {
		return fmt.Errorf("%s must have # at most once", key)
	}

	fields := timeField.FindAllString(text, -1)
	if !timeField.MatchString(original) {
		if len(fields) > 0 {
			return fmt.Errorf("%s has %s, but the only placeholder is #", key, fields[0])
		}

		return nil
	}

	if len(fields) == 0 || slices.ContainsFunc(fields, func(field string) bool { return timeLayouts[field] == "" }) {
		return fmt.Errorf("%s must be made of text and these: %s", key, strings.Join(slices.Sorted(maps.Keys(timeLayouts)), " "))
	}

	return nil
}
