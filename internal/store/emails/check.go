package emails

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"herald/internal/channel/email"
	"herald/notify"
)

var errUnsupported = &notify.FieldError{Field: "email", Problem: "is not supported by this server"}

// Validate checks what the parser of a request cannot know, and fails with a *notify.FieldError. A nil Store accepts
// no e-mail.
func (s *Store) Validate(e *notify.Email) error {
	if s == nil {
		return errUnsupported
	}

	if err := s.validate("email", e.EmailFields); err != nil {
		return err
	}

	for _, userID := range slices.Sorted(maps.Keys(e.Readers)) {
		if err := s.validate(fmt.Sprintf("email.readers.%.128s", userID), e.Readers[userID]); err != nil {
			return err
		}
	}

	return nil
}

func (s *Store) validate(path string, f notify.EmailFields) error {
	if _, err := email.ParseReplyTo(f.ReplyTo); f.ReplyTo != "" && err != nil {
		return &notify.FieldError{Field: path + ".replyTo", Problem: err.Error()}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Headers)) {
		if !email.AllowsHeader(name, s.o.HeaderPrefixes) {
			return &notify.FieldError{
				Field:   path + ".headers." + name,
				Problem: "must be List-Id, List-Archive or List-Post, or begin with one of HERALD_EMAIL_HEADER_PREFIXES, such as X-App-",
			}
		}
	}

	return nil
}

// CheckNodes is Options.CheckNodes.
func (s *Store) CheckNodes(ctx context.Context) error { return s.o.CheckNodes(ctx) }

// Warnings returns what the e-mail for a message will lack.
func (s *Store) Warnings(e *notify.Email, message []byte) []string {
	return email.BodyWarnings(e.HTML, e.Text, message, s.o.AppURL)
}

// ParseEdit is notify.ParseEdit with Validate and CheckNodes, and has their errors. s may be nil.
func (s *Store) ParseEdit(ctx context.Context, body []byte) (notify.Edit, error) {
	edit, err := notify.ParseEdit(body)
	if err != nil || edit.Email == nil {
		return edit, err
	}

	if err := s.Validate(edit.Email); err != nil {
		return edit, err
	}

	return edit, s.CheckNodes(ctx)
}
