package translation

import (
	"encoding/json"
	"fmt"
)

// MaxLabelBytes is the maximum length of a label's text.
const MaxLabelBytes = 256

var errLabel = fmt.Errorf(`must be a string of at most %d bytes, or such strings by language: {"en":"Billing"}`, MaxLabelBytes)

// ParseLabel parses the display name that an operator gives to a kind or a channel. It returns a string, or a
// map[string]string by language.
func ParseLabel(value []byte) (any, error) {
	var text string
	if json.Unmarshal(value, &text) == nil && len(text) <= MaxLabelBytes {
		return text, nil
	}

	var byLanguage map[string]string
	if json.Unmarshal(value, &byLanguage) != nil {
		return nil, errLabel
	}

	for language, text := range byLanguage {
		if language == "" || max(len(language), len(text)) > MaxLabelBytes {
			return nil, errLabel
		}
	}

	return byLanguage, nil
}
