package login

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"herald/sessions"
)

// Limit: Any changed cookie counts as a new device. It causes a new lookup, and a receipt can list one browser
// several times.

// Forward lists what the app gets beside the cookies (HERALD_AUTH_FORWARD).
type Forward struct{ Origin, Proto, Host, Agent, Address bool }

// ParseForward reads the names of Forward's fields, in lower case, or "off" for none.
func ParseForward(names []string) (f Forward, _ error) {
	if len(names) == 1 && strings.EqualFold(names[0], "off") {
		return f, nil
	}

	fields := map[string]*bool{"origin": &f.Origin, "proto": &f.Proto, "host": &f.Host, "agent": &f.Agent, "address": &f.Address}
	for _, name := range names {
		field := fields[strings.ToLower(name)]
		if field == nil {
			return Forward{}, fmt.Errorf("%q is not one of agent, address, origin, proto and host; to send only cookies, set off alone", name)
		}
		*field = true
	}
	return f, nil
}

// A Visit is all that the app is told of a browser's request: the Cookie header, and then a line
// "Name: value" for each forwarded header. It is a secret. It is a string so that a connection can keep it
// in stream.Admission.Cookies.
type Visit string

// Visit describes a request by its headers, its own scheme://host, and the client's address, which is "" if it is
// unknown. It returns "" if there are no cookies. The caller must check the Origin before a lookup.
func (c *Checker) Visit(header func(name string) []string, self, address string) Visit {
	v := CookieHeader(header("Cookie"))
	if v == "" {
		return ""
	}
	add := func(wanted bool, name, value string) {
		if wanted && !strings.ContainsFunc(value, isControl) {
			v += "\n" + name + ": " + value
		}
	}
	if f := c.o.Forward; f != (Forward{}) {
		scheme, host, _ := strings.Cut(self, "://")
		add(f.Origin, "Origin", cmp.Or(strings.Join(header("Origin"), ", "), self))
		add(f.Proto, "X-Forwarded-Proto", scheme)
		add(f.Host, "X-Forwarded-Host", host)
		add(f.Agent, "User-Agent", strings.Join(header("User-Agent"), " "))
		add(f.Address, "X-Forwarded-For", address)
	}
	return Visit(v)
}

// Device identifies the browser by its cookies alone.
func (v Visit) Device() string {
	cookies, _, _ := strings.Cut(string(v), "\n")
	return sessions.Handle(cookies)
}

// Site identifies the forwarded headers that describe the page. It is "" if there are none.
//
// A browser changes its address and User-Agent between subscribing and logging out, so Site leaves them out. But
// stored subscriptions of a list with agent and without address have the User-Agent in their Site.
func (v Visit) Site() string {
	text, _, hasAddress := strings.Cut(string(v), "\nX-Forwarded-For: ")
	if hasAddress {
		text, _, _ = strings.Cut(text, "\nUser-Agent: ")
	}

	_, lines, ok := strings.Cut(text, "\n")
	if !ok {
		return ""
	}

	return sessions.Handle(lines)
}

// key names the cached result, which therefore holds only for the same cookies and forwarded headers.
func (v Visit) key() string { return sessions.Handle(string(v)) }

func (v Visit) header() http.Header {
	h, lines := http.Header{}, strings.Split(string(v), "\n")
	if lines[0] != "" {
		h.Set("Cookie", lines[0])
	}
	for _, line := range lines[1:] {
		name, value, _ := strings.Cut(line, ": ")
		h.Set(name, value)
	}
	if h.Get("X-Forwarded-For") == "" {
		h.Del("X-Forwarded-For")
	}
	return h
}
