package translation

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/language"
)

// Limit: A rare language can miss its translation. Herald knows the usual script of about 60 languages, and takes
// any other as Latin, so leave the usual script out of their tags. A browser also ignores a message's lang if its
// Intl.PluralRules lacks that language.

// tag is a language tag in the forms that are compared.
type tag struct {
	plain   string // "zh-hk-" for zh_HK; it ends with "-", so that a shorter form is a prefix
	writing string // its language and script: "zhhant"
	rest    string // what follows those in plain: "hk-"
	region  string // "hk"; "" if it names none
	usual   string // the writing's usual region: "tw"
	second  bool   // the region has the writing's second variety
}

var (
	scriptSubtag = regexp.MustCompile(`^[a-z]{4}-`)
	regionSubtag = regexp.MustCompile(`^([a-z]{2}|\d{3})-`)
)

// parseTag accepts any string.
func parseTag(text string) tag {
	plain := strings.Map(func(r rune) rune {
		switch {
		case r == '_', r == '.', r == '@':
			return '-'
		case 'A' <= r && r <= 'Z': // only ASCII has case in a tag
			return r + 'a' - 'A'
		}
		return r
	}, text) + "-"

	code, rest, _ := strings.Cut(plain, "-")
	script := scriptSubtag.FindString(rest)
	base := cmp.Or(aliases[code], code)

	t := tag{plain: plain, rest: rest[len(script):]}
	t.region = strings.TrimSuffix(regionSubtag.FindString(t.rest), "-")
	t.writing = base + cmp.Or(strings.TrimSuffix(script, "-"), scripts[code+t.region], scripts[code], "latn")
	t.usual = cmp.Or(regions[t.writing], regions[base], base)

	listed := strings.Fields(varieties[t.writing])
	t.second = slices.Contains(listed, cmp.Or(t.region, t.usual)) != slices.Contains(listed, t.usual)

	return t
}

// The steps of nearness among the tags of the reader's writing, the farthest first. The examples are for the reader
// en-AU.
const (
	otherVariant = iota + 1 // en-x-pirate
	otherRegion             // en-NZ
	parentRegion            // en-GB
	_                       // en-001, the better parent
	usualRegion             // en-US
	longerForm              // en-AU-x-formal
	noRegion                // en

	sameVariety = noRegion               // is added, so that en-NZ beats every tag of the other variety, such as en
	readersOwn  = noRegion + sameVariety // en-AU; its length is added, so that the most specific tag wins
)

// A rank is a step times stepSize, plus the length of a tag that is spelled as the reader's begins, which so wins
// among equivalent tags. Tags of another writing have no step, and so rank below stepSize.
const (
	relatedRank = 1 // nb for the reader nn
	stepSize    = 100
	rankLimit   = stepSize * stepSize // above every rank
)

// match says how well t suits a reader, 0 for not at all, and whether the reader's locale inherits from t.
func (t tag) match(reader tag) (rank int, inherited bool) {
	spelled := 0
	if strings.HasPrefix(reader.plain, t.plain) {
		spelled = len(t.plain)
	}

	switch {
	case t.writing == reader.writing:
		step, inherited := t.nearness(reader)
		return step*stepSize + spelled, inherited
	case spelled > 0: // zh for the reader zh-TW
		return spelled, true
	case related[reader.writing] == t.writing:
		return relatedRank, false
	}

	return 0, false
}

// nearness returns the step of a tag of the reader's writing, and whether the reader's locale inherits from it.
func (t tag) nearness(reader tag) (step int, inherited bool) {
	variety := 0
	if t.second == reader.second {
		variety = sameVariety
	}

	switch {
	case t.rest == "":
		return variety + noRegion, true
	case strings.HasPrefix(reader.rest, t.rest):
		return readersOwn + len(t.rest), true
	case t.region != "" && t.region == reader.region:
		return variety + longerForm, false
	case t.rest != t.region+"-":
		return otherVariant, false
	case t.region == t.usual:
		namesScript := strings.HasPrefix(t.writing, "zhhan") // as zh-CN and zh-TW usually do
		return variety + usualRegion, namesScript && reader.rest == ""
	}

	parent := slices.Index(strings.Fields(parents[t.writing]), t.region)
	if parent < 0 {
		return variety + otherRegion, false
	}

	return variety + parentRegion + parent, reader.second
}

func (t tag) rank(reader tag) int {
	rank, _ := t.match(reader)
	return rank
}

// Closest returns the index of the tag that suits a locale best, or 0 if none does.
func Closest(locale string, tags []string) (best int) {
	reader, most := parseTag(locale), 0
	for i, text := range tags {
		if rank := parseTag(text).rank(reader); rank > most {
			best, most = i, rank
		}
	}
	return best
}

// Known reports whether a tag begins with the code of a language. Nearly any three letters are in ISO 639, "css"
// too, so those count only if CLDR has data for them.
func Known(text string) bool {
	code, _, _ := strings.Cut(parseTag(text).plain, "-")
	if _, err := language.ParseBase(code); err != nil {
		return false
	}
	index, exact := language.CompactIndex(language.Make(code))
	return len(code) == 2 || exact && index != 0
}

// spell returns a tag as it is usually written, or "" if it names no known language.
func spell(text string) string {
	locale, _ := ParseLocale(text)
	if !Known(locale) {
		return ""
	}
	subtags := strings.Split(strings.ToLower(locale), "-")
	for i := 1; i < len(subtags) && len(subtags[i]) > 1; i++ {
		switch s := subtags[i]; {
		case len(s) == 4:
			subtags[i] = strings.ToUpper(s[:1]) + s[1:]
		case len(s) == 2 && s[1] > '9':
			subtags[i] = strings.ToUpper(s)
		}
	}
	return strings.Join(subtags, "-")
}
