package server

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/internal/base/input"
	"herald/internal/server/api/module"
)

const (
	// maxFilterName is the number of bytes of a parameter's name that are examined, and quoted in messages.
	maxFilterName = 64
	// maxFilterWarnings is the maximum number of warnings about ignored parameters in one response.
	maxFilterWarnings = 5
	// maxStrictWarnings replaces maxFilterWarnings on a strict route, which warns about every unknown parameter.
	maxStrictWarnings = 100
)

var (
	formBody  = regexp.MustCompile(`^\w[\w%.\[\]-]*=`)
	serialID  = regexp.MustCompile(`^\d+$`)
	ownIDName = regexp.MustCompile(`^(u{0,2}id|(user)?name)$`)
)

// envelopes are the names of wrapper objects that some HTTP libraries and API styles put around a request's fields, as
// in {"data":{…}}.
var envelopes = []string{"data", "params", "body", "payload", "options", "attributes"}

// parameter is a query parameter or body field that the request's route does not read.
type parameter struct {
	name   string // "" for a body that is neither a JSON object nor a form
	value  string // "" unless the value is a string, a number or a boolean
	place  string // "query" or "body"
	list   bool   // the value is a non-empty array
	nested bool   // the field is inside an object whose name is not in envelopes
}

func newParameter(name, value, place string) parameter {
	return parameter{name: name[:min(len(name), maxFilterName)], value: value, place: place}
}

func (p parameter) String() string {
	if p.name == "" && p.place == "body" {
		return "a body"
	}

	return cmp.Or(p.name, "a value without a name") + " in the " + p.place
}

// filterGuards returns the middleware that checks a backend's write request for filters that the route does not
// support. A filter is a parameter that seems meant to narrow what the request changes, so it must not be ignored
// silently. A DELETE rejects every unknown query parameter that is not known to be harmless. For a body and for other
// methods, the parameter's name decides between a 400 and a warning; see module.Route.Rejects. Routes that users call
// have no such guard, because the browser client copies the query of its gateway URL into every request.
func filterGuards(r route) []fiber.Handler {
	if r.Guard.Caller != module.ByBackend || r.method() == fiber.MethodGet {
		return nil
	}

	if r.Rejects != 0 || r.method() == fiber.MethodDelete {
		r.Rejects |= module.DryRun
	}

	return []fiber.Handler{func(c *fiber.Ctx) error {
		warnings, err := r.checkFilters(c)
		if err != nil {
			return err
		}

		if err := c.Next(); err != nil || len(warnings) == 0 {
			return err
		}

		return addWarnings(c, warnings)
	}}
}

// checkFilters returns an error if the request has a filter that the route rejects. Otherwise it returns warnings about
// the filters that the route ignores.
func (r route) checkFilters(c *fiber.Ctx) (warnings []string, _ error) {
	var read map[string]any // the request's body, which is parsed only if needed

	limit := maxFilterWarnings
	if r.Strict {
		limit = maxStrictWarnings
	}

	for _, p := range r.unreadParameters(c) {
		if r.method() == fiber.MethodDelete && p.place == "query" && !p.isHarmless() {
			return nil, unsupportedFilter(p, r.queryAdvice())
		}

		filters, suspect := p.meaning()
		if slices.Contains(r.Filters, "ref") && hasWord(p.words(), refWords) {
			filters, suspect = module.Items, true
		}
		suspect = suspect && !p.repeatsPathOrCredential(c, filters)

		if suspect && read == nil && r.method() != fiber.MethodDelete && !r.NoBody {
			read, _ = bodyFields(c) // the handler rejects a malformed body
		}
		suspect = suspect && !p.repeatsField(read, filters)

		if suspect && filters&r.Rejects != 0 {
			return nil, unsupportedFilter(p, cmp.Or(r.Narrow, "this route has no dry run"))
		}
		if !suspect && (!r.Strict || p.nested) {
			continue
		}

		warning := p.String() + " is ignored: this route has no such parameter"
		if suspect && filters&module.Workspaces != 0 {
			warning += ", so it does not limit the request to one workspace"
		}
		if len(warnings) < limit && !slices.Contains(warnings, warning) {
			warnings = append(warnings, warning)
		}
	}

	return warnings, nil
}

// queryAdvice is the remedy for a query parameter that a DELETE does not know.
func (r route) queryAdvice() string {
	advice := "this route takes no query parameters"
	if len(r.Filters) > 0 {
		advice = "this route takes only " + strings.Join(r.Filters, ", ")
	}

	return strings.TrimSuffix(advice+"; "+r.Narrow, "; ")
}

func unsupportedFilter(p parameter, advice string) error {
	return badRequest(p.String() + " is not supported here, and nothing was changed: " + advice)
}

// rejectMisplacedFilters rejects a POST /inbox/read that has a filter in its query, because the route reads filters
// only from its body. A query parameter "ref" may be an HTTP referrer instead of a filter, so it is rejected only if
// the body names a resource in "about".
func rejectMisplacedFilters(c *fiber.Ctx) error {
	query := c.Context().QueryArgs()
	if query.Len() == 0 {
		return c.Next()
	}

	fields, _ := bodyFields(c) // the handler rejects a malformed body
	for _, name := range []string{"workspace", "about", "ref"} {
		if query.Has(name) && fields[name] == nil && (name != "ref" || fields["about"] != nil) {
			return unsupportedFilter(newParameter(name, "", "query"), narrowRead)
		}
	}

	return c.Next()
}

// unreadParameters lists the query parameters that the route does not read. For a route that reads no body, it also
// lists the fields of the request's body.
func (r route) unreadParameters(c *fiber.Ctx) (list []parameter) {
	for name, value := range c.Context().QueryArgs().All() {
		if !slices.Contains(r.Filters, string(name)) {
			list = append(list, newParameter(string(name), string(value), "query"))
		}
	}

	if (r.method() != fiber.MethodDelete && !r.NoBody) || r.ReadsBody {
		return list
	}

	fields, named := bodyFields(c)
	if !named {
		return append(list, parameter{place: "body", list: true}) // the body may be a list of ids
	}

	return appendFields(list, fields, false)
}

// bodyFields returns the fields of a body that is a JSON object or a form. The map is never nil. The result named is
// false if the field names cannot be determined, because the body is too large or is in some other format.
func bodyFields(c *fiber.Ctx) (fields map[string]any, named bool) {
	fields = map[string]any{}
	if len(c.Request().Body()) > smallBody {
		return fields, false
	}

	body := bytes.TrimSpace(input.Text(c.Request().Body()))

	switch {
	case slices.Contains([]string{"", "[]", `""`, "null"}, string(body)): // HTTP libraries send these for "no data"
		return fields, true
	case formBody.Match(body):
		var form fasthttp.Args
		form.ParseBytes(body)
		for name, value := range form.All() {
			fields[string(name)] = string(value)
		}

		return fields, true
	case !json.Valid(body):
		return fields, false
	}

	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber() // an id may be a number of any length
	err := decoder.Decode(&fields)

	return fields, err == nil
}

// appendFields appends the fields of an object to list, including the fields of nested objects.
func appendFields(list []parameter, fields map[string]any, isNested bool) []parameter {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		// "message" is not a filter. It holds the new content for a PATCH, and some clients send the same body with a
		// DELETE.
		if name == "message" {
			continue
		}

		p := newParameter(name, fieldText(fields[name]), "body")
		elements, _ := fields[name].([]any)
		p.list = len(elements) > 0
		p.nested = isNested
		list = append(list, p)

		children, isObject := fields[name].(map[string]any)
		if !isObject || p.describesRequest() {
			continue
		}

		if filters, _ := p.meaning(); filters != 0 {
			delete(children, "id") // p already has the id as its value
		}
		list = appendFields(list, children, isNested || !slices.Contains(envelopes, name))
	}

	return list
}

// fieldText returns a JSON value as it would be written in a query. For an object, it returns the object's id.
func fieldText(value any) string {
	switch value := value.(type) {
	case string, json.Number, bool:
		return fmt.Sprint(value)
	case map[string]any:
		return fieldText(value["id"])
	}

	return ""
}

func (p parameter) repeatsPathOrCredential(c *fiber.Ctx, filters module.Filter) bool {
	if p.value == "" {
		return false
	}

	name := strings.Join(p.words(), "")
	for _, inPath := range c.Route().Params {
		given, _ := param(c, inPath) // the handler rejects a malformed parameter
		if p.value != given {
			continue
		}

		isLast := strings.HasSuffix(c.Route().Path, "/:"+inPath)
		if name == inPath || name == inPath+"id" || (isLast && !p.equalByChance(name, filters)) {
			return true
		}
	}

	_, credential, _ := strings.Cut(c.Get("Authorization"), " ")
	return p.value == credential
}

// equalByChance reports whether a parameter may be a real filter, although its value equals the id in the path. In
// /users/7?device_id=7, for example, the two ids are equal only by chance. Likewise, a personal workspace may have the
// same id as its user.
func (p parameter) equalByChance(name string, filters module.Filter) bool {
	if filters&(module.DryRun|module.Workspaces) != 0 {
		return true
	}

	return serialID.MatchString(p.value) && !ownIDName.MatchString(name)
}

// repeatsField reports whether the request's body has a field with p's name and value. If so, ignoring p is harmless,
// because the route reads the same filter from the body.
func (p parameter) repeatsField(body map[string]any, filters module.Filter) bool {
	name := p.name
	if filters == module.Workspaces {
		name = "workspace"
	}

	return p.value != "" && p.value == fieldText(body[name])
}

// addWarnings appends to the "warnings" field of a successful response. Every write route for backends returns a JSON
// object.
func addWarnings(c *fiber.Ctx, more []string) error {
	var fields map[string]json.RawMessage
	if c.Response().StatusCode() >= fiber.StatusMultipleChoices || json.Unmarshal(c.Response().Body(), &fields) != nil {
		return nil
	}

	var warnings []string
	_ = json.Unmarshal(fields["warnings"], &warnings)               // most responses have no warnings
	fields["warnings"], _ = json.Marshal(append(warnings, more...)) // encoding strings cannot fail

	return answerJSON(c, c.Response().StatusCode(), fields)
}
