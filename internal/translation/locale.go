package translation

import (
	"errors"
	"regexp"
	"strings"
)

const maxLocale = 35

var (
	languageTag = regexp.MustCompile(`^[A-Za-z]{2,3}(-[A-Za-z0-9]{1,8})*$`)
	errLocale   = errors.New("must be a language tag of at most 35 characters, such as de or pt-BR")
)

// ParseLocale checks the locale of a contact, device or subscription, and returns it as it is stored: trimmed,
// and with "-" for the "_" of POSIX, Java and PHP. "" is valid. The error continues the name of a field.
func ParseLocale(text string) (string, error) {
	locale := strings.ReplaceAll(strings.TrimSpace(text), "_", "-")
	if locale != "" && (len(locale) > maxLocale || !languageTag.MatchString(locale)) {
		return "", errLocale
	}
	return locale, nil
}

// candidates returns the tags that RFC 4647 tries for a locale, the least specific first.
func candidates(locale string) (tags []string) {
	locale = strings.ReplaceAll(locale, "_", "-")
	start := 0 // of the current subtag
	for i := range len(locale) {
		if locale[i] == '-' {
			if i-start > 1 { // a singleton, such as x, is removed with the subtag after it
				tags = append(tags, locale[:i])
			}
			start = i + 1
		}
	}
	if locale != "" {
		tags = append(tags, locale)
	}
	return tags
}

// fold returns the form in which tags are compared. Only ASCII has case in them.
func fold(tag string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '_':
			return '-'
		case 'A' <= r && r <= 'Z':
			return r + 'a' - 'A'
		}
		return r
	}, tag)
}

// All but English are model-translated.
var untitled = map[string]string{
	"en": "New notification", "de": "Neue Benachrichtigung", "fr": "Nouvelle notification", "es": "Nueva notificación",
	"pt": "Nova notificação", "ja": "新しい通知", "zh": "新通知", "ar": "إشعار جديد",
}

// Untitled returns the title of a message that has none, in a locale's language or else in English.
func Untitled(locale string) string {
	language, _, _ := strings.Cut(fold(locale), "-")
	if title, ok := untitled[language]; ok {
		return title
	}
	return untitled["en"]
}
