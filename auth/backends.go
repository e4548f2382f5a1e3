package auth

import (
	"errors"
	"slices"
	"strings"
)

// Backends says which tokens may have scopes (HERALD_JWT_BACKENDS). With the zero value none does, because identity
// providers put the scopes that a user's app asks for into the same claim as a machine's permissions.
type Backends struct {
	subjects []string
	all      bool
}

// ParseBackends parses a list of subjects that are separated by commas, "*" for all, or "off" or "" for none.
func ParseBackends(text string) (Backends, error) {
	subjects, err := ParseList(text)
	if err != nil {
		return Backends{}, err
	}

	all := slices.Contains(subjects, "*")
	off := slices.ContainsFunc(subjects, func(subject string) bool { return strings.EqualFold(subject, "off") })

	if !all && !off {
		return Backends{subjects: subjects}, nil
	}

	if len(subjects) > 1 {
		return Backends{}, errors.New("must be a list of subjects, or off alone, or * alone")
	}

	return Backends{all: all}, nil
}

// OpenToUsers reports whether a user could get a backend's scopes by asking an identity provider for them. That is so if
// every token may have scopes, and they are read from a claim in which providers repeat what was asked for.
func (o VerifierOptions) OpenToUsers() bool {
	return o.Backends.all && (o.ScopeClaim == "" || o.ScopeClaim == "scope" || o.ScopeClaim == "scp")
}

// subjectOf returns a token's sub. Some libraries write it as a number.
func subjectOf(token object) string {
	subject, isText := token.text("sub")
	if isText || !token.has("sub") {
		return subject
	}

	return string(token["sub"])
}

// grantedScopes returns the scopes in a token's claim. If the token has some but may not, it returns none, and a reason.
// The reason is sent in a header, so it quotes nothing from the token.
func (v *Verifier) grantedScopes(token object, claim string) (granted Scopes, reason string) {
	claimed := token.scopes(claim)
	backends := v.o.Backends

	if claimed == 0 || backends.all || slices.Contains(backends.subjects, subjectOf(token)) {
		return claimed, ""
	}

	return 0, "its sub is not listed in HERALD_JWT_BACKENDS"
}
