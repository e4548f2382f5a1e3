package api

import (
	"bytes"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/url"
	"slices"
	"strings"

	"herald/internal/server/api/module"
)

// readForm returns the named fields of a multipart or URL-encoded body. It skips malformed parts, because a mail
// provider cannot be asked to correct its request.
func readForm(r module.Request, names ...string) url.Values {
	body, _ := r.Body() // cannot fail with Route.RawBody
	mediaType, parameters, _ := mime.ParseMediaType(strings.Join(r.Header("Content-Type"), ","))

	var form url.Values
	if mediaType == "multipart/form-data" {
		form = readParts(multipart.NewReader(bytes.NewReader(body), parameters["boundary"]))
	} else {
		form, _ = url.ParseQuery(strings.TrimSpace(string(body)))
	}

	maps.DeleteFunc(form, func(name string, _ []string) bool { return !slices.Contains(names, name) })

	return form
}

func readParts(parts *multipart.Reader) url.Values {
	form := url.Values{}
	for {
		part, err := parts.NextPart()
		if err != nil {
			return form
		}

		value, _ := io.ReadAll(part) // the next NextPart reports a body that ends early
		form.Add(part.FormName(), string(value))
	}
}
