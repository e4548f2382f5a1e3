package notify

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"herald/internal/notify/translation"
)

// translationsWarning describes the first part of a valid message's translations that the lookup ignores, or
// that no locale selects; "" if there is none. null and "" are no mistakes: they mean that a string is not
// translated yet.
func translationsWarning(message []byte) string {
	if !bytes.Contains(message, []byte(`"translations"`)) {
		return ""
	}
	all := lastField(message, "translations")
	if all == nil {
		return ""
	}
	ids, seen := actionIDs(message), map[string]bool{}
	err := eachOptional(all, "message.translations", `an object with language tags as keys, such as {"de":{"title":"…"}}`, func(key string, t []byte) error {
		if !translation.IsTag(key) {
			return errors.New("message.translations has a key that is not a language tag, such as de or pt-BR")
		}
		path := "message.translations." + key
		tag := strings.ToLower(strings.ReplaceAll(key, "_", "-"))
		if seen[tag] {
			return fmt.Errorf("%s repeats an earlier language", path)
		}
		seen[tag] = true
		return checkTranslation(t, path, ids)
	})
	if err != nil {
		return err.Error()
	}
	if value := lastField(message, "lang"); value != nil && !isNull(value) {
		if lang, _ := decodeString(value); !translation.Known(lang) {
			return "message.lang is ignored: it must be the tag of a known language, such as en or pt-BR"
		}
	}
	return ""
}

// byLanguageWarning describes the first of a valid message's texts that is an object of strings by language; "" if
// there is none. Other objects may be the app's own.
func byLanguageWarning(message []byte) (warning string) {
	if bytes.Count(message, []byte("{")) < 2 {
		return ""
	}
	_ = members(message, func(name string, value []byte) error {
		if warning == "" && (name == "title" || name == "text" || name == "body" || name == "url") && isByLanguage(value) {
			warning = fmt.Sprintf(`message.%s is ignored: it must be a string; put other languages into message.translations, as in {"de":{"%[1]s":"…"}}`, name)
		}
		return nil
	})
	return warning
}

func isByLanguage(value []byte) (is bool) {
	if value[0] == '{' {
		_ = members(value, func(key string, text []byte) error {
			is = is || key != "id" && key != "to" && text[0] == '"' && translation.IsTag(key) && translation.Known(key) // those two are mostly words
			return nil
		})
	}
	return is
}

func checkTranslation(t []byte, path string, ids map[string]bool) error {
	return eachOptional(t, path, "an object with title, text, body, url or actions", func(name string, value []byte) error {
		switch name {
		case "title", "text", "body", "url":
			if value[0] != '"' {
				return fmt.Errorf("%s.%s is ignored: it must be a string", path, name)
			}
			return nil
		case "actions":
			return checkLabels(value, path+".actions", ids)
		}
		return fmt.Errorf("%s has a field that is ignored: only title, text, body, url and actions are translated", path)
	})
}

func checkLabels(labels []byte, path string, ids map[string]bool) error {
	return eachOptional(labels, path, `an object of labels by action id, such as {"accept":"…"}`, func(id string, label []byte) error {
		switch {
		case !isLabel(label):
			return fmt.Errorf("%s has a label that is ignored: it must be a string, or an object with the strings label and url", path)
		case len(ids) > 0 && !ids[id]: // an update often removes all buttons, and leaves their labels
			return fmt.Errorf("%s has a label that is ignored: message.actions has no such id", path)
		}
		return nil
	})
}

func isLabel(value []byte) bool {
	return value[0] == '"' || eachOptional(value, "", "", func(name string, text []byte) error {
		if name != "label" && name != "url" || text[0] != '"' {
			return errors.ErrUnsupported
		}
		return nil
	}) == nil
}

// eachOptional calls f for the fields of an object that are not null, until f fails. If value is neither an
// object nor null, the error says that it must be shape.
func eachOptional(value []byte, path, shape string, f func(name string, value []byte) error) (err error) {
	if value[0] != '{' && !isNull(value) {
		return fmt.Errorf("%s is ignored: it must be %s", path, shape)
	}
	_ = members(value, func(name string, v []byte) error {
		if !isNull(v) {
			err = f(name, v)
		}
		return err
	})
	return err
}

func actionIDs(message []byte) map[string]bool {
	ids := map[string]bool{}
	_ = elements(lastField(message, "actions"), func(_ int, action []byte) error {
		if id, err := decodeString(lastField(action, "id")); err == nil {
			ids[id] = true
		}
		return nil
	})
	return ids
}
