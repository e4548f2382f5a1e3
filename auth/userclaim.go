package auth

import (
	"encoding/json"
	"fmt"
	"strings"

	"herald/internal/base/input"
	"herald/internal/notify"
)

// maxClaimName bounds the name or path of a claim in a setting, in bytes.
const maxClaimName = 256

// CheckClaim returns an error if s cannot name a claim.
func CheckClaim(s string) error {
	if s == "" || len(s) > maxClaimName || strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		return fmt.Errorf("must be a claim's name or a path such as data.user.id, 1 to %d bytes", maxClaimName)
	}
	return nil
}

// userClaim finds the user id in a token.
type userClaim struct {
	path                     string
	missing, number, invalid error // for a missing claim, a number out of range, and any other value
}

func newUserClaim(path string) userClaim {
	if path == "sub" {
		return userClaim{path, errNoSubject, errNumber, errSubject}
	}
	name := quotable(path, "the claim of the user id")
	return userClaim{
		path:    path,
		missing: refuse(ErrCredentials, "token has no "+name),
		number:  refuse(ErrCredentials, "token's "+name+" is a number, but not an unsigned 64-bit integer"),
		invalid: refuse(ErrCredentials, "token's "+name+" is not a user id"),
	}
}

// of returns the user id: a string, or the digits of an unsigned 64-bit integer.
func (u userClaim) of(o object) (string, error) {
	raw, err := o.lookup(u.path)
	switch {
	case err != nil:
		return "", err
	case raw == nil:
		return "", u.missing
	}
	id, err := notify.ParseUserID(input.QuoteDigits(raw))
	switch {
	case err == nil:
		return id, nil
	case raw[0] == '-' || isDigit(raw[0]):
		return "", u.number
	}
	return "", u.invalid
}

// quotable returns s if a WWW-Authenticate header may contain it (RFC 6750, 3), otherwise
// instead.
func quotable(s, instead string) string {
	if only(s, func(c byte) bool { return ' ' <= c && c <= '~' && c != '"' && c != '\\' }) {
		return s
	}
	return instead
}

// RequiredClaim is a claim that a token must have.
type RequiredClaim struct {
	claim, value string
	refusal      error
}

// ParseRequiredClaims reads claim=value, comma-separated, space around an entry
// ignored. The claim is a name, else a dotted path, up to the first equals sign.
//
// A text equals the value byte for byte. A number or a boolean equals it if the token
// writes it that way: 42 is not 42.0. An array equals it if one of its elements does.
// Nothing else equals any value.
func ParseRequiredClaims(text string) ([]RequiredClaim, error) {
	var all []RequiredClaim
	for i, entry := range splitList(text) {
		claim, value, ok := strings.Cut(entry, "=")
		if !ok || value == "" || CheckClaim(claim) != nil {
			return nil, fmt.Errorf("entry %d must have the form claim=value", i+1)
		}
		all = append(all, RequiredClaim{claim, value,
			refuse(ErrCredentials, "token's "+quotable(claim, "required claim")+" is missing or not as required")})
	}
	return all, nil
}

// String returns claim=value.
func (r RequiredClaim) String() string { return r.claim + "=" + r.value }

func (r RequiredClaim) check(o object) error {
	raw, err := o.lookup(r.claim)
	if err != nil {
		return err
	}
	if equals(raw, r.value) {
		return nil
	}
	var elements []json.RawMessage
	if len(raw) > 0 && raw[0] == '[' && json.Unmarshal(raw, &elements) == nil {
		for _, e := range elements {
			if equals(e, r.value) {
				return nil
			}
		}
	}
	return r.refusal
}

// equals compares a text, a number or a boolean. Nothing else equals a value.
func equals(raw json.RawMessage, value string) bool {
	if len(raw) == 0 {
		return false
	}
	switch raw[0] {
	case '"':
		text, ok := object{"": raw}.text("")
		return ok && text == value
	case '[', '{', 'n':
		return false
	}
	return string(raw) == value
}

// ParseList reads a comma-separated list of texts, space around each ignored. An empty
// text has none; an empty entry is an error.
func ParseList(text string) ([]string, error) {
	list := splitList(text)
	for i, s := range list {
		if s == "" {
			return nil, fmt.Errorf("entry %d of %d is empty", i+1, len(list))
		}
	}
	return list, nil
}
