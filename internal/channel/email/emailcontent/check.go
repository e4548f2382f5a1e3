package emailcontent

import "herald/internal/notify"

var errUnsupported = &notify.FieldError{Field: "email", Problem: "is not supported by this server"}

// Validate applies the email channel's rules, which the request's parser does not know. It fails with a
// *notify.FieldError. A nil Store rejects every email.
func (s *Store) Validate(e *notify.Email) error {
	if s == nil {
		return errUnsupported
	}

	return s.o.Validate(e)
}

// Warnings returns a warning for each part of e that will be left out of the email when it is sent.
func (s *Store) Warnings(e *notify.Email, message []byte) []string {
	return s.o.Warnings(e, message)
}

// ParseEdit calls notify.ParseEdit and then Validate, and returns their errors. s may be nil.
func (s *Store) ParseEdit(body []byte) (notify.Edit, error) {
	edit, err := notify.ParseEdit(body)
	if err != nil || edit.Email == nil {
		return edit, err
	}

	return edit, s.Validate(edit.Email)
}
