package notify

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func parseWithGroup(group string) (Request, error) {
	return ParseRequest([]byte(`{"userId":"u","kind":"k","message":1,"group":` + group + `}`))
}

func TestBadGroupsNameTheirField(t *testing.T) {
	long := func(n int) string { return `"` + strings.Repeat("x", n+1) + `"` }
	for group, field := range map[string]string{
		`"post:9"`:                                            "group",
		`{"key":"k"},"ephemeral":true`:                        "group",
		`{"key":"k"},"collapseKey":"c"`:                       "group",
		`null,"collapseKey":"\u001fx"`:                        "collapseKey",
		`{}`:                                                  "group.key",
		`{"key":""}`:                                          "group.key",
		`{"key":"k","key":"k"}`:                               "group.key",
		`{"key":` + long(maxGroupKey) + `}`:                   "group.key",
		`{"key":"k","count":2}`:                               "group.count",
		`{"key":"k","actor":"ana"}`:                           "group.actor",
		`{"key":"k","actor":{"name":"Ana"}}`:                  "group.actor.id",
		`{"key":"k","actor":{"id":1.5}}`:                      "group.actor.id",
		`{"key":"k","actor":{"id":{"a":[]}}}`:                 "group.actor.id",
		`{"key":"k","actor":{"id":` + long(maxActorID) + `}}`: "group.actor.id",
		`{"key":"k","actor":{"id":"a","email":"x"}}`:          "group.actor.email",
		`{"key":"k","actor":{"id":"a","name":"\n"}}`:          "group.actor.name",
		`{"key":"k","actor":{"id":"a","name":` + long(maxActorName) + `}}`:     "group.actor.name",
		`{"key":"k","actor":{"id":"a","avatar":` + long(maxActorAvatar) + `}}`: "group.actor.avatar",
	} {
		_, err := parseWithGroup(group)
		if fe, ok := errors.AsType[*FieldError](err); !ok || fe.Field != field {
			t.Errorf("%.60s: %v, want an error about %s", group, err, field)
		}
	}
}

func TestGroupsAsAppsWriteThem(t *testing.T) {
	for group, want := range map[string]Group{
		`{"key":"k","actor":null}`:                                  {Key: "k"},
		`{"actor":{"id":7,"name":"","avatar":null},"key":"k"}`:      {"k", Actor{ID: "7"}},
		`{"key":"k","actor":{"id":"Ana B.","avatar":"\/ana.png"} }`: {"k", Actor{ID: "Ana B.", Avatar: "/ana.png"}},
	} {
		if r, err := parseWithGroup(group); err != nil || *r.Group != want {
			t.Errorf("%s: %+v, %v", group, r.Group, err)
		}
	}
}

// Nodes of different releases must agree on it.
func TestAGroupsCollapseKeyNeverChanges(t *testing.T) {
	d := Draft{Workspace: "acme", Group: &Group{Key: "post:9"}}
	if got := d.Replaces(); got != "\u001fi8e2oTa_EabU5us0ErPV" {
		t.Errorf("%q", got)
	}
}

// FuzzGroup checks that a group's strings reach the frame unchanged, and add nothing to its structure.
func FuzzGroup(f *testing.F) {
	f.Add(`{"key":"k"}`)
	f.Add(`{"key":"\\\",\"count\":9","actor":{"id":"}]},","name":",\"message\":,\"prev\":1\\","avatar":"{\u2028\",\"traceparent\":\"x"}}`)
	f.Fuzz(func(t *testing.T, group string) {
		r, err := parseWithGroup(group)
		if err != nil || r.Group == nil {
			return
		}
		var frame struct {
			Group struct {
				Key    string
				Actors []Actor
			}
		}
		tail := AppendTail(nil, &r.Draft)
		if err := json.Unmarshal(append([]byte("{"), tail...), &frame); err != nil {
			t.Fatalf("%v in %s", err, tail)
		}
		if got := (Group{frame.Group.Key, append(frame.Group.Actors, Actor{})[0]}); got != *r.Group {
			t.Errorf("%s has %+v, want %+v", tail, got, *r.Group)
		}
		letters := func(s string) string { return strings.Repeat("x", len(s)) }
		a := r.Group.Actor
		plain := appendGroup(nil, &Group{letters(r.Group.Key), Actor{letters(a.ID), letters(a.Name), letters(a.Avatar)}})
		for _, mark := range []string{`"`, "{", "}"} {
			if got := string(appendGroup(nil, r.Group)); strings.Count(got, mark) != strings.Count(string(plain), mark) {
				t.Errorf("a string of %s contains %s", got, mark)
			}
		}
		if stored, err := Unpack(AppendPacked(nil, &r.Draft)); err != nil || !sameGroup(stored.Group, r.Group) {
			t.Errorf("scheduled as %+v, %v", stored.Group, err)
		}
	})
}
