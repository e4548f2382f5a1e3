package workspaces

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/mail"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/net/idna"

	"herald/internal/delivery/display"
	"herald/internal/notify"
)

// Limits in bytes.
const (
	maxName    = 256
	maxAddress = 254 // RFC 5321, 4.5.3.1.3
)

// Parse parses a JSON object with the fields name, logoUrl, accent, replyTo, appUrl and from. null and "" count as
// absent. Its errors are *notify.FieldError.
func Parse(body []byte) (w Workspace, _ error) {
	type field struct {
		value *string
		check func(string) error
	}
	fields := map[string]*field{
		"name": {&w.Name, checkName}, "logoUrl": {&w.LogoURL, checkURL}, "accent": {&w.Accent, checkColor},
		"replyTo": {&w.ReplyTo, checkAddress}, "appUrl": {&w.AppURL, checkURL}, "from": {&w.From, checkSender},
	}

	err := notify.Members(body, func(name string, value []byte) error {
		f, known := fields[name]
		switch {
		// Responses can have this field. Ignore it, so that a backend can send back a workspace that it has read.
		case name == "warnings":
			return nil
		case !known:
			return &notify.FieldError{Field: fmt.Sprintf("%.64q", name), Problem: "is not a known field (known: name, logoUrl, accent, replyTo, appUrl, from)"}
		case f == nil:
			return &notify.FieldError{Field: name, Problem: "appears twice"}
		case json.Unmarshal(value, f.value) != nil:
			return &notify.FieldError{Field: name, Problem: "must be a string"}
		}
		fields[name] = nil

		*f.value = strings.TrimSpace(*f.value)
		if *f.value == "" {
			return nil
		}
		if err := f.check(*f.value); err != nil {
			return &notify.FieldError{Field: name, Problem: err.Error()}
		}

		return nil
	})

	_, named := errors.AsType[*notify.FieldError](err)
	switch {
	case err != nil && !named:
		return Workspace{}, &notify.FieldError{Problem: "must be a JSON object"}
	case err != nil:
		return Workspace{}, err
	case w.Name == "":
		return Workspace{}, &notify.FieldError{Field: "name", Problem: "is required"}
	}

	return w, nil
}

func breaksLine(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) }

func checkName(name string) error {
	if len(name) > maxName || strings.ContainsFunc(name, breaksLine) {
		return fmt.Errorf("must be at most %d bytes without control characters or line breaks", maxName)
	}

	return nil
}

func checkURL(text string) error {
	u, err := url.Parse(display.URL(text, nil))
	if err != nil || u.Hostname() == "" || u.User != nil || strings.ContainsFunc(text, breaksLine) {
		return fmt.Errorf("must be an absolute http or https URL without credentials, of at most %d bytes", display.MaxURL)
	}

	return nil
}

var hexColor = regexp.MustCompile(`^#?([0-9a-fA-F]{3}){1,2}$`)

func checkColor(text string) error {
	if !hexColor.MatchString(text) {
		return errors.New("must be a hex color such as #2b5fde")
	}

	return nil
}

func checkAddress(text string) error {
	a, err := mail.ParseAddress(text)
	if err != nil || len(a.Address) > maxAddress || len(text) > maxAddress+maxName || strings.ContainsFunc(text+a.Name, breaksLine) {
		return errors.New("must be one address, such as help@example.com")
	}

	local := a.Address[:strings.LastIndexByte(a.Address, '@')]
	if strings.ContainsFunc(local, func(r rune) bool { return r > unicode.MaxASCII }) {
		return errors.New("must have only ASCII before the @, or every recipient's server would need SMTPUTF8")
	}

	return nil
}

func checkSender(text string) error {
	if err := checkAddress(text); err != nil {
		return err
	}

	a, _ := mail.ParseAddress(text) // checkAddress has checked the error
	_, err := idna.Lookup.ToASCII(text[strings.LastIndexByte(text, '@')+1:])
	if a.Address != text || err != nil {
		return errors.New("must be only an address, such as hello@example.com: the name in From is the workspace's name")
	}

	return nil
}
