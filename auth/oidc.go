package auth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
)

// sameIssuer compares without a trailing slash, which operators leave out. Both texts
// have the same discovery address.
func sameIssuer(a, b string) bool {
	return strings.TrimSuffix(a, "/") == strings.TrimSuffix(b, "/")
}

// CheckKeyURL accepts the URLs that keys of tokens may be fetched from: https://…, and
// http://… on the loopback interface. Over plain HTTP an attacker on the path could replace the
// keys. Its error is meant for an operator and does not repeat the URL.
func CheckKeyURL(address string) error {
	u, err := url.Parse(address)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "", u.User != nil, u.Fragment != "":
		return errors.New("must be https://…, without a user or a fragment")
	case u.Scheme == "http" && !loopback(u.Hostname()):
		return errors.New("must be https://…: http:// is only accepted for this machine (localhost, 127.0.0.1), because an attacker on the path could replace the keys")
	}
	return nil
}

func loopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback() || strings.EqualFold(host, "localhost")
}

// CheckIssuer accepts the issuers that IssuerKeys can find the keys of (OpenID Connect
// Discovery 1.0, section 3).
func CheckIssuer(issuer string) error {
	if err := CheckKeyURL(issuer); err != nil {
		return err
	}
	if u, err := url.Parse(issuer); err != nil || u.RawQuery != "" || u.ForceQuery {
		return errors.New("must not have a query")
	}
	return nil
}

// IssuerKeys returns the key set of an OpenID Connect issuer, as JWKSOptions.Issuer
// requires it: it fetches /.well-known/openid-configuration below the issuer, and then
// the jwks_uri that it names (OpenID Connect Discovery 1.0, section 4). The document
// must name the same issuer, apart from a trailing slash.
//
// get fetches a document. It must not follow redirects, which could lead to plain HTTP.
func IssuerKeys(ctx context.Context, issuer string, get func(ctx context.Context, address string) ([]byte, error)) ([]byte, error) {
	text, err := get(ctx, strings.TrimSuffix(issuer, "/")+"/.well-known/openid-configuration")
	if err != nil {
		return nil, fmt.Errorf("the configuration of the issuer: %w", err)
	}
	var document struct {
		Issuer string `json:"issuer"`
		Keys   string `json:"jwks_uri"`
	}
	if err := json.Unmarshal(text, &document); err != nil {
		return nil, fmt.Errorf("the configuration of the issuer is not valid JSON: %w", err)
	}
	if !sameIssuer(document.Issuer, issuer) {
		return nil, fmt.Errorf("the configuration belongs to the issuer %q: set HERALD_OIDC_ISSUER to that if you trust it", document.Issuer)
	}
	if err := checkKeysOf(issuer, document.Keys); err != nil {
		return nil, fmt.Errorf("the jwks_uri of the issuer: %w", err)
	}
	if text, err = get(ctx, document.Keys); err != nil {
		return nil, fmt.Errorf("the keys of the issuer: %w", err)
	}
	if _, err := parseKeySet(text); err != nil {
		return nil, fmt.Errorf("the keys of the issuer: %w", err)
	}
	var set struct {
		Keys json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(text, &set); err != nil {
		return nil, err
	}
	return json.Marshal(map[string]any{"issuer": document.Issuer, "keys": set.Keys})
}

// checkKeysOf refuses plain HTTP for the keys of an issuer that uses TLS, also on this machine:
// otherwise an issuer could make the gateway send requests to its loopback interface.
func checkKeysOf(issuer, address string) error {
	if strings.HasPrefix(strings.ToLower(issuer), "https:") && !strings.HasPrefix(strings.ToLower(address), "https:") {
		return errors.New("must be https://…")
	}
	return CheckKeyURL(address)
}
