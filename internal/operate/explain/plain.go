package explain

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// httpClause matches the part of a piece of advice that names an HTTP request, such as " with PUT /users/<id>".
	httpClause = regexp.MustCompile(`(, or)? with (PUT|POST) /[\w/<>]+( and the body \{\S+\})?` +
		`|, or your backend can send .*? for the user| after the Retry-After of the response`)
	// httpWord matches an HTTP method, a URL path or a query parameter.
	httpWord = regexp.MustCompile(`\b(GET|PUT|POST|PATCH|DELETE)\b| /\w| \?\w+=`)
)

// adviceForSupport rewrites advice for support staff, who send no HTTP requests. It removes the clauses that name a
// request, and then every sentence that still mentions a request.
func adviceForSupport(advice string) string {
	if advice == "" {
		return ""
	}

	list := strings.SplitAfter(httpClause.ReplaceAllString(advice, ""), ". ")
	text := strings.TrimSpace(strings.Join(slices.DeleteFunc(list, httpWord.MatchString), ""))
	if text == "" {
		return "Ask a developer to look at this."
	}

	return forSupport(text)
}

// setPlainDetails sets PlainDetail, the wording for support staff, on each channel's step and on the steps of that
// channel's receivers.
func setPlainDetails(steps map[string]Step) {
	for name, s := range steps {
		s.PlainDetail = forSupport(s.Detail)
		setPlainDetails(s.Receivers)
		steps[name] = s
	}
}
