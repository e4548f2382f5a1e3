package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/auth"
	"herald/internal/base/input"
	"herald/internal/notify"
	"herald/internal/server/api/module"
)

// maxBody is the limit in bytes on the body of a request to a module's route, unless the route has a lower one.
const maxBody = 64 << 10

// mountModules adds to mux each module route whose Admin field is set.
func (a *Admin) mountModules(mux *http.ServeMux) {
	if a.Handle == nil {
		return
	}

	for _, m := range a.Modules {
		for _, route := range m.Routes {
			if route.Admin == "" {
				continue
			}

			method, _, _ := strings.Cut(route.Pattern, " ")
			pattern := method + " /" + route.Admin
			a.fromModule[pattern] = true
			a.access[pattern] = byLookupKey
			if slices.Contains(route.Guard.Scopes, auth.ScopeSending) {
				a.access[pattern] = byDashboardKey
			}

			mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { a.serveRoute(w, r, route) })
		}
	}
}

func (a *Admin) serveRoute(w http.ResponseWriter, r *http.Request, route module.Route) {
	key, p := a.requireKey(r, route.Guard.Scopes...)
	if p != nil {
		sendProblem(w, p)
		return
	}

	body, p := readBody(w, r, route)
	if p != nil {
		sendProblem(w, p)
		return
	}

	result, err := a.Handle(route, request{ctx: a.ctx, http: r, key: key, body: body, rawBody: route.RawBody})
	if err != nil {
		p = &module.Problem{Status: http.StatusInternalServerError, Code: "internal", Detail: "the request has failed"}
		_ = errors.As(err, &p) // a.Handle returns all of its errors as *module.Problem
		sendProblem(w, p)
		return
	}
	if result == nil {
		w.WriteHeader(http.StatusNoContent)
		return
	}

	if encoded, ok := result.(module.JSON); ok {
		result = json.RawMessage(encoded)
	}
	a.sendJSON(w, r, cmp.Or(route.Status, http.StatusOK), result)
}

func readBody(w http.ResponseWriter, r *http.Request, route module.Route) ([]byte, *module.Problem) {
	limit := maxBody
	if route.MaxBody != nil {
		limit = min(limit, route.MaxBody())
	}

	conn := http.NewResponseController(w)
	// Setting the deadline fails only on a closed connection, and then the read below fails too.
	_ = conn.SetReadDeadline(time.Now().Add(headTimeout))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, int64(limit)))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		detail := fmt.Sprintf("this route accepts a body of at most %d bytes", limit)
		return nil, &module.Problem{Status: http.StatusRequestEntityTooLarge, Code: "too_large", Detail: detail}
	}
	if err != nil {
		return nil, &module.Problem{Status: http.StatusBadRequest, Code: "bad_request", Detail: "the body did not arrive whole, or not in time"}
	}

	_ = conn.SetReadDeadline(time.Time{}) // the deadline would otherwise cancel a slow handler
	return body, nil
}

// sendProblem responds with an error in the API's JSON format.
func sendProblem(w http.ResponseWriter, p *module.Problem) {
	setRetryAfter(w, p)
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(p.Status)

	body := map[string]any{"type": "about:blank", "title": http.StatusText(p.Status), "status": p.Status, "detail": p.Detail, "error": p.Code}
	_ = json.NewEncoder(w).Encode(body) // an error means that the client has disconnected
}

// sendProblemText responds with an error in plain text, as the admin listener's own routes do.
func sendProblemText(w http.ResponseWriter, p *module.Problem) {
	setRetryAfter(w, p)
	http.Error(w, p.Detail, p.Status)
}

func setRetryAfter(w http.ResponseWriter, p *module.Problem) {
	if p.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(p.RetryAfter))
	}
}

// request implements module.Request for the admin listener, where a route's path parameters are passed in the query.
type request struct {
	ctx     context.Context
	http    *http.Request
	key     auth.Principal
	body    []byte
	rawBody bool
}

// Context returns a context that outlives the connection, so that closing a tab does not leave an operation half done.
func (r request) Context() context.Context { return r.ctx }

func (r request) Principal() auth.Principal   { return r.key }
func (r request) Query(name string) []string  { return r.http.URL.Query()[name] }
func (r request) Raw() (string, []byte)       { return r.http.URL.RawQuery, r.body }
func (r request) Header(name string) []string { return r.http.Header.Values(name) }
func (request) SessionCookies() []string      { return nil }

// Guess is unsupported. Only routes that check credentials themselves call it, and the admin listener serves no such
// route.
func (request) Guess(string, func() bool) error { return errors.ErrUnsupported }

func (r request) Param(name string) (string, error) {
	values := r.Query(name)
	if len(values) != 1 {
		return "", &notify.FieldError{Field: name, Problem: "must be in the query, once"}
	}

	return values[0], nil
}

func (r request) UserParam() (string, error) {
	id, err := r.Param("user")
	if err == nil && !notify.ValidUserID(id) {
		err = &notify.FieldError{Field: "user", Problem: notify.ErrUserID.Error()}
	}

	return id, err
}

func (r request) Body() ([]byte, error) {
	if r.rawBody {
		return r.body, nil
	}

	mediaType, _, _ := strings.Cut(r.http.Header.Get("Content-Type"), ";")
	if !strings.EqualFold(strings.TrimSpace(mediaType), "application/json") {
		return nil, &module.Problem{Status: http.StatusUnsupportedMediaType, Code: "unsupported_media_type", Detail: "Content-Type must be application/json"}
	}

	return input.Text(r.body), nil
}

func (r request) CheckedBody() ([]byte, error) {
	r.rawBody = false
	body, err := r.Body()
	if err != nil {
		return nil, err
	}
	if err := notify.CheckJSON(body); err != nil {
		return nil, &notify.FieldError{Problem: err.Error()}
	}

	return body, nil
}
