package login

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"herald/internal/base/input"
	"herald/internal/net/fetch"
	"herald/internal/notify"
)

// The app is asked only if no other credential has decided. It gets the whole Cookie header with Accept:
// application/json, Cache-Control: no-cache and X-Requested-With: XMLHttpRequest, and none of its response's headers is
// passed on. The request honours HTTPS_PROXY but not HTTP_PROXY, which could read the cookies. Forwarded values are the
// checked origin and what a trusted proxy reports, or else the request's own, and they are part of the cache key.

// maxBody is how much of a response is read.
const maxBody = 1 << 20

// App is the app's "who am I" route.
type App struct {
	url, path string
	client    *fetch.Client
}

// NewApp takes the route's URL, and the dotted path of the user id in its responses. The caller must
// call Close.
func NewApp(url, path string) *App {
	return &App{url, path, fetch.New(fetch.Options{Timeout: timeout, MaxBytes: maxBody, Most: MaxConcurrency, Cookies: true})}
}

// Close closes idle connections.
func (a *App) Close() { a.client.Close() }

// String returns the route's URL without its query, which may have a secret.
func (a *App) String() string {
	route, _, _ := strings.Cut(a.url, "?")
	return route
}

// reply is what the app has said of a visit.
type reply struct {
	userID     string
	outcome    outcome
	loggedOut  bool // the app itself says so; a redirect or HTML may be a maintenance page or a CDN's
	setCookies []string
}

// ask passes a visit to the app. With an outcome that an operator should know of, the error says what
// the app did. It quotes nothing of the request or the response.
func (a *App) ask(ctx context.Context, v Visit) (r reply, err error) {
	fields := v.header()
	fields.Set("Cache-Control", "no-cache")          // a cache in between may ignore the cookie
	fields.Set("X-Requested-With", "XMLHttpRequest") // so that the app does not return to this URL after a form or a login
	resp, err := a.client.Request(ctx, a.url, fields)
	if err != nil {
		return reply{outcome: failed}, err
	}
	r.userID, r.outcome, err = a.interpret(resp)
	r.loggedOut = resp.Status == http.StatusUnauthorized || (r.outcome == refused || r.outcome == noID) && isJSON(resp)
	r.setCookies = resp.Header.Values("Set-Cookie")
	return r, err
}

func isJSON(resp fetch.Response) bool {
	body := bytes.TrimSpace(input.Text(resp.Body))
	return json.Valid(body) || len(body) == 0 && strings.Contains(resp.Header.Get("Content-Type"), "json")
}

func (a *App) interpret(resp fetch.Response) (userID string, _ outcome, _ error) {
	switch s := resp.Status; {
	case s == http.StatusOK:
		return a.read(resp)
	case s == http.StatusUnauthorized, s == http.StatusForbidden:
		return "", refused, nil
	case s/100 == 3 && s != http.StatusNotModified:
		return "", redirected, fmt.Errorf("responded with status %d", s)
	}
	return "", failed, statusError(resp.Status)
}

func statusError(status int) error {
	hint := map[int]string{
		http.StatusBadRequest:      ": does the app accept the URL's host (ALLOWED_HOSTS in Django)?",
		http.StatusNotFound:        ": is the URL's path right?",
		http.StatusNoContent:       ": it must respond with 401 if nobody is logged in",
		http.StatusTooManyRequests: ": exempt the route from the app's rate limit",
	}[status]
	return fmt.Errorf("responded with status %d%s", status, hint)
}

// read finds the user id in a response with status 200.
func (a *App) read(resp fetch.Response) (userID string, _ outcome, _ error) {
	body := bytes.TrimSpace(input.Text(resp.Body))
	switch {
	case resp.Cut && bytes.HasPrefix(body, []byte("{")): // it may have an id
		return "", failed, fmt.Errorf("responded with more than %d bytes", maxBody)
	case len(body) == 0, string(body) == "null", string(body) == "{}":
		return "", refused, nil
	case !json.Valid(body):
		return "", unreadable, errors.New("responded with status 200, but not with JSON")
	}
	value := input.Field(body, strings.Split(a.path, "."))
	switch string(value) {
	case "":
		return "", noID, fmt.Errorf("responded with JSON that has no field %s", a.path)
	case "null", "false", `""`:
		return "", refused, nil
	}
	userID, err := notify.ParseUserID(input.QuoteDigits(value))
	if err != nil {
		return "", unreadable, fmt.Errorf("responded with JSON whose field %s %w", a.path, err)
	}
	return userID, admitted, nil
}

// Probe sends a request without cookies, and returns an error unless the app says that nobody is logged
// in.
func (a *App) Probe(ctx context.Context, f Forward) error {
	var v Visit
	if f.Proto {
		v = "\nX-Forwarded-Proto: https"
	}
	switch r, err := a.ask(ctx, v); r.outcome {
	case admitted:
		return errors.New("names a user for a request without cookies")
	case refused, noID:
		return nil
	default:
		return err
	}
}
