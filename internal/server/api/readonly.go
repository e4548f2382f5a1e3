package api

import (
	"bytes"
	"encoding/json"
	"slices"

	"herald/internal/recipients"
)

// warnOfReadOnly returns warnings about the read-only fields in a request that changes preferences. Clients may send an
// earlier response back unchanged, so a value that could have come from a response gets no warning. Any other value
// gets one, because the client meant to change something. stored holds the preferences after the request.
func warnOfReadOnly(body []byte, stored *recipients.Document) (warnings []string) {
	var fields struct{ Kinds, Options, ExtraChannels, Unsubscribed json.RawMessage }
	_ = json.Unmarshal(body, &fields) // cannot fail, because the store has validated the body

	if !decodesExactly(fields.Kinds, new([]recipients.Kind)) {
		warnings = append(warnings, `kinds is ignored, because it only lists the kinds file: to turn a channel on or off, `+
			`use channels, as in {"channels":{"*":{"email":false}}}`)
	}
	if !decodesExactly(fields.Options, new(PanelOptions)) {
		warnings = append(warnings, "options is ignored, because it only says what a preferences panel can offer")
	}
	if !decodesExactly(fields.ExtraChannels, new([]string)) {
		warnings = append(warnings, "extraChannels is ignored, because it only lists the gateway's channels: use channels")
	}

	var unsubscribed []string
	isList := decodesExactly(fields.Unsubscribed, &unsubscribed)
	if !isList || (unsubscribed != nil && !slices.Equal(unsubscribed, stored.Unsubscribed)) {
		warnings = append(warnings, "unsubscribed is ignored, because it only lists the user's unsubscribes: "+
			"to stop email use channels, and to end an unsubscribe use the resubscribe route")
	}

	return warnings
}

// maxGuessBytes is the size of the largest value that decodesExactly checks. A longer value is assumed to be copied
// from a response rather than written by hand, and decoding it would take much memory.
const maxGuessBytes = 2 << 10

// decodesExactly reports whether a JSON value is absent, is too long to check, or decodes into a type without any
// unknown field.
func decodesExactly(value json.RawMessage, into any) bool {
	if value == nil || len(value) > maxGuessBytes {
		return true
	}

	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.DisallowUnknownFields()

	return decoder.Decode(into) == nil
}
