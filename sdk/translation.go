package sdk

import "encoding/json"

// Translations is the "translations" field of a message, which maps language tags such as "de" or
// "pt-BR" to translated text.
//
// Also set the message's "lang" field to the language of its own text. Herald needs it to find the
// closest match, such as "fr-FR" for a user with "fr-CA".
type Translations map[string]Translation

// Translation is a message's text in one language. Anything that you leave out comes from a less
// specific language tag, or from the message itself.
type Translation struct {
	// The translated title.
	Title string `json:"title,omitzero"`

	// The translated text.
	Text string `json:"text,omitzero"`

	// Another name for Text.
	Body string `json:"body,omitzero"`

	// The link for this language.
	URL string `json:"url,omitzero"`

	// The buttons' translated labels, by action ID.
	Actions map[string]string `json:"actions,omitempty"`

	// The buttons' links for this language, by action ID. In JSON, they are part of "actions".
	ActionURLs map[string]string `json:"-"`
}

// translationJSON is a Translation whose actions are labels or translatedActions.
type translationJSON[Action any] struct {
	translationFields
	Actions map[string]Action `json:"actions,omitempty"`
}

type translationFields Translation // without the methods

type translatedAction struct {
	Label string `json:"label,omitzero"`
	URL   string `json:"url,omitzero"`
}

// MarshalJSON writes an action as its label, or as an object if it has a URL.
func (t Translation) MarshalJSON() ([]byte, error) {
	actions := map[string]any{}
	for id, label := range t.Actions {
		actions[id] = label
	}
	for id, url := range t.ActionURLs {
		actions[id] = translatedAction{t.Actions[id], url}
	}
	return json.Marshal(translationJSON[any]{translationFields(t), actions})
}

// UnmarshalJSON reads both forms of an action.
func (t *Translation) UnmarshalJSON(data []byte) error {
	read := translationJSON[json.RawMessage]{translationFields: translationFields(*t)}
	if err := json.Unmarshal(data, &read); err != nil {
		return err
	}
	*t = Translation(read.translationFields)
	for id, value := range read.Actions {
		var a translatedAction
		if json.Unmarshal(value, &a.Label) != nil {
			if err := json.Unmarshal(value, &a); err != nil {
				return err
			}
		}
		if t.Actions = with(t.Actions, id, a.Label); a.URL != "" {
			t.ActionURLs = with(t.ActionURLs, id, a.URL)
		}
	}
	return nil
}

func with(m map[string]string, key, value string) map[string]string {
	if m == nil {
		m = map[string]string{}
	}
	m[key] = value
	return m
}
