package auth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// Check is the result of Explain for one property of a token.
type Check struct {
	Name    string // short and stable
	Problem bool   // the token is refused for it
	Text    string // what there is; values of the token are quoted
	Advice  string // what to change, in words and settings; "" if nothing
}

// Explain tells an operator which properties of a token are right, which are wrong, and which
// setting would accept the token. Unlike Verify it does not stop at the first problem. There is a Problem if and only if Verify refuses the token. The texts hold
// claims and key ids, but neither the token nor its signature.
func (v *Verifier) Explain(ctx context.Context, token string) []Check {
	e := explanation{v: v}
	if e.form(token) && e.header(token) && e.decode(token) {
		e.issuerAndKey(ctx, token)
		e.dates()
		e.audience()
		e.required()
		e.userID()
		e.scopes()
	}
	if _, err := v.Verify(ctx, token); err != nil && !slices.ContainsFunc(e.checks, func(c Check) bool { return c.Problem }) {
		e.problem("token", Detail(err), "have the issuer change the token: no setting accepts it")
	}
	return e.checks
}

type explanation struct {
	v      *Verifier
	h      header
	claims *claims
	checks []Check
}

func (e *explanation) ok(name, text string) { e.hint(name, text, "") }

func (e *explanation) hint(name, text, advice string) {
	e.checks = append(e.checks, Check{Name: name, Text: text, Advice: advice})
}

func (e *explanation) problem(name, text, advice string) bool {
	e.checks = append(e.checks, Check{Name: name, Problem: true, Text: text, Advice: advice})
	return false
}

// form explains a text that is not a JWT at all.
func (e *explanation) form(token string) bool {
	parts := strings.Split(token, ".")
	switch {
	case len(token) > maxTokenBytes:
		return e.problem("size", fmt.Sprintf("%d bytes; at most %d are accepted", len(token), maxTokenBytes),
			"have the issuer leave out claims that it does not need here, such as groups: no setting changes the limit")
	case len(parts) == 5:
		return e.problem("form", "it has five parts: it is encrypted (JWE)", "have the issuer sign its tokens without encrypting them: Auth0 does if the app asks for an audience")
	case len(parts) != 3:
		return e.problem("form", fmt.Sprintf("it is not a JWT: a JWT has two dots, and this string has %d", len(parts)-1),
			"send a JWT: many issuers make opaque tokens unless the app asks for an audience, such as Auth0's parameter audience")
	case !only(token, isTokenByte):
		return e.problem("form", "it contains characters that are not valid in a JWT", "copy the token without quotes, spaces and line breaks")
	}
	for i, part := range parts {
		if _, err := tokenBase64.DecodeString(part); err != nil {
			return e.problem("form", fmt.Sprintf("part %d of 3 is not base64url (RFC 7515, 2)", i+1), "copy the whole token: it may have been cut off or changed")
		}
	}
	return true
}

// header explains what readHeader refuses.
func (e *explanation) header(token string) bool {
	var err error
	if e.h, err = readHeader(token); err == nil {
		return true
	}
	text, _, _ := strings.Cut(token, ".")
	decoded, _ := tokenBase64.DecodeString(text)
	o, _ := readObject(decoded)
	switch err {
	case errCritical:
		return e.problem("header", "it requires extensions (crit), and none is supported", "have the issuer leave crit out")
	case errTyp:
		return e.problem("type", "typ is "+shown(o["typ"])+"; accepted values: JWT and at+jwt, or no typ",
			"send the access token or the id token: this one has another purpose")
	case errAlgorithm:
		return e.problem("algorithm", "alg is "+shown(o["alg"])+"; accepted values: "+strings.Join(algorithms(), " "),
			"have the issuer sign with one of these")
	case errRepeated:
		return e.problem("header", "it has a duplicate field", "have the issuer correct it: two readers could see two different tokens")
	}
	return e.problem("header", "it is not a JSON object in UTF-8", "copy the whole token")
}

func (e *explanation) decode(token string) bool {
	decoded, _ := tokenBase64.DecodeString(strings.Split(token, ".")[1])
	o, err := readObject(decoded)
	if err == errRepeated {
		return e.problem("claims", "they have a duplicate field", "have the issuer correct it: two readers could see two different users")
	}
	if err != nil {
		return e.problem("claims", "they are not a JSON object in UTF-8", "copy the whole token")
	}
	e.claims = &claims{o}
	return true
}

func (e *explanation) issuerAndKey(ctx context.Context, token string) {
	iss, _ := e.claims.text("iss")
	chosen, err := e.v.candidates(ctx, e.h, iss)
	if err != errIssuer && err != errNoKeys {
		e.ok("issuer", "iss is "+shown(e.claims.object["iss"]))
	}
	switch {
	case err == errNoKeys:
		e.problem("key", "no key that verifies JWTs is configured", e.suggestKeys(iss))
	case err == errIssuer:
		e.problem("issuer", fmt.Sprintf("iss is %s; accepted values: %s", shown(e.claims.object["iss"]), e.accepted()), e.suggestIssuer(iss))
	case errors.Is(err, ErrUnavailable):
		e.problem("key", "the keys cannot be fetched: "+cause(err), "correct HERALD_OIDC_ISSUER or HERALD_JWKS_URL, and let this machine reach it")
	case err == errKeyID:
		e.problem("key", fmt.Sprintf("no key has the id %q (kid); there are %s", cut(e.h.kid), e.known()), e.suggestID(iss))
	case err == errAlgorithm:
		e.problem("key", fmt.Sprintf("no key is for %s%s; there are %s", e.h.alg, e.byID(), e.known()), e.suggestKeys(iss))
	case err == nil:
		e.signature(ctx, token, chosen)
	default:
		e.problem("key", Detail(err), e.suggestKeys(iss))
	}
}

// signature says whether one of the keys fits.
func (e *explanation) signature(ctx context.Context, token string, chosen candidates) {
	parser := jwt.NewParser(jwt.WithValidMethods([]string{e.h.alg}), jwt.WithStrictDecoding(), jwt.WithoutClaimsValidation())
	v := &Verifier{o: e.v.o, parser: parser}
	_, err := v.parse(token, new(claims), func() (candidates, error) { return chosen, nil })
	if err == errSignature && len(chosen.sets) > 0 {
		_, err = v.parse(token, new(claims), func() (candidates, error) { return renewed(ctx, e.h, e.claims, chosen.sets) })
	}
	switch {
	case err == nil:
		e.ok("signature", "right, by "+e.h.alg)
	case errors.Is(err, ErrUnavailable):
		e.problem("signature", "no known key matches, and more keys cannot be fetched: "+cause(err),
			"correct HERALD_OIDC_ISSUER or HERALD_JWKS_URL, and let this machine reach it")
	case symmetric(methodOf(e.h.alg)):
		e.problem("signature", "it is invalid: the token was not signed with the secret of "+e.tried(chosen),
			"set HERALD_JWT_KEYS to the issuer's secret, byte for byte. From a file, only one line break at its end is ignored")
	default:
		e.problem("signature", "it is invalid: the token was not signed with "+e.tried(chosen),
			"get a new token, and check that it comes from the issuer whose keys these are")
	}
}

// tried lists keys by id.
func (e *explanation) tried(c candidates) string {
	var ids []string
	for _, key := range c.keys {
		ids = append(ids, fmt.Sprintf("%q", cut(key.id)))
	}
	return strings.Join(ids, ", ")
}

// known lists the keys that this token could use, by id and algorithm.
func (e *explanation) known() string {
	iss, _ := e.claims.text("iss")
	static, sources := e.v.keysOf(iss)
	keys := slices.Clone(static.list)
	for _, j := range sources {
		if set, _ := j.look(); set != nil {
			keys = append(keys, set.list...)
		}
	}
	var all []string
	for _, key := range keys {
		if len(all) == 20 {
			all = append(all, "more")
			break
		}
		all = append(all, fmt.Sprintf("%q for %s", cut(key.id), key.alg))
	}
	if len(all) == 0 {
		return "none"
	}
	return strings.Join(all, ", ")
}

func (e *explanation) byID() string {
	if !e.h.named {
		return ""
	}
	return fmt.Sprintf(" with the id %q", cut(e.h.kid))
}

// accepted lists the values of iss.
func (e *explanation) accepted() string {
	all := slices.Clone(e.v.o.Issuers)
	for _, j := range e.v.o.JWKS {
		if set, _ := j.look(); set != nil && set.issuer != "" {
			all = append(all, set.issuer)
		} else if j.o.Issuer != "" {
			all = append(all, j.o.Issuer)
		}
	}
	return quoted(all)
}

// suggestKeys names the setting that would bring the token's key.
func (e *explanation) suggestKeys(iss string) string {
	kid := e.h.kid
	if kid == "" || len(kid) > maxKeyIDBytes || !only(kid, isKeyIDChar) {
		kid = "k1"
	}
	_, sources := e.v.keysOf(iss)
	switch {
	case symmetric(methodOf(e.h.alg)):
		return "set HERALD_JWT_KEYS=" + kid + "=" + e.h.alg + ":SECRET, with the secret that the issuer signs with"
	case len(sources) > 0:
		return "get a new token: the key sets that are configured for its issuer do not publish its key for " + e.h.alg + ", or no longer do"
	case CheckIssuer(iss) == nil:
		return "set " + assign("HERALD_OIDC_ISSUER", iss) + " if you trust it: its keys are found by discovery"
	}
	advice := "set HERALD_JWKS_URL=https://… to the issuer's key set, or HERALD_JWT_KEYS=" + kid + "=" + e.h.alg + ":@public.pem"
	if iss != "" && !slices.Contains(e.v.o.Issuers, iss) {
		advice += ", and " + assign("HERALD_JWT_ISSUER", iss)
	}
	return advice
}

func (e *explanation) suggestIssuer(iss string) string {
	same := func(known string) bool { return iss != "" && sameIssuer(known, iss) }
	listed := len(e.v.o.Issuers) == 0 || slices.Contains(e.v.o.Issuers, iss)
	anyIssuer := e.v.keys.Load().Len() > 0 || slices.ContainsFunc(e.v.o.JWKS, func(j *JWKS) bool { return j.o.Issuer == "" })
	switch {
	case !listed && slices.ContainsFunc(e.v.o.Issuers, same):
		return "set " + assign("HERALD_JWT_ISSUER", iss) + ": only the slash at the end differs"
	case slices.ContainsFunc(e.v.o.JWKS, func(j *JWKS) bool { return j.o.Issuer != "" && same(j.o.Issuer) }):
		return "have the issuer write iss as its configuration does: the slash at the end differs"
	case iss == "" && !listed:
		return "have the issuer set iss, or leave HERALD_JWT_ISSUER out"
	case !anyIssuer:
		return "the keys of HERALD_OIDC_ISSUER are valid only for that exact iss: " + e.suggestKeys(iss)
	case e.v.keys.Load().Len() > 0 && symmetric(methodOf(e.h.alg)), CheckIssuer(iss) != nil:
		return "add " + assign("HERALD_JWT_ISSUER", iss) + " to the list if you trust it"
	}
	return "add " + assign("HERALD_OIDC_ISSUER", iss) + " to the list if you trust it, or add it to HERALD_JWT_ISSUER if HERALD_JWKS_URL has its keys"
}

// suggestID says what to do about an unknown key id.
func (e *explanation) suggestID(iss string) string {
	if symmetric(methodOf(e.h.alg)) && e.v.keys.Load().Len() > 0 {
		if e.h.kid != "" && only(e.h.kid, isKeyIDChar) {
			return fmt.Sprintf("give the key that id: HERALD_JWT_KEYS=%s=%s:SECRET, or have the issuer leave kid out", cut(e.h.kid), e.h.alg)
		}
		return "have the issuer leave kid out"
	}
	return e.suggestKeys(iss)
}

// dates explains exp, nbf and iat.
func (e *explanation) dates() {
	o, now := e.claims.object, e.v.o.Now()
	before := len(e.checks)
	for _, name := range []string{"exp", "nbf", "iat"} {
		t, ok := o.date(name)
		present := o.has(name)
		switch off := t.Sub(now); {
		case !present && name == "exp":
			e.problem("dates", "it has no exp, so it would never expire", "have the issuer set exp: no setting accepts a token without it")
		case !present:
		case !ok:
			e.problem("dates", name+" is "+shown(o[name])+", not a number of seconds since 1970", "have the issuer write seconds, not milliseconds or a string")
		case name == "exp" && off <= -e.v.o.Leeway:
			e.problem("dates", fmt.Sprintf("expired %s ago (exp %s)", round(-off), t.UTC().Format(time.RFC3339)), leewayFor("get a new token", -off))
		case name == "nbf" && off > e.v.o.Leeway:
			e.problem("dates", fmt.Sprintf("not valid for another %s (nbf %s)", round(off), t.UTC().Format(time.RFC3339)), leewayFor("compare the clocks of the issuer and this machine", off))
		case name == "iat" && off > e.v.o.Leeway:
			e.problem("dates", fmt.Sprintf("issued %s in the future (iat %s)", round(off), t.UTC().Format(time.RFC3339)), leewayFor("compare the clocks of the issuer and this machine", off))
		}
	}
	if len(e.checks) == before {
		exp, _ := o.date("exp")
		e.ok("dates", fmt.Sprintf("valid until %s, tolerance %s", exp.UTC().Format(time.RFC3339), e.v.o.Leeway))
	}
}

// leewayFor adds the leeway that would accept the token, if that is reasonable.
func leewayFor(advice string, off time.Duration) string {
	if off > 5*time.Minute {
		return advice
	}
	return fmt.Sprintf("%s, or set HERALD_JWT_LEEWAY=%s for clocks that differ by that much", advice, (off + time.Second).Truncate(time.Second))
}

func round(d time.Duration) time.Duration {
	if d < time.Minute {
		return d.Round(10 * time.Millisecond)
	}
	return d.Round(time.Second)
}

func (e *explanation) audience() {
	aud := e.claims.texts("aud")
	fits := slices.ContainsFunc(e.v.o.Audiences, func(a string) bool { return slices.Contains(aud, a) })
	_, present := e.claims.object["aud"]
	ownKey := len(e.v.o.JWKS) == 0 && symmetric(methodOf(e.h.alg))
	switch {
	case fits:
		e.ok("audience", "aud is "+shown(e.claims.object["aud"]))
	case slices.Contains(e.v.o.Audiences, AnyAudience):
		e.ok("audience", "not checked: HERALD_JWT_AUDIENCE is *")
	case len(e.v.o.Audiences) == 0 && (len(e.v.o.Require) > 0 || ownKey):
		e.ok("audience", "not checked: HERALD_JWT_AUDIENCE is not set")
	case len(e.v.o.Audiences) == 0:
		e.hint("audience", "not checked, so tokens for other apps would be accepted: with HERALD_OIDC_ISSUER or HERALD_JWKS_URL, the gateway does not start like this", e.suggestAudience(aud))
	case !present && len(e.v.o.Require) > 0:
		e.problem("audience", "it has no aud; accepted values: "+quoted(e.v.o.Audiences), addAudience)
	case !present:
		e.problem("audience", "it has no aud; accepted values: "+quoted(e.v.o.Audiences), addAudience+", and "+e.suggestAudience(nil))
	case len(aud) == 0:
		e.problem("audience", "aud is "+shown(e.claims.object["aud"])+", neither a string nor an array of strings", "have the issuer correct it, or leave HERALD_JWT_AUDIENCE out")
	default:
		advice := e.suggestAudience(aud)
		if !strings.Contains(advice, "HERALD_JWT_AUDIENCE") {
			advice = "leave HERALD_JWT_AUDIENCE out, and identify the app with HERALD_JWT_REQUIRE"
		}
		e.problem("audience", "aud is "+shown(e.claims.object["aud"])+"; accepted values: "+quoted(e.v.o.Audiences),
			advice+" if that is this app, or request a token for an accepted one")
	}
}

const addAudience = "have the issuer add aud, also if your app signs the token itself; or leave HERALD_JWT_AUDIENCE out"

// suggestAudience names the setting that would keep tokens for other apps out.
func (e *explanation) suggestAudience(aud []string) string {
	iss, _ := e.claims.text("iss")
	for _, a := range aud {
		// Auth0 adds its own endpoint, and Keycloak its account page.
		if a == "" || a == "account" || strings.ContainsRune(a, ',') || iss != "" && strings.HasPrefix(a, iss) && strings.HasSuffix(a, "/userinfo") {
			continue
		}
		return "set " + assign("HERALD_JWT_AUDIENCE", a)
	}
	for _, claim := range []string{"azp", "client_id", "cid"} {
		value, _ := e.claims.text(claim)
		if value == "" || strings.ContainsRune(value, ',') {
			continue
		}
		required := claim + "=" + value
		if use, _ := e.claims.text("token_use"); use == "access" {
			required += ",token_use=access"
		}
		return "set " + assign("HERALD_JWT_REQUIRE", required)
	}
	if len(aud) > 0 && !strings.ContainsRune(aud[0], ',') {
		return "set " + assign("HERALD_JWT_AUDIENCE", aud[0])
	}
	return "set HERALD_JWT_REQUIRE=claim=value to what distinguishes this app's tokens"
}

func (e *explanation) required() {
	for _, r := range e.v.o.Require {
		raw, err := e.claims.lookup(r.claim)
		text := fmt.Sprintf("%s is %s, as HERALD_JWT_REQUIRE requires", quotable(r.claim, "the claim"), shown(raw))
		switch {
		case err != nil:
			e.problem("required claims", "a field on the path "+quotable(r.claim, "of a required claim")+" appears twice", "have the issuer correct it")
		case r.check(e.claims.object) == nil:
			e.ok("required claims", text)
		case raw == nil:
			e.problem("required claims", fmt.Sprintf("it has no %s; HERALD_JWT_REQUIRE requires %q", quotable(r.claim, "such claim"), r.String()),
				"send another token, or take the claim out of HERALD_JWT_REQUIRE")
		default:
			e.problem("required claims", fmt.Sprintf("%s is %s; HERALD_JWT_REQUIRE requires %q", quotable(r.claim, "a claim"), shown(raw), r.String()),
				"send another token, or change HERALD_JWT_REQUIRE")
		}
	}
}

// userClaims are where issuers put user ids, in the order in which they are suggested.
var userClaims = []string{"sub", "oid", "user_id", "uid", "userId", "id", "username", "cognito:username", "preferred_username", "email"}

func (e *explanation) userID() {
	id, err := e.v.user.of(e.claims.object)
	if err == nil {
		e.ok("user", fmt.Sprintf("%q, from %s", id, quotable(e.v.user.path, "the configured claim")))
		return
	}
	raw, _ := e.claims.lookup(e.v.user.path)
	text, advice := Detail(err)+": it is "+shown(raw), "have the issuer set it to the user's id"
	if raw == nil {
		text = Detail(err)
	}
	for _, name := range userClaims {
		other := newUserClaim(name)
		if _, err := other.of(e.claims.object); err == nil && name != e.v.user.path {
			advice = "set " + assign("HERALD_JWT_USER_CLAIM", name) + " if that is the user's id"
			break
		}
	}
	e.problem("user", text, advice)
}

// shown returns a value of the token for a terminal: JSON, without control characters.
func shown(raw json.RawMessage) string {
	if raw == nil {
		return "missing"
	}
	return cut(strings.Map(func(r rune) rune {
		if r < ' ' || 0x7f <= r && r < 0xa0 || r == 0x202e || r == 0xfffd {
			return '?'
		}
		return r
	}, string(raw)))
}

// cut keeps long values readable.
func cut(s string) string {
	const most = 200
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "…"
}

func quoted(list []string) string {
	if len(list) == 0 {
		return "none"
	}
	var all []string
	for _, s := range list {
		all = append(all, fmt.Sprintf("%q", cut(s)))
	}
	return strings.Join(all, ", ")
}

// assign returns a setting as a shell takes it.
func assign(name, value string) string {
	switch {
	case value != "" && only(value, func(c byte) bool { return isAlphanumeric(c) || strings.IndexByte("._~:/@%+,=-", c) >= 0 }):
		return name + "=" + value
	case strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || 0x7f <= r && r < 0xa0 || r == '\'' }):
		return fmt.Sprintf("%s=%q", name, value)
	}
	return name + "='" + value + "'"
}

// cause is the reason behind a refusal.
func cause(err error) string {
	if r, ok := errors.AsType[*refusal](err); ok && r.cause != nil {
		return r.cause.Error()
	}
	return Detail(err)
}
