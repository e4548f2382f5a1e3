package auth

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// Nobody shows a token after the first one, as on a node whose clients just stay connected.
func TestOnlyAKeyThatLeavesAUsableSetIsWithdrawn(t *testing.T) {
	k := asymmetric()
	ours := jwkOf(t, k.ed.Public(), `,"kid":"k"`)
	other := jwkOf(t, k.p256.Public(), `,"kid":"other"`)

	for name, c := range map[string]struct {
		later     []string
		err       error
		withdrawn bool
	}{
		"it stays":                  {later: []string{`{"keys":[` + other + `,` + ours + `]}`}},
		"it leaves":                 {later: []string{`{"keys":[` + other + `]}`}, withdrawn: true},
		"another key takes its ID":  {later: []string{keySetOf(t, k.p256.Public(), `,"kid":"k"`)}, withdrawn: true},
		"the fetch fails":           {later: []string{""}, err: errors.New("refused")},
		"an error page":             {later: []string{"<html>"}},
		"no key":                    {later: []string{`{"keys":[]}`}},
		"no usable key":             {later: []string{keySetOf(t, k.rsa1024.Public(), `,"kid":"weak"`)}},
		"no key, and then this one": {later: []string{`{"keys":[]}`, `{"keys":[` + ours + `]}`}},
		"no key, and then another":  {later: []string{`{"keys":[]}`, `{"keys":[` + other + `]}`}, withdrawn: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var withdrawn []KeyHash

			source := &published{text: `{"keys":[` + ours + `]}`}
			set := NewJWKS(source.source, JWKSOptions{Withdrawn: func(keys []KeyHash) { withdrawn = append(withdrawn, keys...) }})
			v := NewVerifier(&JWTKeys{}, VerifierOptions{Now: atNow, JWKS: []*JWKS{set}})

			p, err := v.Verify(t.Context(), signed(t, jwt.SigningMethodEdDSA, k.ed, "k"))
			if err != nil {
				t.Fatal(err)
			}

			for _, text := range c.later {
				source.set(text, c.err, 0)

				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour)
				set.Run(ctx)
				cancel()
			}

			if slices.Contains(withdrawn, p.Key) != c.withdrawn || v.Trusts(p.Key) == c.withdrawn {
				t.Errorf("%s: withdrawn %v, trusted %t", name, withdrawn, v.Trusts(p.Key))
			}
		})
	}
}

func TestKeysOfTwoIssuersAreWithdrawnSeparately(t *testing.T) {
	key := jwkOf(t, asymmetric().ed.Public(), `,"kid":"k"`)
	hashes := map[KeyHash]bool{hashOfKey("k"): true}

	for _, issuer := range []string{"https://a.example", "https://b.example"} {
		set, err := parseKeySet([]byte(`{"issuer":"` + issuer + `","keys":[` + key + `]}`))
		if err != nil {
			t.Fatal(err)
		}

		hashes[set.list[0].hash] = true
	}

	if len(hashes) != 3 {
		t.Errorf("a configured key and two issuers' keys with one ID have the hashes %v", hashes)
	}
}
