package auth

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/notify"
)

// maxNumericDate is the last second of the year 9999. A larger value comes from an
// issuer that counts milliseconds, or would overflow.
const maxNumericDate = 253402300799

var (
	errJSON      = refuse(ErrCredentials, "token is not valid JSON")
	errRepeated  = refuse(ErrCredentials, "token has a duplicate field")
	errNoSubject = refuse(ErrCredentials, "token has no sub")
	errSubject   = refuse(ErrCredentials, "token's sub is not a user id")
	errNumber    = refuse(ErrCredentials, "token's sub is a number, but not an unsigned 64-bit integer")
	errNoExpiry  = refuse(ErrCredentials, "token has no exp")
	errExpiry    = refuse(ErrCredentials, "token's exp is not a Unix time in seconds")
	errBadBefore = refuse(ErrCredentials, "token's nbf is not a Unix time in seconds")
	errBadIssued = refuse(ErrCredentials, "token's iat is not a Unix time in seconds")
)

// claims are a token's claims as golang-jwt decodes and validates them.
type claims struct{ object }

// UnmarshalJSON implements json.Unmarshaler.
func (c *claims) UnmarshalJSON(b []byte) (err error) {
	c.object, err = readObject(bytes.Clone(b)) // its caller may reuse b
	return err
}

// GetExpirationTime implements jwt.Claims, and the other methods do too.
func (c *claims) GetExpirationTime() (*jwt.NumericDate, error) {
	if _, present := c.object["exp"]; !present {
		return nil, errNoExpiry
	}
	if !c.has("exp") {
		return nil, errExpiry
	}
	return c.numericDate("exp", errExpiry)
}

func (c *claims) GetNotBefore() (*jwt.NumericDate, error) { return c.numericDate("nbf", errBadBefore) }
func (c *claims) GetIssuedAt() (*jwt.NumericDate, error)  { return c.numericDate("iat", errBadIssued) }
func (c *claims) GetAudience() (jwt.ClaimStrings, error)  { return c.texts("aud"), nil }

func (c *claims) GetIssuer() (string, error) {
	iss, _ := c.text("iss")
	return iss, nil
}

func (c *claims) GetSubject() (string, error) {
	sub, _ := c.text("sub")
	return sub, nil
}

// numericDate keeps fractions of a second, which jwt.MapClaims drops.
func (c *claims) numericDate(name string, malformed error) (*jwt.NumericDate, error) {
	if !c.has(name) {
		return nil, nil
	}
	t, ok := c.date(name)
	if !ok {
		return nil, malformed
	}
	return &jwt.NumericDate{Time: t}, nil
}

// object maps the unescaped member names of a JSON object to their values. Names
// are case-sensitive: SUB is not sub (RFC 7519, section 10.1.1).
type object map[string]json.RawMessage

// readObject parses a JSON object and refuses duplicate names at the top level;
// no other level is read. RFC 7515 and RFC 7519 (section 4 of each) let a parser
// take the last duplicate, but then two parsers may see two users in one token. The values
// are parts of data.
func readObject(data []byte) (object, error) {
	o := make(object, len(data)/usualMember)
	err := notify.Members(data, func(name string, value []byte) error {
		if _, again := o[name]; again {
			return errRepeated
		}
		o[name] = value
		return nil
	})
	switch {
	case err == errRepeated:
		return nil, err
	case err != nil:
		return nil, errJSON
	}
	return o, nil
}

// usualMember is about how many bytes a member of a token has.
const usualMember = 32

// has reports whether there is a member of that name. One that is null is absent: typed
// backends write it for a claim that they do not set.
func (o object) has(name string) bool {
	raw, present := o[name]
	return present && string(raw) != "null"
}

// lookup returns the value of the member with that name, otherwise that at the dotted path
// (data.user.id), or nil. A name on the path may have dots itself, as in
// https://hasura.io/jwt/claims.x-hasura-user-id: the shortest that exists counts. Like
// readObject, lookup refuses duplicate names in the objects on the path.
func (o object) lookup(path string) (json.RawMessage, error) {
	if raw, ok := o[path]; ok {
		return raw, nil
	}
	for i := range len(path) {
		if path[i] != '.' {
			continue
		}
		raw, ok := o[path[:i]]
		switch {
		case !ok:
			continue
		case len(raw) == 0 || raw[0] != '{':
			return nil, nil
		}
		inner, err := readObject(raw)
		if err != nil {
			return nil, err
		}
		return inner.lookup(path[i+1:])
	}
	return nil, nil
}

// text returns the value of a string member. ok is false if the member is missing
// or is not a string.
func (o object) text(name string) (s string, ok bool) {
	raw := o[name]
	if len(raw) == 0 || raw[0] != '"' {
		return "", false
	}
	if bytes.IndexByte(raw, '\\') < 0 {
		return string(raw[1 : len(raw)-1]), true
	}
	return s, json.Unmarshal(raw, &s) == nil
}

// texts returns the values of a member that is a string or an array of strings
// (RFC 7519, section 4.1.3), and nil for anything else.
func (o object) texts(name string) []string {
	if s, ok := o.text(name); ok {
		return []string{s}
	}
	var raw []json.RawMessage
	if json.Unmarshal(o[name], &raw) != nil {
		return nil
	}
	all := make([]string, len(raw))
	for i, r := range raw {
		// Unmarshal turns null into "".
		if r[0] != '"' || json.Unmarshal(r, &all[i]) != nil {
			return nil
		}
	}
	return all
}

// date returns a NumericDate member (RFC 7519, section 2): a JSON number of
// seconds since 1970, which may have a fraction. A missing member is the zero
// time, with ok true.
func (o object) date(name string) (t time.Time, ok bool) {
	raw, present := o[name]
	if !present {
		return time.Time{}, true
	}
	seconds, err := strconv.ParseFloat(string(raw), 64)
	if err != nil || seconds < 0 || seconds > maxNumericDate {
		return time.Time{}, false
	}
	whole := int64(seconds)
	return time.Unix(whole, int64((seconds-float64(whole))*1e9)), true
}

// scopes returns the scopes in a claim, which is a space-separated list of names (RFC 8693,
// section 4.2) or an array of names. Unknown names grant nothing, and neither does any other value.
func (o object) scopes(claim string) (all Scopes) {
	for _, name := range o.scopeList(claim) {
		all |= scopeInToken(name)
	}
	return all
}

func (o object) scopeList(claim string) []string {
	raw, _ := o.lookup(claim) // a claim that is ambiguous grants nothing
	if len(raw) == 0 {
		return nil
	}
	names := object{"": raw}.texts("")
	if raw[0] == '"' {
		names = strings.Split(strings.Join(names, ""), " ")
	}
	return names
}
