package translation

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

const maxLocale = 35

var (
	languageTag = regexp.MustCompile(`^[A-Za-z]{2,3}([-_][A-Za-z0-9]{1,8})*$`)
	// printed has the characters of all systems' locales, such as "Chinese (Simplified)_China.936" on Windows.
	printed = regexp.MustCompile(`^[\pL\pM\pN _.,:;@#=+/&*'’()\[\]-]*$`)
	// languageName matches "German" and other plain words, but also the names of no language, which are in neutral.
	languageName = regexp.MustCompile(`^[\pL ]{4,}$`)
	neutral      = []string{"posix", "root", "base", "default", "unknown"}

	// firstLocale skips what precedes a locale in Android's lists and resource names, and in setlocale's list.
	firstLocale = regexp.MustCompile(`^(?:\[|b\+|LC_\w+=)?([\pL\pN_+-]*)`)
	// lateScript matches a script after the region, in Java's and in POSIX's form.
	lateScript   = regexp.MustCompile(`#([A-Z][a-z]{3})\b|#([A-Z][a-z]{3})_|@(latin|cyrillic|devanagari)\b`)
	otherSubtags = map[string]string{"latin": "Latn", "cyrillic": "Cyrl", "devanagari": "Deva", "CHS": "Hans", "CHT": "Hant"}

	errLocale = errors.New("must be a language tag, such as de or pt-BR")
)

// IsTag reports whether a string has the form of a language tag, with "-" or "_", of at most 35 characters.
func IsTag(text string) bool { return len(text) <= maxLocale && languageTag.MatchString(text) }

// ParseLocale returns the locale of a contact, device or subscription as it is stored: the longest language tag
// that it begins with, such as de-DE for de_DE.UTF-8. That is "" for a locale without one, such as C. It fails
// only for what no system prints. The error continues the name of a field.
func ParseLocale(text string) (string, error) {
	text = strings.TrimSpace(text)
	if !printed.MatchString(text) || languageName.MatchString(text) && !slices.Contains(neutral, strings.ToLower(text)) {
		return "", errLocale
	}
	subtags := strings.Split(strings.NewReplacer("_", "-", "+", "-").Replace(firstLocale.FindStringSubmatch(text)[1]), "-")
	locale := subtags[0]
	if !IsTag(locale) || strings.EqualFold(locale, "und") {
		return "", nil
	}
	if m := lateScript.FindStringSubmatch(text); m != nil {
		subtags = slices.Insert(subtags, 1, m[1]+m[2]+m[3])
	}
	for _, subtag := range subtags[1:] {
		if other, ok := otherSubtags[subtag]; ok {
			subtag = other
		} else if subtag == "" {
			continue
		}
		if !IsTag(locale + "-" + subtag) {
			break
		}
		locale += "-" + subtag
	}
	return locale, nil
}

// All but English are model-translated. The Chinese one suits both scripts.
var untitled = map[string]string{
	"en": "New notification", "de": "Neue Benachrichtigung", "fr": "Nouvelle notification", "es": "Nueva notificación",
	"pt": "Nova notificação", "ja": "新しい通知", "zh": "新通知", "ar": "إشعار جديد",
}

// Untitled returns the title of a message that has none, in a locale's language or else in English.
func Untitled(locale string) string {
	code, _, _ := strings.Cut(parseTag(locale).plain, "-")
	if title, ok := untitled[code]; ok {
		return title
	}
	return untitled["en"]
}
