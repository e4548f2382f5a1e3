package keyschema

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// These are written only during package initialization.
var (
	all      []*Family // sorted by name
	bySuffix = map[string]*Family{}
)

const userStart = "user:{id}:"

// validSuffix is strict, because Lua scripts receive suffixes as a space-separated list.
var validSuffix = regexp.MustCompile(`^[a-zA-Z0-9:]+$`)

// Declare registers a family. Call it only to initialize a package-level variable. It panics if f is invalid.
func Declare(f Family) *Family {
	if suffix, ofUser := strings.CutPrefix(f.Name, userStart); ofUser {
		f.suffix = suffix
	}
	if f.FollowsLog() {
		f.Life = cmp.Or(f.Life, time.Hour)
	}
	f.form = parseForm(f.Name)

	if err := f.check(); err != nil {
		panic(fmt.Sprintf("family %q: %v", f.Name, err))
	}

	at, declared := slices.BinarySearchFunc(all, f.Name, func(other *Family, name string) int { return cmp.Compare(other.Name, name) })
	if declared {
		panic(fmt.Sprintf("family %q is declared twice", f.Name))
	}

	all = slices.Insert(all, at, &f)
	if f.suffix != "" {
		bySuffix[f.suffix] = &f
	}

	return &f
}

func (f *Family) check() error {
	ofUser := f.suffix != ""

	switch {
	case f.Name == "" || f.Type == "" || f.Ends == 0 || f.Doc == "":
		return errors.New("the fields Name, Type, Ends and Doc are required")
	case ofUser && !validSuffix.MatchString(f.suffix):
		return errors.New("only letters, digits and colons may follow the id")
	case f.Life != 0 && f.Ends != AfterTime && f.Ends != WithScores && !f.FollowsLog():
		return errors.New("a key that does not expire has no Life")
	case f.Ends == WithItem && f.Type != Hash && f.Type != ZSet:
		return errors.New("WithItem needs a hash or a zset")
	case f.Ends == WithScores && f.Type != ZSet:
		return errors.New("WithScores needs a zset")
	case (f.Exported || f.Repaired) && (f.Type == List || f.Type == Stream):
		return errors.New("a list or a stream cannot be exported, because a second import would repeat its entries")
	case !ofUser && (f.Ends == WithItem || f.OwnErase || f.Counted != Noun{}):
		return errors.New("the options WithItem, OwnErase and Counted need a name that begins with a user's id")
	}

	return nil
}

// All returns the families that the program's packages have declared, sorted by name.
func All() []*Family { return slices.Clone(all) }

// OfUsers returns the families of users' keys for which keep returns true, sorted by name.
func OfUsers(keep func(*Family) bool) []*Family {
	return slices.DeleteFunc(All(), func(f *Family) bool { return f.suffix == "" || !keep(f) })
}

// WithSuffix returns the family of the user's key with this suffix, for code that knows only the suffix. It panics if
// there is none.
func WithSuffix(suffix string) *Family {
	f := bySuffix[suffix]
	if f == nil {
		panic("family: " + userStart + suffix + " is not declared")
	}

	return f
}

// Find returns the family of a key, and the deployment's key prefix in front of it. The family is nil if none matches.
func Find(key string) (_ *Family, prefix string) {
	head, rest, _ := strings.Cut(key, "{")
	_, suffix, _ := strings.Cut(rest, "}:")

	prefix, ofUser := strings.CutSuffix(head, "user:")
	if f := bySuffix[suffix]; ofUser && f != nil {
		return f, prefix
	}

	var best *Family
	for _, f := range all {
		if f.suffix != "" || (best != nil && f.form.weight <= best.form.weight) {
			continue
		}

		if before, ok := f.form.match(key); ok {
			best, prefix = f, before
		}
	}

	if best == nil {
		return nil, ""
	}

	return best, prefix
}
