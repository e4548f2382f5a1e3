package custom

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"herald/internal/base/input"
	"herald/internal/channel/webhook"
	"herald/internal/net/fetch"
	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/notify/via"
	"herald/limiter"
)

const (
	maxChannels = 8
	defaultRate = "10/1s"

	// The range of maxLength. One SMS holds 70 UTF-16 units.
	shortestMaxLength = 70
	longestMaxLength  = 65536
)

// Declaration is one channel in HERALD_CHANNELS_FILE.
type Declaration struct {
	Name     string
	Label    any // nil, a string, or a map[string]string by language
	URL      string
	Secrets  []webhook.Secret
	Rate     limiter.Limit
	Everyone bool // all users get messages, even if the backend has not linked them to the channel

	MaxLength int // the limit for title, line break and text together, in UTF-16 units; 0 for none
}

// ParseFile parses the content of HERALD_CHANNELS_FILE. Its errors name the channel, but never repeat a secret or a
// URL.
func ParseFile(text []byte) ([]Declaration, error) {
	text = input.Text(text)
	if err := notify.CheckJSON(text); err != nil {
		return nil, fmt.Errorf("the file %w", err)
	}

	var entries []json.RawMessage
	if json.Unmarshal(text, &entries) != nil || entries == nil {
		return nil, errors.New(`the file must be an array, such as [{"name":"sms","url":"https://app.example/sms","secret":"whsec_…"}]`)
	}
	if len(entries) > maxChannels {
		return nil, fmt.Errorf("the file must have at most %d channels, not %d", maxChannels, len(entries))
	}

	var declared []Declaration
	for i, entry := range entries {
		d, err := parseEntry(entry)
		if err == nil && slices.ContainsFunc(declared, func(other Declaration) bool { return other.Name == d.Name }) {
			err = errors.New("name appears twice")
		}
		if err != nil {
			return nil, fmt.Errorf("entry [%d] %.32q: %w", i, d.Name, err)
		}

		declared = append(declared, d)
	}

	return declared, nil
}

// parseEntry parses one channel. Even with an error, the result has the channel's name, if there is one.
func parseEntry(entry []byte) (d Declaration, _ error) {
	var named struct{ Name string }
	_ = json.Unmarshal(entry, &named) // the name is only needed for error messages here
	d.Name = named.Name

	var label, secret, maxLength json.RawMessage
	var rate string

	fields := map[string]any{
		"name": &d.Name, "label": &label, "url": &d.URL, "secret": &secret, "rate": &rate, "everyone": &d.Everyone, "maxLength": &maxLength,
	}
	if !bytes.HasPrefix(entry, []byte("{")) {
		return d, errors.New("must be an object with name, url and secret")
	}

	err := notify.Members(entry, func(name string, value []byte) error {
		to, known := fields[name]
		fields[name] = nil

		switch {
		case !known:
			return fmt.Errorf("%.32q is not a known field (known: name, label, url, secret, rate, everyone, maxLength)", name)
		case to == nil:
			return errors.New(name + " appears twice")
		case json.Unmarshal(value, to) == nil:
			return nil
		case name == "everyone":
			return errors.New("everyone must be true or false")
		}

		return errors.New(name + " must be a string")
	})
	if err != nil {
		return d, err
	}

	var labelErr, secretErr, rateErr, lengthErr error
	d.Secrets, secretErr = parseSecrets(secret)
	d.Rate, rateErr = limiter.ParseLimit(cmp.Or(strings.TrimSpace(rate), defaultRate))
	d.MaxLength, lengthErr = parseMaxLength(maxLength)
	if label != nil && string(label) != "null" {
		d.Label, labelErr = translation.ParseLabel(label)
	}

	return d, cmp.Or(
		fieldError("name", via.CheckCustom(d.Name)),
		fieldError("label", labelErr),
		fieldError("url", fetch.CheckURL(d.URL)),
		fieldError("secret:", secretErr),
		fieldError("rate:", rateErr),
		fieldError("maxLength", lengthErr),
	)
}

func fieldError(field string, err error) error {
	if err == nil {
		return nil
	}

	return fmt.Errorf("%s %w", field, err)
}

func parseMaxLength(value []byte) (int, error) {
	if value == nil || string(value) == "null" {
		return 0, nil
	}

	var length float64

	err := json.Unmarshal(value, &length)
	if err != nil || length != math.Trunc(length) || length < shortestMaxLength || length > longestMaxLength {
		return 0, fmt.Errorf("must be a whole number from %d to %d, without quotes", shortestMaxLength, longestMaxLength)
	}

	return int(length), nil
}

// parseSecrets parses an array of secrets, or a comma-separated string as in HERALD_WEBHOOK_SECRET.
func parseSecrets(value []byte) ([]webhook.Secret, error) {
	var list []string
	if json.Unmarshal(value, &list) != nil {
		var text string
		_ = json.Unmarshal(value, &text) // any other type counts as missing

		list = strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == '\n' })
	}

	return webhook.ParseSecrets(list)
}

// Fingerprint summarizes the settings that all nodes must agree on. It ignores the channels' order, secrets and labels.
func Fingerprint(declared []Declaration) string {
	var lines []string
	for _, d := range declared {
		fields := []any{d.Name, d.URL, d.Rate, d.Everyone}
		if d.MaxLength != 0 { // omit a zero, so that nodes of 0.12.0 compute the same fingerprint
			fields = append(fields, d.MaxLength)
		}

		lines = append(lines, fmt.Sprintln(fields...))
	}
	slices.Sort(lines)

	return fmt.Sprint(lines)
}
