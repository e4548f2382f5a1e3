package live

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"herald/internal/notify"
)

// Public lists the resources that anybody may watch: names, and prefixes that end with an asterisk.
type Public []string

// PublicGrant is what everybody may do with a public resource.
var PublicGrant = Grant{Left: notify.MaxGrantTTL}

// ParsePublic parses a list with commas.
func ParsePublic(list string) (p Public, _ error) {
	for entry := range strings.SplitSeq(list, ",") {
		entry = strings.TrimSpace(entry)
		prefix := strings.TrimSuffix(entry, "*")

		switch {
		case entry == "":
			continue
		case prefix == "":
			return nil, errors.New("a lone * would make every resource public; list names and prefixes, such as lot:*,status")
		case strings.Contains(prefix, "*"):
			return nil, fmt.Errorf("%q has a * before its end; list names and prefixes with commas, such as lot:*,status", entry)
		}

		_, err := notify.ParseThingQuery([]string{prefix}, nil)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", entry, err)
		}

		p = append(p, entry)
	}

	return p, nil
}

// Has reports whether a resource is public. One with a workspace never is.
func (p Public) Has(t notify.Thing) bool {
	return t.Workspace == "" && slices.ContainsFunc(p, func(entry string) bool {
		prefix, isPrefix := strings.CutSuffix(entry, "*")
		return t.About == entry || (isPrefix && strings.HasPrefix(t.About, prefix))
	})
}
