package notify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"herald/internal/notify/via"
)

// FallbackRule is the default fallback for a kind of notification. It applies to notifications that were published
// without a fallback.
type FallbackRule struct {
	Kind string // an exact kind, or a prefix followed by *
	Fallback
}

// matches reports whether the rule applies to notifications of a kind.
func (r FallbackRule) matches(kind string) bool {
	prefix, open := strings.CutSuffix(r.Kind, "*")

	return (open && strings.HasPrefix(kind, prefix)) || kind == r.Kind
}

// Shadows reports whether the rule matches every kind that a later rule does, so that the later rule never applies.
func (r FallbackRule) Shadows(later FallbackRule) bool {
	prefix, open := strings.CutSuffix(later.Kind, "*")

	return r.matches(prefix) && (!open || strings.HasSuffix(r.Kind, "*"))
}

// ParseFallbackRules parses a comma-separated list of rules, such as "order.*=60s:acked:webpush". A rule has the form
// "kind=step", or "kind=step/step" for several steps. A step has the form "after:unless:via", where "via" is a list of
// channels joined by "+". A step may continue with ":digest" or ":digest:digestBy". The first rule that matches a
// notification applies.
func ParseFallbackRules(text string) (rules []FallbackRule, _ error) {
	for entry := range strings.SplitSeq(text, ",") {
		entry = strings.TrimSpace(entry)
		kind, how, _ := strings.Cut(entry, "=")

		var steps []Fallback
		for text := range strings.SplitSeq(how, "/") {
			parts := strings.Split(strings.TrimSpace(text), ":")
			if len(parts) < 3 || len(parts) > 5 {
				return nil, fmt.Errorf("%q must be kind=after:unless:via or kind=after:unless:via:digest, such as order.*=60s:acked:webpush", entry)
			}

			step, err := parseRuleStep(parts)
			if err != nil {
				return nil, fmt.Errorf("%q: %w", entry, err)
			}

			steps = append(steps, step)
		}

		f, err := joinSteps(steps)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", entry, err)
		}

		rules = append(rules, FallbackRule{Kind: kind, Fallback: *f})
	}

	return rules, nil
}

// parseRuleStep parses one step of a fallback rule, which the caller has split at its colons into three to five parts.
func parseRuleStep(parts []string) (f Fallback, err error) {
	f.Unless = parts[1]
	f.Via = strings.Split(parts[2], "+")

	f.After, err = parseDuration(parts[0], MaxFallback)
	err = cmp.Or(err, checkWord(f.Unless, conditions))
	for _, way := range f.Via {
		err = cmp.Or(err, checkWord(way, via.Names()))
	}
	if err != nil || len(parts) == 3 {
		return f, err
	}

	f.Digest, err = parseDuration(parts[3], MaxFallback)
	if err != nil {
		return f, fmt.Errorf("the digest %w", err)
	}

	if len(parts) == 5 && parts[4] != DigestByAbout {
		return f, errors.New("only :about may follow the digest")
	}
	if len(parts) == 5 {
		f.DigestBy = DigestByAbout
	}

	return f, nil
}

// FallbackOf returns the fallback of the first rule that matches a kind, or nil if none does.
func FallbackOf(rules []FallbackRule, kind string) *Fallback {
	i := slices.IndexFunc(rules, func(r FallbackRule) bool { return r.matches(kind) })
	if i < 0 {
		return nil
	}

	return &rules[i].Fallback
}
